package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

func TestLateReadingsAreMarkedAndChangeNoLiveRow(t *testing.T) {
	const window = ", TumblingWindow(second, 10)"
	for i, from := range []string{
		"GROUP BY deviceId" + window,
		"OVER deviceId GROUP BY deviceId" + window + " HOLD Duration(second, 20)",
		"GROUP BY site" + window,
		"DEDUPLICATE BY deviceId, v WITHIN Duration(second, 20) GROUP BY deviceId" + window,
		"DEDUPLICATE BY v WITHIN Duration(second, 5) GROUP BY site" + window,
	} {
		s := newScene(uint64(i%2+1), "s")
		d := Definition{Name: "p", Late: sceneDisorder, OutOfOrder: sceneDisorder, Early: windows.Hour, Repair: windows.Hour}
		d.Query = "SELECT SUM(v) AS v, System.Timestamp() AS e INTO o FROM s TIMESTAMP BY t " + from
		if strings.Contains(from, "HOLD") {
			d.Query = strings.Replace(d.Query, "SUM", "INCREASE", 1)
		}
		var late []reading
		for i := range s.readings {
			if e := &s.readings[i]; e.id%5 == 0 {
				e.t -= windows.Tick(4+e.id) * windows.Second
				late = append(late, *e)
			}
		}
		withoutLate := func(source string, of int) (steps []step) {
			offset := int64(0)
			for _, st := range s.steps(source, of) {
				if st.record != nil {
					if slices.ContainsFunc(late, func(e reading) bool { return e.partition == of && e.offset == st.record.Offset }) {
						continue
					}
					st.record.Offset = offset
					offset++
				}
				steps = append(steps, st)
			}
			return steps
		}
		want := s.runSteps(t, d, withoutLate, sceneFaults[0])
		for _, f := range sceneFaults[:3] {
			rows, marked := splitMarks(t, s.runSteps(t, d, s.steps, f))
			if len(want) == 0 || !slices.Equal(rows, want) {
				t.Fatalf("%s, %+v: got %q, want %q", from, f, rows, want)
			}
			for _, e := range late {
				if strings.Contains(from, "site") {
					e.device = ""
				}
				if !slices.ContainsFunc(marked, func(m marks.Mark) bool { return m.Device == e.device && m.Events.Has(e.t) }) {
					t.Fatalf("%s, %+v: no mark has %+v", from, f, e)
				}
			}
		}
	}
}

// splitMarks takes the marks out of outputs that begin with their topics.
func splitMarks(t *testing.T, outputs []string) (rest []string, marked []marks.Mark) {
	for _, text := range outputs {
		value, found := strings.CutPrefix(text, "repairs")
		if !found {
			rest = append(rest, text)
			continue
		}
		list, err := marks.Decode([]byte(value))
		if err != nil {
			t.Fatal(err)
		}
		marked = append(marked, list...)
	}
	return rest, marked
}

// markingRig counts its times in seconds from a midnight.
type markingRig struct {
	*rig
	outputs []string
}

func newMarkingRig(t *testing.T, o Options) *markingRig {
	o.Source, o.SinglePartition = "s", true
	g := &markingRig{rig: newRig(t, o, 0)}
	g.sent = func(o partition.Output) {
		if o.Topic == "late" {
			o.Value = nil
		}
		g.outputs = append(g.outputs, o.Topic+string(o.Value))
	}
	return g
}

func afterMidnight(seconds int) windows.Tick {
	return windows.Day + windows.Tick(seconds)*windows.Second
}

func minuteSums(name, clauses string, repair windows.Tick) Definition {
	return Definition{Name: name, Late: 10 * windows.Second, Early: windows.Minute, Repair: repair,
		Query: "SELECT SUM(v) AS v INTO " + name + " FROM s TIMESTAMP BY " + clauses + " GROUP BY deviceId, TumblingWindow(minute, 1)"}
}

