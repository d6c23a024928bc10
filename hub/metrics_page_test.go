package hub

import (
	"bytes"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/hubtest"
)

const metricsPage = "../docs/reference/metrics.md"

// TestMetricsPage: what a node that has done some work exports is on the page,
// and what is on the page is exported or, with labels not seen yet, in the source.
func TestMetricsPage(t *testing.T) {
	page, err := os.ReadFile(metricsPage)
	if err != nil {
		t.Fatal(err)
	}
	documented := map[string]bool{}
	for _, m := range regexp.MustCompile("(?m)^\\| `(gemello_[a-z_]+)` \\|").FindAllSubmatch(page, -1) {
		documented[string(m[1])] = true
	}
	exported := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (gemello_\S+)`).FindAllSubmatch(scrape(t), -1) {
		exported[string(m[1])] = true
		if !documented[string(m[1])] {
			t.Errorf("%s lacks %s", metricsPage, m[1])
		}
	}
	source := metricsSource(t)
	for name := range documented {
		if exported[name] {
			continue
		}
		// In the source a name may be put together from its parts.
		part := strings.TrimPrefix(name, "gemello_")
		_, rest, _ := strings.Cut(part, "_")
		if !slices.ContainsFunc([]string{name, part, rest}, func(s string) bool { return bytes.Contains(source, []byte(`"`+s+`"`)) }) {
			t.Errorf("%s has %s, which nothing exports", metricsPage, name)
		}
	}
}

// scrape lets a node do some work and returns its metrics.
func scrape(t *testing.T) []byte {
	t.Helper()
	n := newWireNode(t)
	n.must("PUT", "/pipelines/p", `{"query":"SELECT deviceId, COUNT(*) AS n INTO rows FROM devices GROUP BY deviceId, TumblingWindow(millisecond, 100)"}`)
	n.device("d1")
	c := n.connected("d1")
	hubtest.Eventually(t, "a row of the pipeline", func() bool {
		c.publish(eventsOf("d1"), "{}") // a later one ends the window of those before it
		return n.metric("gemello_pipe_records_out_total") > 0
	})
	c.leave()
	status, text := n.do("GET", n.info.Admin+"/metrics", "")
	if status != http.StatusOK {
		t.Fatalf("status %d", status)
	}
	return []byte(text)
}

// metricsSource is the text of all files that declare metrics.
func metricsSource(t *testing.T) []byte {
	t.Helper()
	var all []byte
	err := filepath.WalkDir("..", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(d.Name(), ".go") || strings.HasSuffix(d.Name(), "_test.go") {
			return err
		}
		b, err := os.ReadFile(p)
		if bytes.Contains(b, []byte("client_golang/prometheus")) {
			all = append(all, b...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
