package schedule

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
)

const hour, day, year = windows.Hour, windows.Day, 365 * windows.Day

// tumbling is the plan of windows of one size, for times after 1970.
type tumbling windows.Tick

const hourly, daily = tumbling(hour), tumbling(day)

func (w tumbling) Reach() windows.Tick                 { return windows.Tick(w) }
func (w tumbling) NextEnd(t windows.Tick) windows.Tick { return (t/w.Reach() + 1) * w.Reach() }
func (w tumbling) Affected(events windows.Span) windows.Span {
	return windows.Between(w.NextEnd(events.After), w.NextEnd(events.Last()-1))
}

var present = year.Time()

// hourlyTable returns an empty table that has had a row for each device and hour since 1970.
func hourlyTable() *tables.Table {
	d := pipeline.Default()
	d.Name, d.Query = "p", "SELECT deviceId, COUNT(*) AS n INTO p FROM devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(hour, 1)"
	t := tables.New(graph.New([]pipeline.Definition{d}, nil).Pipeline("p").Outputs[0])
	t.Begin = 0
	return t
}

// expectEntries compares a set with lines such as "a 1-2 outdated query-changed", in which the numbers are hours.
func expectEntries(t *testing.T, s doubts.Set, want ...string) {
	t.Helper()
	var got []string
	for _, e := range s {
		line := fmt.Sprintf("%s %d-%d %s %s %s", e.Device, e.Ends.After/hour+1, e.Ends.Last()/hour, e.State, e.Cause.Code, e.Obstacle.Code)
		got = append(got, strings.Join(strings.Fields(line), " "))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("the entries are %q, want %q", got, want)
	}
}

func ledgerWith(list ...marks.Mark) *Ledger {
	l := &Ledger{Tables: []*tables.Table{hourlyTable()}}
	l.Follow(hourly, 7)
	l.Mark(hourly, list, present)
	return l
}

func late(id string, from, to windows.Tick) marks.Mark {
	return marks.Mark{Device: id, Sender: id, Events: windows.Between(from, to)}
}

func request(t *testing.T, l *Ledger, id string, from, to windows.Tick) *Request {
	t.Helper()
	r := pipelineapi.Repair{ID: id, Created: present, RepairRequest: pipelineapi.RepairRequest{From: from.Time(), To: to.Time()}}
	if err := l.Request(hourly, r); err != nil {
		t.Fatal(err)
	}
	return l.Requests[len(l.Requests)-1]
}

func unrepairable(why string) reasons.Reason {
	return reasons.Reason{Code: reasons.Unrepairable, Subject: why}
}

// settle tells the table what a piece has found.
func settle(l *Ledger, p Piece, found recompute.Findings, now time.Time) {
	found.Computed = p.Ends
	guards := map[string]*tables.Guard{"p": l.Table("p").BeginPiece(p.Repair)}
	l.Settle(hourly, p, guards, map[string]recompute.Findings{"p": found}, now)
}

// drain finishes and returns the pieces that are ready.
func drain(l *Ledger, closed windows.Tick, now time.Time) (pieces []Piece) {
	for range 10_000 {
		p, ok := l.Next(hourly, closed, now)
		if !ok {
			break
		}
		pieces = append(pieces, p)
		settle(l, p, recompute.Findings{}, now)
		l.Finish(hourly, p, 0, now)
	}
	return pieces
}

