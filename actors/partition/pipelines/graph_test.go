package pipelines

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/windows"
)

// endOf returns the end of the tumbling window of some seconds that holds t.
func endOf(t windows.Tick, seconds windows.Tick) windows.Tick {
	return (&windows.Window{Size: seconds * windows.Second, Hop: seconds * windows.Second, Origin: windows.Origin}).FirstEnd(t)
}

func TestWindowsOverWindowsOverAUnionAgreeWithAModel(t *testing.T) {
	const counts = `WITH u AS (SELECT site FROM a TIMESTAMP BY t UNION SELECT site FROM b TIMESTAMP BY t),
		w AS (SELECT site, COUNT(*) AS n FROM u GROUP BY site, Tumbling(second, 5))`
	type group struct {
		site string
		end  windows.Tick
	}
	trySeeds(t, 8, func(t *testing.T, seed uint64) {
		s := newScene(seed+2, "a", "b")
		count, perSite, overall := map[group]int{}, map[group]int{}, map[group]int{}
		for _, e := range s.readings {
			count[group{e.site, endOf(e.t, 5)}]++
		}
		for g, n := range count {
			site, all := group{g.site, endOf(g.end, 20)}, group{"", endOf(g.end, 20)}
			perSite[site], overall[all] = max(perSite[site], n), max(overall[all], n)
		}
		var bySite, inAll []string
		for g, n := range perSite {
			bySite = append(bySite, fmt.Sprintf(`{"site":%q,"most":%d,"at":%q}`, g.site, n, g.end))
		}
		for g, n := range overall {
			inAll = append(inAll, fmt.Sprintf(`{"most":%d,"at":%q}`, n, g.end))
		}
		s.expect(t, counts+" SELECT site, MAX(n) AS most, System.Timestamp() AS at INTO o FROM w GROUP BY site, Tumbling(second, 20)", bySite)
		s.expect(t, counts+" SELECT MAX(n) AS most, System.Timestamp() AS at INTO o FROM w GROUP BY Tumbling(second, 20)", inAll)
	})
}

func TestStarWithApplyOverWindowsAgreesWithAModel(t *testing.T) {
	const query = `WITH w AS (SELECT site, CollectTop(1, id) OVER (ORDER BY id DESC) AS newest FROM a TIMESTAMP BY t GROUP BY site, Tumbling(second, 10)),
		spread AS (SELECT * FROM w CROSS APPLY GetArrayElements(newest) AS x)
		SELECT site, x.ArrayValue.value AS id INTO o FROM spread`
	trySeeds(t, 4, func(t *testing.T, seed uint64) {
		s := newScene(seed+3, "a")
		newest := map[string]reading{}
		for _, e := range s.readings {
			if key := fmt.Sprint(e.site, endOf(e.t, 10)); e.id >= newest[key].id {
				newest[key] = e
			}
		}
		var want []string
		for _, e := range newest {
			want = append(want, fmt.Sprintf(`{"site":%q,"id":%d}`, e.site, e.id))
		}
		s.expect(t, query, want)
	})
}