func (g *markingRig) send(event, arrival, v int, labels ...rowid.Label) {
	r := partition.Record{Offset: int64(len(g.log)), Arrival: afterMidnight(arrival), Key: []byte("d"), Value: fmt.Appendf(nil, `{"deviceId":"d","t":%q,"v":%d}`, afterMidnight(event), v)}
	for _, l := range labels {
		l.Start, l.End = afterMidnight(event-1), afterMidnight(event)
		r.Headers = append(r.Headers, partition.Header{Key: rowid.Header, Value: l.Append(nil, r.Key)})
	}
	g.apply(r)
}

// want closes all windows, and compares the outputs in any order.
func (g *markingRig) want(t *testing.T, want ...string) {
	t.Helper()
	g.tickChains(afterMidnight(100_000))
	got, marked := splitMarks(t, g.outputs)
	for _, m := range marked {
		first, last := (m.Events.First()-afterMidnight(0))/windows.Second, (m.Events.Last()-afterMidnight(0))/windows.Second
		got = append(got, strings.TrimSpace(fmt.Sprintf("mark %s/%s %d..%d x%d %s", m.Pipeline, m.Device, first, last, m.Count, m.Cause)))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func (g *markingRig) wantRemark(t *testing.T, name string, kind remark.Kind) {
	t.Helper()
	if tally := g.core.Remarks(afterMidnight(0))[name]; len(tally.Counts) == 0 || tally.Counts[len(tally.Counts)-1].Kind != kind {
		t.Errorf("%s has the remarks %+v, want %s", name, tally.Counts, kind)
	}
}

func TestPipelinesThatShareATimelineMarkForThemselves(t *testing.T) {
	for _, apart := range []bool{false, true} {
		g := newMarkingRig(t, Options{})
		g.apart = apart
		g.plans([]Definition{minuteSums("a", "t", windows.Hour), minuteSums("b", "t", windows.Minute), minuteSums("c", "t WHERE v = 1", windows.Hour), minuteSums("d", "t", 0)}, nil)
		g.send(605, 605, 1)
		g.send(603, 606, 2) // out of order
		g.send(5, 607, 4)
		if shared := len(g.core.sharing.shared) > 0; shared == apart {
			t.Errorf("a timeline is shared: %v", shared)
		}
		g.wantRemark(t, "a", remark.LeftToRepair)
		g.wantRemark(t, "b", remark.PastRepair)
		g.commit()
		g.crash(lost)
		g.want(t, `a{"v":1}`, `b{"v":1}`, `c{"v":1}`, `d{"v":7}`, "late",
			"mark a/d 5..5 x1", "mark a/d 603..603 x1", "mark b/d 5..5 x0 beyond-repair", "mark b/d 603..603 x1")
	}
}

func TestAReaderNeverAddsACorrectedRow(t *testing.T) {
	for _, chained := range []bool{false, true} {
		guidance := Guidance{Chained: chained, Progress: WriterProgress{Watermark: afterMidnight(1000)}}
		g := newMarkingRig(t, Options{Guide: func(Run, *sql.Query, string) Guidance { return guidance }})
		filter := minuteSums("passing", "t", 0)
		filter.Query = "SELECT v INTO passing FROM s TIMESTAMP BY t"
		g.plans([]Definition{minuteSums("a", "t", windows.Hour), minuteSums("b", "t WHERE v = 1", windows.Hour), minuteSums("c", "t", 0), filter}, nil)
		g.check(g.core.BeginChains())
		for i, l := range []rowid.Label{{}, {Revision: 1}, {Rewritten: true}, {Repaired: true}, {Repaired: true, Withdrawn: true}} {
			g.send(10+i, 15, 1<<i, l)
		}
		g.wantRemark(t, "c", remark.SkippedCorrection)
		g.wantRemark(t, "passing", remark.SkippedCorrection)
		g.commit()
		g.crash(lost)
		times := map[bool]string{true: "/d 11..14 x0", false: "/d 10..14 x0"}[chained]
		g.want(t, `a{"v":1}`, `b{"v":1}`, `c{"v":1}`, `passing{"v":1}`, "mark a"+times, "mark b"+times)
	}
}

func TestAReaderFollowsACorrectionOfAnyAge(t *testing.T) {
	g := newMarkingRig(t, Options{})
	g.plans([]Definition{minuteSums("a", "t", windows.Hour)}, nil)
	g.send(10, 7200, 1, rowid.Label{Repaired: true})
	g.commit()
	g.want(t, "mark a/d 9..10 x0")
}

func TestTheTimeOfARowIsItsWindowEnd(t *testing.T) {
	g := newMarkingRig(t, Options{})
	g.plans([]Definition{minuteSums("a", "$time", 0)}, nil)
	g.send(60, 62, 1, rowid.Label{})
	g.send(61, 63, 2, rowid.Label{})
	g.want(t, `a{"v":1}`, `a{"v":2}`)
}

func TestWindowsThatLackInputAreMarked(t *testing.T) {
	for want, change := range map[string]func(*Duty){
		"mark a/d 58..58 x0": func(d *Duty) { d.After, d.Alone = afterMidnight(60), true },
		"mark a/ 119..120 x0": func(d *Duty) {
			d.After = afterMidnight(60)
			d.Partial = map[int]windows.Span{0: {Until: afterMidnight(120)}}
		},
	} {
		g, duty := newMarkingRig(t, Options{}), FullDuty()
		change(&duty)
		g.core.Direct(map[Run]*Duty{{Name: "a"}: &duty})
		g.plans([]Definition{minuteSums("a", "t", windows.Hour)}, nil)
		g.send(58, 62, 1)
		g.send(63, 63, 2)
		g.want(t, `a{"v":2}`, want)
	}
	g := newMarkingRig(t, Options{})
	g.plans([]Definition{minuteSums("a", "t", windows.Hour), minuteSums("b", "t", 0)}, nil)
	g.core.MarkStarts(afterMidnight(500), func(int64, windows.Tick) bool { return false })
	g.core.MarkStarts(afterMidnight(30), func(_ int64, since windows.Tick) bool { return since <= afterMidnight(0) })
	g.want(t, "mark a/ 20..30 x0")
}

func TestARestartMarksTheWindowsThatItDrops(t *testing.T) {
	g, patient := newMarkingRig(t, Options{}), minuteSums("a", "t", 0)
	patient.Late, patient.OutOfOrder = 5*windows.Minute, 5*windows.Minute
	g.plans([]Definition{patient}, nil)
	g.send(400, 600, 1)
	g.plans([]Definition{minuteSums("a", "t", windows.Hour)}, nil)
	g.want(t, "mark a/ 300..600 x0")
}

func TestARepairMovesTheClockOfAnAbandonedPartition(t *testing.T) {
	g := newMarkingRig(t, Options{ProducerTime: true, Guide: func(Run, *sql.Query, string) Guidance {
		return Guidance{Required: []windows.Tick{afterMidnight(60), afterMidnight(9000)}}
	}})
	g.plans([]Definition{minuteSums("a", "t", 0)}, nil)
	for i, want := range []windows.Tick{windows.Unset, afterMidnight(60), afterMidnight(60)} {
		wall := afterMidnight(1000) + windows.Tick(i)*requiredSilence
		g.check(g.core.TickChains(wall))
		g.check(g.core.TickApart(wall, wall, func(*Lead, string, bool) {}))
		if got := g.core.pipes[0].timeline.Watermark(nil); got != want {
			t.Errorf("tick %d: the watermark is %s, want %s", i, got, want)
		}
	}
}

func TestAnIncompleteRepairedRowLeavesLiveRowsComplete(t *testing.T) {
	r := lossRig(t, senderOptions(0, 1), shortCounts)
	r.readUpTo(6)
	row, label := siteReading(6), rowid.Label{End: windows.Second, Repaired: true, Incomplete: true}
	row.Headers = []partition.Header{{Key: device.HeaderIncomplete, Value: []byte("true")}, {Key: rowid.Header, Value: label.Append(nil, row.Key)}}
	r.apply(row)
	r.readUpTo(16)
	r.wantCounts("short", "5 4 5")
}