func TestEachMarkIsCoveredByALaterPieceOfClosedWindows(t *testing.T) {
	for seed, devices := range []int{1, 30, 5000} {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		l, now, closed := ledgerWith(), present, 300*day
		var owed []marks.Mark
		for step := 0; step < 12 || len(owed) > 0; step++ {
			if step == 1000 {
				t.Fatalf("%d devices: %d marks are never repaired", devices, len(owed))
			}
			now, closed = now.Add(3*time.Second), closed+2*day+1
			p, ok := l.Next(hourly, closed, now)
			var during []marks.Mark
			for step < 12 && len(during) < 300 {
				at := 1 + windows.Tick(random.Int64N(int64(year)))
				during = append(during, late(fmt.Sprint("d", random.IntN(devices)), at, at))
			}
			l.Mark(hourly, during, now)
			switch fate := random.IntN(12); {
			case !ok:
			case p.Ends.Last() > closed:
				t.Fatalf("the piece %v has open windows", p)
			case fate == 0:
				l.Split(hourly, p)
			case fate == 1:
				l.Fail(hourly, p, "broken")
			case step%10 == 5: // a crash
				value, err := l.Encode()
				if l, _ = Decode(value); err != nil || l == nil {
					t.Fatalf("cannot read %s: %v", value, err)
				}
			default:
				l.Finish(hourly, p, 0, now)
				owed = slices.DeleteFunc(owed, func(m marks.Mark) bool {
					end := hourly.NextEnd(m.Events.First() - 1)
					return p.Ends.First() <= end && end <= p.Ends.Last() && (p.Devices == nil || slices.Contains(p.Devices, m.Device))
				})
			}
			owed = append(owed, during...)
			if max(len(l.Pending), len(l.Round)) > doubts.MaxEntries || len(l.Senders) > maxSenders {
				t.Fatalf("the ledger has %d and %d ranges, and %d senders", len(l.Pending), len(l.Round), len(l.Senders))
			}
		}
	}
}

func TestAMarkDuringAPieceCausesAnotherPiece(t *testing.T) {
	l := ledgerWith(late("a", hour, hour))
	p, _ := l.Next(hourly, year, present)
	l.Mark(hourly, []marks.Mark{late("a", hour, hour)}, present)
	l.Finish(hourly, p, 0, present)
	if pieces := drain(l, year, present); len(pieces) != 1 {
		t.Errorf("the second mark causes the pieces %v", pieces)
	}
}

func TestDevicesShareAScanButDistantRangesDoNot(t *testing.T) {
	l := ledgerWith(late("b", hour, 2*hour), late("a", 3*hour, 3*hour), late("c", 9*hour, 12*hour))
	want := []Piece{{Ends: windows.Between(hour, 3*hour), Devices: []string{"a", "b"}}, {Ends: windows.Between(9*hour, 10*hour), Devices: []string{"c"}}}
	if got := drain(l, 10*hour, present); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
	expectEntries(t, l.Queue(), "c 11-12 pending input-changed")
}

func TestADeviceThatIsAlwaysLateCausesFewRepairsAndIsNamed(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, spread := range []windows.Tick{1, 14 * day} {
		l, now := ledgerWith(late("once", hour, hour)), present
		for range 600 {
			now = now.Add(time.Second)
			at := windows.TickOf(now) - hour - windows.Tick(random.Int64N(int64(spread)))
			l.Mark(hourly, []marks.Mark{late("always", at, at)}, now)
			drain(l, windows.TickOf(now), now)
		}
		if s := l.Status("p", year, "", now); s.Repairs < 60 || s.Repairs > 90 || !slices.Equal(s.Devices, []string{"always"}) {
			t.Errorf("ten minutes give %d repairs, and name %v", s.Repairs, s.Devices)
		}
		if s := l.Status("p", year, "", now.Add(3*time.Hour)); s.Devices != nil {
			t.Errorf("%v are still named", s.Devices)
		}
	}
}

func TestLateDevicesAreNamedInALargeFleet(t *testing.T) {
	for _, c := range []struct{ occasional, always int }{{always: 100}, {occasional: maxSenders, always: 2}} {
		l, now := ledgerWith(), present
		send := func(prefix string, devices, times int) {
			for i := range devices * times {
				now = now.Add(oneUpload)
				l.noteSender(fmt.Sprint(prefix, i%devices), now)
			}
		}
		send("occasional", c.occasional, 2)
		send("always", c.always, namedAfter)
		if named := l.Status("p", year, "", now).Devices; len(named) != min(c.always, maxNamed) {
			t.Errorf("%+v: %v are named", c, named)
		}
	}
}

func TestAPieceIsSplitByTimeAndThenByDevices(t *testing.T) {
	l := ledgerWith(late("a", hour, day), late("b", hour, day), late("c", hour, day))
	var sizes []string
	for more := true; more && len(sizes) < 20; {
		p, _ := l.Next(hourly, year, present)
		sizes = append(sizes, fmt.Sprintf("%dx%d", p.Ends.Last()/hour, len(p.Devices)))
		more = l.Split(hourly, p)
	}
	if got := strings.Join(sizes, " "); got != "24x3 6x3 2x3 1x3 1x1" {
		t.Errorf("the pieces have the windows and devices %s", got)
	}
}

