package catalog

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestRereadNamesPipelinesBeyondRepair(t *testing.T) {
	for _, c := range []struct {
		query                 string
		keepsRows, keepsState bool
	}{
		{query: "SELECT * INTO o FROM actor.f(devices PARTITION BY deviceId)", keepsRows: true, keepsState: true},
		{query: "SELECT kWh INTO o FROM devices", keepsRows: true},
		{query: "SELECT kWh INTO o FROM orders"},
		{query: "SELECT SUM(kWh) AS kWh INTO o FROM devices GROUP BY TumblingWindow(hour, 1)"},
	} {
		d := pipeline.Default()
		d.Name = "p"
		d.Query = c.query
		if c.keepsState {
			d.Actors = `{"f":"1"}`
			d.Functions = `{"f":"function onMessage() {}"}`
		}

		queries, err := pipelines.Compile(&d, true)
		if err != nil {
			t.Fatal(err)
		}

		got := strings.Join(beyondRepair(&d, queries), "\n")
		if strings.Contains(got, "keeps any rows") != c.keepsRows || strings.Contains(got, "pipeline state p") != c.keepsState {
			t.Errorf("%s: the warning is %q", c.query, got)
		}
	}
}
