package hub

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestAFullDiskIsRecognizedInAUsageError(t *testing.T) {
	for cause, want := range map[error]bool{
		&fs.PathError{Op: "write", Err: syscall.ENOSPC}: true,
		&fs.PathError{Op: "write", Err: syscall.EDQUOT}: true,
		&disk.FullError{Need: 1}:                        true,
		&disk.FullError{Free: 2, Need: 1}:               true,
		&fs.PathError{Op: "write", Err: syscall.EACCES}: false,
		errors.New(syscall.ENOSPC.Error()):              false,
	} {
		if got := blamesFullDisk(config.Usagef("data: %w", cause)); got != want {
			t.Errorf("%v: got %v", cause, got)
		}
	}
}

func TestAFailureWithoutACauseIsBlamedOnAFullDisk(t *testing.T) {
	failure, full := errors.New("KAFKA_STORAGE_ERROR"), &disk.FullError{Need: 1}
	for _, c := range []struct {
		err, trouble error
		want         bool
	}{
		{failure, full, true},
		{failure, nil, false},
		{failure, disk.ErrGone, false},
		{config.Usagef("tls: no such file"), full, false},
		{nil, full, false},
	} {
		if got := withFullDisk(c.err, c.trouble); blamesFullDisk(got) != c.want || !errors.Is(got, c.err) {
			t.Errorf("%v with the trouble %v: got %v", c.err, c.trouble, got)
		}
	}
}

// freeingLog frees a simulated disk when the node logs that its start is waiting for space.
type freeingLog struct{ steer string }

func (l freeingLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("waiting for free space, and will then start")) {
		return len(line), os.Remove(l.steer)
	}
	return len(line), nil
}

func TestANodeStartsOnAFullDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the checks of the disk
	// A new hub cannot run without writing, so its start waits.
	data, steer := t.TempDir(), configtest.File(t, "free", "0")
	startTestNode(t, Options{Config: wiretest.Config(data), FreeFile: steer, Logger: slog.New(slog.NewTextHandler(freeingLog{steer}, nil))}).Stop()

	// An existing hub runs, and applies its configuration later.
	cfg := wiretest.Config(data)
	cfg.Log.Retention = config.Duration(48 * time.Hour)
	d := pipeline.Default()
	d.Name, d.Query = "p", "SELECT n INTO o FROM devices"
	cfg.Pipelines = []pipeline.Definition{d}
	cfg.Routes = []config.RouteConfig{{Name: "postponed", Condition: "a = '1'", Endpoints: []string{"events"}, Enabled: true}}
	steer = configtest.File(t, "free", "0")
	n := startTestNode(t, Options{Config: cfg, FreeFile: steer})
	if c := awaitDisk(t, n, api.Unavailable); !strings.Contains(c.Cause, "is full") {
		t.Errorf("the disk's health is %+v", c)
	}
	if err := os.Remove(steer); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the configured route", func() bool {
		status, answer := n.Admin("GET", "/routing", "")
		return status == http.StatusOK && strings.Contains(answer, "postponed")
	})
	n.Must("GET", "/pipelines/p", "")
	if applied, err := os.ReadFile(data + "/" + retentionFile); err != nil || string(applied) != "172800000\n" {
		t.Errorf("the applied retention is %q: %v", applied, err)
	}
	awaitDisk(t, n, api.Available)
}
