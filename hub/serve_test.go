package hub

import (
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/listen"
	"github.com/gemello/gemello/internal/pki"
)

func TestRunInfoLeadsToTheNode(t *testing.T) {
	t.Parallel()
	data, err := datadir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()
	cfg := configtest.Node("127.0.0.1")
	identity, err := pki.Open(pki.Options{Dir: data.Join(datadir.PkiDir), Names: cfg.Hostnames})
	if err != nil {
		t.Fatal(err)
	}
	ports, err := listen.NewBinder(false).Bind(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer ports.Close()
	info := newRunInfo("v1", cfg, data, identity, ports)
	if err := data.WriteRunInfo(info); err != nil {
		t.Fatal(err)
	}
	read, err := datadir.ReadRunInfo(data.Path)
	if err != nil || !reflect.DeepEqual(read, info) {
		t.Errorf("read %+v, %v, wrote %+v", read, err, info)
	}
	admin := ports.Named("admin")
	if want := "http://127.0.0.1:" + strconv.Itoa(admin.Port); info.Admin != want {
		t.Errorf("admin %s, want %s", info.Admin, want)
	}
	if info.PID != os.Getpid() || info.Ports["mqtts"] != ports.Named("mqtts").Port || len(info.Kafka) != 1 ||
		info.CA != filepath.Join(data.Path, datadir.PkiDir, "ca.pem") || info.TokenFile != filepath.Join(data.Path, datadir.TokenFile) {
		t.Errorf("run.json %+v", info)
	}

	// Off loopback the admin listener speaks TLS, under a name of the hub's.
	admin.Loopback = false
	cfg.Hostnames = []string{"hub.example.com"}
	if got, want := newRunInfo("v1", cfg, data, identity, ports).Admin, "https://hub.example.com:"+strconv.Itoa(admin.Port); got != want {
		t.Errorf("admin %s, want %s", got, want)
	}
}
