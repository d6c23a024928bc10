package cases

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
)

// joinCase joins one record with the reference f, and expects some rows.
func joinCase(on, csv, rows string) *Case {
	c := &Case{
		Definition: pipeline.Default(), Partitions: 1,
		Inputs:     []Input{{Name: "input", Content: Content{Text: []byte(`{"id": "7", "lat": 50.5, "lon": 8.9}`)}}},
		References: []Reference{{Name: "f", Content: Content{Text: []byte(csv), Format: CSV}}},
		Expect:     []Expectation{{Output: "output", Content: Content{Text: []byte(rows)}}},
	}
	c.Definition.Name, c.Definition.Query = "p", "SELECT f.zone FROM input d JOIN f ON "+on
	return c
}

func TestFencesAreReadAsToolsExportThemOrNamed(t *testing.T) {
	const fences = `zone|shape
z|POLYGON Z ((8 50 0, 9 50 0, 9 51 0, 8 50 0))
zm|srid=4326;MultiPolygonZM(((8 50 1 nan,9 50 1 2,9 51 -1e3 2,8 50 1 2)))
ring|"{""type"": ""Polygon"", ""coordinates"": [[8, 50], [9, 50], [9, 51]]}"
none|
meters|SRID=3857;POLYGON((8 50, 9 50, 9 51, 8 50))
`
	const warning = `row 5 (zone "meters") of the reference data f`

	c := joinCase("ST_WITHIN(CreatePoint(d.lat, d.lon), f.shape) = 1", fences, `{"zone":"z"} {"zone":"zm"} {"zone":"ring"}`)
	if o := c.Run(Options{}); !o.Passed() || len(o.Warnings()) != 1 || !strings.Contains(o.Warnings()[0], warning) {
		t.Errorf("%v, %+v, %q", o.Err, o.Differences, o.Warnings())
	}
}

func TestACaseWarnsOfAMissingKeyColumn(t *testing.T) {
	o := joinCase("d.id = f.id", "zone,name\na,7", "[]").Run(Options{})
	if got := strings.Join(o.Warnings(), "\n"); !strings.Contains(got, "has no column id") {
		t.Errorf("%v, %q", o.Err, got)
	}
}
