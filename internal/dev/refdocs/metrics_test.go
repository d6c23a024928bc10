package refdocs

import (
	"flag"
	"reflect"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the reference page")

func TestReferencePageOfMetrics(t *testing.T) {
	metrics, err := Metrics("../../..")
	if err != nil {
		t.Fatal(err)
	}
	var entries []Entry
	for i, m := range metrics {
		if i > 0 && metrics[i-1].Name == m.Name {
			t.Errorf("%s is declared twice", m.Name)
		}
		entries = append(entries, Entry{m.Name, m.Row()})
	}
	Check(t, "../../../docs/reference/metrics.md", *update, Header("Metric", "Type", "Labels", "Description"), entries)
}

func TestMetricsAreFoundThroughHelpers(t *testing.T) {
	got, err := metricsIn("m.go", []byte(`package p
func f(name string) {
	const ns = "gemello_a_"
	fixed, unrelated := 1, 2
	labels := prometheus.Labels{"bridge": name}
	pipe := []string{"pipeline"}
	vec := func(name, help string, by ...string) any {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: ns + name, Help: help, ConstLabels: labels}, by)
	}
	use(vec("x_total", "X.", "reason", "class"))
	use(auto.NewGaugeVec(prometheus.GaugeOpts{Name: "y", Help: "Y."}, append(pipe, "result")))
}`))
	want := []Metric{
		{"gemello_a_x_total", "counter", "X.", []string{"bridge", "class", "reason"}},
		{"gemello_y", "gauge", "Y.", []string{"pipeline", "result"}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestAMetricThatCannotBeReadIsAnError(t *testing.T) {
	for _, call := range []string{
		`NewGauge(opts)`,
		`NewGauge(prometheus.GaugeOpts{Name: name(), Help: "H."})`,
		`NewGauge(prometheus.GaugeOpts{Name: "no_help"})`,
		`NewGauge(prometheus.GaugeOpts{Namespace: "a", Name: "b", Help: "H."})`,
		`NewGaugeVec(prometheus.GaugeOpts{Name: "a", Help: "H."}, labels())`,
		`NewDesc("a", "H.", nil, nil)`,
	} {
		if _, err := metricsIn("m.go", []byte("package p\nvar _ = prometheus."+call)); err == nil || !strings.HasPrefix(err.Error(), "m.go:2:") {
			t.Errorf("%s: %v", call, err)
		}
	}
}
