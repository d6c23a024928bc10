package schedule

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

func TestTheReportsOfAnEarlierReleaseEnterTheSet(t *testing.T) {
	l := ledgerWith()
	l.Tables[0].Begin = 3 * hour
	l.Outdated = Set{{Device: "c", Ends: windows.Instant(9 * hour)}}
	l.Result.Kept = []Report{
		{Reason: reasons.Reason{Code: reasons.LostToDeletion, Device: "a"}, Ends: windows.Between(hour, 2*hour), Rows: 2},
		{Reason: reasons.Reason{Code: reasons.LostInGap}, Ends: windows.Between(hour, 5*hour)},
		{Reason: reasons.Reason{Code: reasons.NeedsReread, Device: "b"}, Ends: windows.Instant(7 * hour), Rows: 1},
	}

	l.TakeReports(present)
	expectEntries(t, l.Tables[0].Entries,
		"4-5 incomplete kept-earlier lost-in-gap", "a 1-2 outdated kept-earlier lost-to-deletion", "b 7-7 outdated kept-earlier", "c 9-9 outdated input-changed")
	if l.HasReports() || !l.IsBlank() {
		t.Errorf("the ledger is %+v", l)
	}
}

// finished returns a request of an earlier release for a range of hours. It has kept the rows of some hours.
func finished(age time.Duration, from, to windows.Tick, kept ...windows.Tick) *Request {
	r := &Request{Created: present.Add(-age), State: pipelineapi.RepairDone, Left: windows.Span{After: to * hour, Until: to * hour}}
	r.From, r.To = (from * hour).Time(), (to * hour).Time()
	for _, end := range kept {
		r.Kept = append(r.Kept, Report{Reason: reasons.Reason{Code: reasons.LostInGap}, Ends: windows.Instant(end * hour), Rows: 1})
	}
	return r
}

func TestRowsThatAnEarlierRequestKeptEnterTheSetUnlessALaterRequestComputedThem(t *testing.T) {
	l, dry := ledgerWith(), finished(time.Hour, 0, 9, 9)
	dry.DryRun = true
	l.Requests = []*Request{finished(3*time.Hour, 0, 9, 1, 3, 5), finished(2*time.Hour, 2, 6, 5), dry}

	l.TakeRequests(l.Tables[0], present)
	expectEntries(t, l.Tables[0].Entries, "1-1 outdated kept-earlier lost-in-gap", "5-5 outdated kept-earlier lost-in-gap")
}

func TestAHoleEntersTheSetUnlessARequestHasRefilledIt(t *testing.T) {
	canceled := finished(time.Hour, 0, 9)
	canceled.State = pipelineapi.RepairCanceled

	for name, c := range map[string]struct {
		requests []*Request
		want     []string
	}{
		"no request":         {want: []string{"1-9 incomplete restored"}},
		"before the restore": {requests: []*Request{finished(3*time.Hour, 0, 9)}, want: []string{"1-9 incomplete restored"}},
		"a canceled request": {requests: []*Request{canceled}, want: []string{"1-9 incomplete restored"}},
		"a part":             {requests: []*Request{finished(time.Hour, 2, 9, 5)}, want: []string{"1-2 incomplete restored", "5-5 incomplete restored"}},
		"two halves":         {requests: []*Request{finished(time.Hour, 0, 4), finished(time.Minute, 4, 9)}},
	} {
		t.Run(name, func(t *testing.T) {
			l := ledgerWith()
			l.Requests = slices.Clone(c.requests)
			l.TakeLoss(l.Tables[0], windows.UpTo(9*hour), year-2*hour, present)
			expectEntries(t, l.Tables[0].Entries, c.want...)
		})
	}
}
