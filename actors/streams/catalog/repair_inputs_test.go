package catalog

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestRereadNamesPipelinesBeyondRepair(t *testing.T) {
	for _, c := range []struct {
		query       string
		rows, state bool
	}{
		{"SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId)", true, true},
		{"SELECT kWh INTO o FROM devices", true, false},
		{"SELECT kWh INTO o FROM orders", false, false},
		{"SELECT SUM(kWh) AS kWh INTO o FROM devices GROUP BY TumblingWindow(hour, 1)", false, false},
	} {
		d := pipeline.Default()
		d.Name, d.Query = "p", c.query
		if c.state {
			d.Actors, d.Functions = `{"f":"1"}`, `{"f":"function onMessage() {}"}`
		}
		queries, err := pipelines.Compile(&d, true)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(beyondRepair(&d, queries), "\n")
		if strings.Contains(got, "keeps any rows") != c.rows || strings.Contains(got, "pipeline state p") != c.state {
			t.Errorf("%s: the warning is %q", c.query, got)
		}
	}
}
