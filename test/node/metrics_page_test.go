package node

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/dev/refdocs"
)

// The metrics page is generated from the source. This test checks that reading of the source
// against a node that has done some work: names, types, labels and help must agree.
func TestMetricsPageMatchesARunningNode(t *testing.T) {
	declared, err := refdocs.Metrics("../..")
	if err != nil {
		t.Fatal(err)
	}
	family := regexp.MustCompile(`(?m)^# HELP (gemello_\S+) (.*)\n# TYPE \S+ (\w+)\n(.*)`)
	label := regexp.MustCompile(`[{,](\w+)="`)
	exported := family.FindAllStringSubmatch(string(scrape(t)), -1)
	if len(exported) < len(declared)/2 {
		t.Errorf("the node exports only %d of %d metrics", len(exported), len(declared))
	}
	rows := map[string]bool{}
	for _, m := range declared {
		rows[m.Row()] = true
	}
	for _, f := range exported {
		got := refdocs.Metric{Name: f[1], Help: f[2], Type: f[3]}
		for _, l := range label.FindAllStringSubmatch(f[4], -1) {
			if l[1] != "le" { // a histogram's bucket
				got.Labels = append(got.Labels, l[1])
			}
		}
		if !rows[got.Row()] {
			t.Errorf("the node exports a metric that was not found in the source: %s", strings.TrimSpace(got.Row()))
		}
	}
}

// scrape lets a node do some work and returns its metrics.
func scrape(t *testing.T) []byte {
	t.Helper()
	n := newWireNode(t)
	n.Must("PUT", "/pipelines/p", `{"query":"SELECT deviceId, COUNT(*) AS n INTO rows FROM devices GROUP BY deviceId, TumblingWindow(millisecond, 100)"}`)
	n.Device("d1")
	c := n.Connected("d1")
	hubtest.Eventually(t, "a row of the pipeline", func() bool {
		c.Publish(wiretest.EventsOf("d1"), "{}") // a later one ends the window of those before it
		return n.Metric("gemello_pipe_records_out_total") > 0
	})
	c.Leave()
	status, text := n.Do("GET", n.Info.Admin+"/metrics", "")
	if status != http.StatusOK {
		t.Fatalf("status %d", status)
	}
	return []byte(text)
}
