package hub

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pki/pkitest"
	"github.com/gemello/gemello/internal/textfile"
)

func TestMetricsDescribeASingleNode(t *testing.T) {
	t.Parallel()
	deviceCA := (*pkitest.Signer)(nil).Sign(t, "Factory", true)
	cfg := wiretest.Config(t.TempDir())
	cfg.TLS = config.TLSConfig{DeviceCA: configtest.File(t, "device-ca.pem", deviceCA.PEM())}
	n := wiretest.NewClient(startTestNode(t, Options{Config: cfg, Version: "v1.2.3", FreeFile: configtest.File(t, "free", "1073741824")}))
	text, err := textfile.Read(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	cas, err := textfile.Certificates(text)
	if err != nil {
		t.Fatal(err)
	}
	series := func(name, labels string, value int64) string {
		return fmt.Sprintf(`gemello_%s(\{.*%s.*\})? %s`, name, regexp.QuoteMeta(labels), regexp.QuoteMeta(fmt.Sprint(float64(value))))
	}
	want := []string{
		series("build_info", `version="v1.2.3"`, 1),
		series("health_ready", "", 1),
		series("cluster_nodes_expected", "", 1),
		series("cluster_nodes_live", "", 1),
		series("cluster_partitions_without_owner", "", 0),
		series("cluster_partitions_without_copy", "", 0),
		series("devices_registered", "", 6),
		series("certificate_expiry_timestamp_seconds", `role="device_ca"`, deviceCA.Cert.NotAfter.Unix()),
		series("certificate_start_timestamp_seconds", `role="device_ca"`, deviceCA.Cert.NotBefore.Unix()),
		series("certificate_expiry_timestamp_seconds", `role="ca"`, cas[0].NotAfter.Unix()),
		`gemello_certificate_expiry_timestamp_seconds\{role="server".*`,
	}
	_, components := n.Health()
	for _, c := range components {
		want = append(want, regexp.QuoteMeta(fmt.Sprintf("gemello_health_component_status{component=%q} ", c.Name))+"[012]")
	}
	var metrics string
	for _, line := range want {
		pattern := regexp.MustCompile("(?m)^" + line + "$")
		hubtest.Eventually(t, line, func() bool {
			if !pattern.MatchString(metrics) {
				_, metrics = n.Do("GET", n.Info.Admin+"/metrics", "")
			}
			return pattern.MatchString(metrics)
		})
	}
	if free, size := n.Metric("gemello_disk_free_bytes"), n.Metric("gemello_disk_size_bytes"); free <= 0 || free > 1<<30 || size < free {
		t.Errorf("%v of %v bytes are free, want at most 1 GiB", free, size)
	}
}
