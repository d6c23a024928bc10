package monitoring

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/dev/refdocs"
)

const (
	root          = "../.."
	rulesFile     = root + "/deploy/prometheus/alerts.yml"
	rulesTestFile = root + "/deploy/prometheus/alerts_test.yml"
	sampleConfig  = root + "/deploy/prometheus/prometheus.yml"
	dashboardFile = root + "/deploy/grafana/gemello.json"
)

func read(t *testing.T, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// find returns the distinct values of the first group of a pattern in a file, sorted.
func find(t *testing.T, file, pattern string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, file), -1) {
		all = append(all, m[1])
	}
	if len(all) == 0 {
		t.Fatalf("%s has no match of %s", file, pattern)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// need skips a test that is slow and needs a program.
func need(t *testing.T, program string) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed (Debian: apt-get install prometheus)", program)
	}
}

// panelQuery is one query of the dashboard.
type panelQuery struct{ panel, expr string }

func dashboardQueries(t *testing.T) (all []panelQuery) {
	t.Helper()
	var dashboard struct {
		Panels []struct {
			Type, Title string
			Datasource  struct{ UID string }
			Targets     []struct{ Expr string }
			Panels      []any
		}
	}
	if err := json.Unmarshal([]byte(read(t, dashboardFile)), &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, p := range dashboard.Panels {
		switch {
		case len(p.Panels) > 0:
			t.Errorf("row %q is collapsed, which hides its queries from this test", p.Title)
		case p.Type != "row" && (len(p.Targets) == 0 || p.Datasource.UID != "${datasource}"):
			t.Errorf("panel %q has no query, or does not use the data source variable", p.Title)
		}
		for _, target := range p.Targets {
			all = append(all, panelQuery{p.Title, target.Expr})
		}
	}
	return all
}

func TestEachAlertHasATestAndALineInTheManual(t *testing.T) {
	alerts := find(t, rulesFile, `- alert: (\w+)`)
	if fired := find(t, rulesTestFile, `alertname: (\w+)\s+eval_time: \w+\s+exp_alerts:\s+- exp_labels`); !slices.Equal(fired, alerts) {
		t.Errorf("the alerts are\n%v\nbut those that fire in a test are\n%v", alerts, fired)
	}
	if explained := find(t, root+"/docs/operate/troubleshooting.md", "(?m)^\\| `(Gemello\\w+)` \\|"); !slices.Equal(explained, alerts) {
		t.Errorf("the alerts are\n%v\nbut those in troubleshooting.md are\n%v", alerts, explained)
	}
}

func TestTheMetricsThatAreUsedExist(t *testing.T) {
	declared, err := refdocs.Metrics(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{rulesFile, rulesTestFile, dashboardFile, root + "/docs/operate/monitoring.md", root + "/docs/operate/troubleshooting.md"} {
		for _, name := range find(t, file, `(gemello_\w+)`) {
			exists := slices.ContainsFunc(declared, func(m refdocs.Metric) bool {
				return m.Name == name || m.Type == "histogram" && m.Name+"_bucket" == name
			})
			if !exists {
				t.Errorf("%s uses the metric %s, which does not exist", file, name)
			}
		}
	}
}

func TestEachQueryOfTheDashboardSelectsTheChosenHub(t *testing.T) {
	selector := regexp.MustCompile(`(?:gemello|process)_\w+(\{job=~"\$job")?`)
	for _, q := range dashboardQueries(t) {
		for _, m := range selector.FindAllStringSubmatch(q.expr, -1) {
			if m[1] == "" {
				t.Errorf("panel %q reads %s of all hubs", q.panel, m[0])
			}
		}
	}
}

func TestTheRulesPassTheirUnitTests(t *testing.T) {
	need(t, "promtool")
	for _, args := range [][]string{{"check", "config", sampleConfig}, {"test", "rules", rulesTestFile}} {
		if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}