func TestARequestTakesTurnsWithMarksAndLeavesOpenWindowsForLater(t *testing.T) {
	l := ledgerWith(late("a", hour, hour))
	r := request(t, l, "r", 0, year)
	var done windows.Tick
	for i, p := range drain(l, year-2*hour, present) {
		switch {
		case p.Request == nil && i > 1:
			t.Errorf("the mark has waited for %d pieces", i)
		case p.Request != nil && p.Ends.First() != done+1:
			t.Errorf("a piece begins at %v, and the previous piece ends at %v", p.Ends.First(), done)
		case p.Request != nil:
			done = p.Ends.Last()
		}
	}
	if l.Conclude(hourly, year-hour) {
		t.Error("the request does not wait for a window that should have closed")
	}
	drain(l, year-hour, present)
	if !l.Conclude(hourly, year-hour) || r.State != pipelineapi.RepairDone || !r.OpenFrom.Equal(present) {
		t.Errorf("the request is %+v", r)
	}
	if rest := drain(l, year+day, present); len(rest) != 1 || rest[0].Ends.First() != year-hour+1 || rest[0].Ends.Last() != year {
		t.Errorf("the open window gives the pieces %v", rest)
	}
	l.Conclude(hourly, year+day)
	if _, pending := l.Awaited(hourly); pending {
		t.Errorf("work is left in %+v", l)
	}
}

func TestRequestsAreLimitedAndEnd(t *testing.T) {
	l := ledgerWith()
	failing := request(t, l, "failing", 0, day)
	request(t, l, "failing", 0, day) // a repeated call
	for i := range 30 {
		l.Cancel(request(t, l, fmt.Sprint(i), 0, day).ID)
	}
	for range maxFailures {
		p, _ := l.Next(hourly, year, present)
		l.Fail(hourly, p, "broken")
	}
	if len(l.Requests) != maxRequests || failing.State != pipelineapi.RepairFailed || len(l.Running()) > 0 {
		t.Errorf("there are %d requests, and the first is %+v", len(l.Requests), failing)
	}
	for i := range maxRunning {
		request(t, l, fmt.Sprint("more", i), 0, day)
	}
	if err := l.Request(hourly, pipelineapi.Repair{ID: "too many"}); !errors.Is(err, device.ErrArgument) {
		t.Errorf("the error is %v", err)
	}
}

func TestPendingWorkFollowsEdits(t *testing.T) {
	l := ledgerWith(late("a", 30*hour, 50*hour))
	r := request(t, l, "r", 0, 9*hour)
	drain(l, 5*hour, present)
	l.Follow(daily, 8)
	expectEntries(t, l.Queue(), "a 48-72 pending input-changed")
	if r.Left != (windows.Span{Until: day}) {
		t.Errorf("after the edit, the request is %+v", r)
	}

	l.Abandon("the query has an actor", present)
	expectEntries(t, l.Queue())
	expectEntries(t, l.Tables[0].Entries, "a 48-72 outdated input-changed")
	if got := Remarks(l.Status("p", year, "", present), present); !slices.Equal(got, []string{"the last requested repair has failed: the query has an actor"}) {
		t.Errorf("the remarks are %q", got)
	}
}

func TestKeptRowsStayInDoubtUntilARequestComputesThem(t *testing.T) {
	l := ledgerWith(late("a", hour, 20*hour))
	var kept doubts.Set
	for i := range windows.Tick(20) {
		kept = append(kept, doubts.Entry{Ends: windows.Instant((i + 1) * hour), Doubt: doubts.Doubt{Obstacle: unrepairable(fmt.Sprint("reason ", int(i)))}})
	}
	p, _ := l.Next(hourly, year, present)
	settle(l, p, recompute.Findings{Kept: kept}, present)
	l.Finish(hourly, p, 0, present)

	request(t, l, "r", 0, 2*hour)
	drain(l, year, present)
	shown := l.Status("p", year, "", present.AddDate(1, 0, 0)).Kept
	if len(shown) != maxReports+1 || shown[0].Reason != "reason 2" {
		t.Fatalf("after a year, the reports are %v", shown)
	}
	if last := shown[maxReports]; last.Code != string(reasons.Further) || windows.TickOf(last.To) != 20*hour {
		t.Errorf("the last report is %v", last)
	}
}

