package pipelines

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

var lastRelease = &EarlierRelease{Zones: "2025c", MayDiffer: func(*Definition, []*sql.Query) bool { return true }}

// upgrade recovers from the checkpoint as from that of an earlier release, and finishes the adoption.
func (r *rig) upgrade(e ending) {
	r.t.Helper()
	r.earlier = lastRelease
	r.crash(e)
	r.earlier = nil

	r.flush()
	r.check(r.core.FinishAdoption())
	r.change()
}

func (r *rig) sendAt(at windows.Tick, members string) {
	r.apply(partition.Record{Offset: int64(len(r.log)), Arrival: at, Key: []byte("d"), Value: fmt.Appendf(nil, `{"deviceId":"d","t":%q%s}`, at, members)})
}

// values returns a member of all rows.
func (r *rig) values(name string) (list []string) {
	member := regexp.MustCompile(`"` + name + `":"?([^,"}]+)`)
	for _, row := range r.rows {
		list = append(list, member.FindStringSubmatch(row)[1])
	}
	return list
}

// In Vancouver, a day of December 2026 ended at 08:00 UTC, and now ends at 07:00. The upgrade comes before, between and
// after those times.
func TestOpenWindowsKeepTheirCountsUnderNewZoneRules(t *testing.T) {
	t.Parallel()
	const day = "TumblingWindow(day, 1, 'America/Vancouver')"
	queries := map[string]string{
		"count":   "SELECT COUNT(*) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY " + day,
		"by key":  "SELECT COUNT(*) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t OVER deviceId GROUP BY deviceId, " + day,
		"counter": "SELECT INCREASE(v) AS n, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t GROUP BY deviceId, " + day + " HOLD Duration(hour, 2)",
	}
	noon := windows.TickOf(time.Date(2026, time.December, 9, 12, 10, 0, 0, time.UTC))
	const step = 30 * windows.Minute

	for name, query := range queries {
		// The 38th record is at 06:40, the 39th at 07:10, and the 41st at 08:10.
		for _, c := range []struct{ flushed, committed int }{{20, 30}, {20, 39}, {39, 39}, {39, 40}, {20, 41}, {41, 41}, {45, 50}} {
			g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
			g.earlier = lastRelease
			g.fresh(0)
			g.plans([]Definition{{Name: "p", Query: query, Early: windows.Minute}}, nil)

			for i := range 80 {
				g.sendAt(noon+windows.Tick(i)*step, fmt.Sprintf(`,"v":%d`, i))
				g.commit()
				switch i + 1 {
				case c.flushed:
					g.flush()
				case 60:
					g.crash(kept)
				}
				if i+1 == c.committed {
					g.upgrade(kept)
					g.crash(kept)
				}
			}
			g.tick(noon + 3*windows.Day)
			g.commit()

			// The records of the hour between the edges stay in the first day if they were counted before the upgrade.
			ends := []string{"2026-12-10T07:00:00", "2026-12-11T07:00:00"}
			if c.committed > 40 {
				ends[0] = "2026-12-10T08:00:00"
			}
			counted := c.committed
			if name == "counter" { // its newest record still waits for the watermark
				counted--
			}
			first := min(max(38, counted), 40)
			want := []string{fmt.Sprint(first), fmt.Sprint(80 - first)}
			if name == "counter" {
				want[0] = fmt.Sprint(first - 1)
			}

			gotEnds := g.values("e")
			hasEnds := slices.EqualFunc(gotEnds, ends, strings.HasPrefix)
			if got := g.values("n"); !hasEnds || !slices.Equal(got, want) {
				t.Errorf("%s, %+v: the counts %v end at %v, want %v at %v", name, c, got, gotEnds, want, ends)
			}
		}
	}
}

// The release could not read the second record, which is far ahead. The replay reads it.
func TestAReplayByAnotherMeaningClosesNoOpenWindow(t *testing.T) {
	t.Parallel()
	base := partitiontest.Base
	for _, e := range []ending{kept, lost} {
		g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
		g.plans([]Definition{{Name: "p", Late: windows.Hour, Early: windows.Hour, Query: "SELECT COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"}}, nil)
		g.sendAt(base+windows.Second, "")
		g.apply(partition.Record{Offset: 1, Arrival: base + 5*windows.Minute, Value: []byte("unreadable")})
		g.commit()
		g.rows = nil
		g.log[1].Value = fmt.Appendf(nil, `{"t":%q}`, base+5*windows.Minute)

		g.upgrade(e)
		g.tick(base + windows.Day)
		g.commit()
		if got := g.values("n"); !slices.Equal(got, []string{"1", "1"}) || strings.Contains(fmt.Sprint(g.rows), "incomplete") {
			t.Errorf("ending %d: the rows are %q", e, g.rows)
		}
	}
}

// The release has read the second record, and has closed a window because of it. The replay cannot read it.
func TestAReplayByAnotherMeaningRepeatsNoRow(t *testing.T) {
	t.Parallel()
	base := partitiontest.Base
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{{Name: "p", Late: windows.Hour, Early: windows.Hour, Query: "SELECT COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"}}, nil)
	g.sendAt(base+windows.Second, "")
	g.sendAt(base+5*windows.Minute, "")
	g.commit()
	g.log[1].Value = []byte("unreadable")

	g.upgrade(kept)
	g.tick(base + windows.Day)
	g.commit()
	if got := g.values("n"); !slices.Equal(got, []string{"1"}) {
		t.Errorf("the rows are %q", g.rows)
	}
}

func TestASuspendedRunKeepsItsPlaceWithoutAReplay(t *testing.T) {
	t.Parallel()
	base := partitiontest.Base
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{{Name: "p", Early: windows.Hour, Query: "SELECT COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"}}, nil)
	g.sendAt(base+windows.Second, "")
	g.sendAt(base+2*windows.Second, "")
	g.commit()
	g.log[0].Value = []byte("unreadable")

	duty := FullDuty()
	duty.Suspension = "the meaning has changed"
	g.duties = map[Run]*Duty{{Name: "p"}: &duty}
	g.upgrade(kept)
	g.sendAt(base+windows.Hour, "")
	g.commit()

	at := g.last.clocks[0]
	isParked := at.Suspended && at.Reason == duty.Suspension && at.Lane.Behind
	if !isParked || at.Rewind != 0 || at.Lane.Position != 2 || len(g.rows) > 0 {
		t.Errorf("the run has the entry %+v and the rows %q", at, g.rows)
	}
}

func TestStateThatDoesNotFitThePresentPlanIsComputedAgain(t *testing.T) {
	t.Parallel()
	base := partitiontest.Base
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{{Name: "p", Early: windows.Hour, Query: "SELECT SUM(v) AS n INTO o FROM s TIMESTAMP BY t GROUP BY TumblingWindow(minute, 1)"}}, nil)
	g.sendAt(base+windows.Second, `,"v":1`)
	g.sendAt(base+2*windows.Second, `,"v":2`)
	g.flush()

	// The last byte of the operator's record describes its aggregates.
	operator := g.store[string(append(g.core.pipes[0].nodePrefix(0), 2))]
	operator[len(operator)-1]++

	g.upgrade(kept)
	g.crash(kept)
	g.tick(base + windows.Day)
	g.commit()
	if got := g.values("n"); !slices.Equal(got, []string{"3"}) {
		t.Errorf("the rows are %q", g.rows)
	}
}
