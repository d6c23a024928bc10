package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

var sceneFunctions = spec.FunctionsOf(map[string]string{
	"guid":   "function main() { return Math.random().toString(36).slice(2) + '-' + Date.now(); }",
	"count":  "var n = 0; function main(id) { return id + n++; }",
	"bucket": "function main() { return Math.floor(Math.random() * 3); }",
	"trail": `function main() {
		this.init = function () { this.seen = []; };
		this.accumulate = function (id) { this.seen.push(id); };
		this.computeResult = function () { return this.seen.join(); };
	}`,
})

func TestUserAggregatesAgreeWithAModel(t *testing.T) {
	type group struct {
		site string
		end  windows.Tick
	}
	trySeeds(t, 4, func(t *testing.T, seed uint64) {
		s := newScene(3*seed+2, "a")
		s.functions = sceneFunctions
		ids := map[group][]string{}
		for _, e := range s.readings {
			for _, end := range []windows.Tick{endOf(e.t, 10), endOf(e.t, 10) + 10*windows.Second} {
				ids[group{e.site, end}] = append(ids[group{e.site, end}], fmt.Sprint(e.id))
			}
		}
		var want []string
		for g, list := range ids {
			want = append(want, fmt.Sprintf(`{"site":%q,"ids":%q,"at":%q}`, g.site, strings.Join(list, ","), g.end))
		}
		s.expect(t, "SELECT site, uda.trail(udf.count(id)) AS ids, System.Timestamp() AS at INTO o FROM a TIMESTAMP BY t GROUP BY site, Hopping(second, 20, 10)", want)
	})
}

func TestRandomNumbersAndClocksSurviveCrashes(t *testing.T) {
	for i, query := range []string{
		"SELECT udf.guid() AS g INTO o FROM a",
		"SELECT udf.guid() AS g, MAX(udf.guid()) AS m, COUNT(*) AS n INTO o FROM a TIMESTAMP BY t GROUP BY udf.bucket(), Tumbling(second, 30)",
		`SELECT udf.guid() AS g INTO o FROM a x TIMESTAMP BY t JOIN a y TIMESTAMP BY t ON x.site = y.site AND DATEDIFF(second, x, y) BETWEEN 0 AND 1`,
	} {
		s := newScene(uint64(i+2), "a")
		s.functions = sceneFunctions
		want := s.run(t, query, sceneFaults[0])
		if different := len(slices.Compact(slices.Clone(want))); different < len(want) || !strings.HasPrefix(want[0], `{"g":"`) {
			t.Errorf("%s has %d rows, of which %d differ, such as %s", query, len(want), different, want[0])
		}
		s.expect(t, query, want)
	}
}