func TestTheFormatPageHasTheBytesOfALedger(t *testing.T) {
	l := ledgerWith(late("m1", hour, 2*hour))
	request(t, l, "r", 0, 2*hour)
	value, err := l.Encode()
	page, unreadable := os.ReadFile("../../../docs/internals/formats/repairs.md")
	if err := errors.Join(err, unreadable); err != nil || !strings.Contains(string(page), "\n"+string(value)+"\n") {
		t.Errorf("the page lacks %s: %v", value, err)
	}
	if _, err := Decode([]byte(`{"version":2}`)); err == nil {
		t.Error("a newer version is accepted")
	}
}

func TestARequestEndsOnlyTheDoubtsThatWereAheadOfIt(t *testing.T) {
	l := ledgerWith()
	request(t, l, "r", 0, 2*day)
	drain(l, day, present)
	l.Mark(hourly, []marks.Mark{{Events: windows.Between(day, day+hour), Cause: reasons.BeyondRepair}}, present)

	drain(l, year, present)
	expectEntries(t, l.Tables[0].Entries, "24-24 outdated beyond-repair")
}

func TestFindingsLastForAWeekOrUntilAnEdit(t *testing.T) {
	l := ledgerWith()
	r := request(t, l, "r", 0, day)
	for _, n := range []int64{5, 2} {
		l.NoteRemarks(Piece{}, remark.Tally{Counts: []remark.Count{{Kind: remark.Restart, N: n}}}, present)
		l.NoteRemarks(Piece{Request: r}, remark.Tally{Counts: []remark.Count{{Kind: remark.NoTime, N: n}}}, present)
	}
	status := l.Status("p", year, "", present)
	remarks := Remarks(status, present)
	for want, got := range map[string][]string{"at least 5 drops": remarks, "at least 5 records had no": status.Requests[0].Warnings} {
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := l.Status("p", year, "", present.Add(2*findingLife)).Warnings; got != nil {
		t.Errorf("after two weeks, the warnings are %q", got)
	}
	l.Follow(daily, 8)
	if l.Findings != nil || r.Findings != nil {
		t.Errorf("after an edit, the findings are %v and %v", l.Findings, r.Findings)
	}
}

func TestDryRunsAreForgottenFirst(t *testing.T) {
	l := ledgerWith()
	for i := range 2 * maxRequests {
		request(t, l, fmt.Sprint(i), 0, day).DryRun = i > 0
		l.Cancel("")
	}
	if len(l.Requests) != maxRequests || l.Requests[0].DryRun {
		t.Errorf("there are %d requests, and the first is %+v", len(l.Requests), l.Requests[0])
	}
}

func TestAMarkMakesItsWindowsPendingOnlyIfARepairCanFollow(t *testing.T) {
	for _, c := range []struct {
		plan  Plan
		cause reasons.Code
		want  string
	}{
		{plan: hourly, want: "a 2-2 pending input-changed"},
		{plan: hourly, cause: reasons.BeyondRepair, want: "a 2-2 outdated beyond-repair"},
		{plan: hourly, cause: reasons.InputLost, want: "a 2-2 incomplete input-lost"},
		{want: "a 2-2 outdated input-changed"},
	} {
		l := ledgerWith()
		l.Mark(c.plan, []marks.Mark{{Device: "a", Events: windows.Instant(hour + 1), Cause: c.cause}}, present)
		expectEntries(t, slices.Concat(l.Queue(), l.Tables[0].Entries), c.want)
	}
}

func TestARoundSparesTheOutdatedWindows(t *testing.T) {
	l := ledgerWith(late("a", hour, 3*hour), marks.Mark{Events: windows.Between(hour, 2*hour), Cause: reasons.ValuesRemoved})
	if got := drain(l, year, present); len(got) != 1 || got[0].FirstEnd(hourly) != 3*hour {
		t.Errorf("the pieces are %v", got)
	}
	expectEntries(t, slices.Concat(l.Queue(), l.Tables[0].Entries), "1-2 outdated values-removed")
}
