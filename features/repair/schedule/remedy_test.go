package schedule

import (
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// remedyFor returns a ledger whose first ten hours have rows of other windows, and its planned remedy.
func remedyFor(t *testing.T) (*Ledger, *Request) {
	l := ledgerWith()
	l.Tables[0].Add(doubts.Set{{Ends: windows.Between(hour, 10*hour)}}, reasons.Reason{Code: reasons.WindowsChanged}, day)

	asked := pipelineapi.RepairRequest{Doubtful: true, Force: true}
	if err := l.Request(hourly, pipelineapi.Repair{ID: "r", RepairRequest: asked, Created: present}); err != nil {
		t.Fatal(err)
	}
	l.PlanRemedy(l.Requests[0], present)
	return l, l.Requests[0]
}

func TestAnEditEndsAWaitingRemedy(t *testing.T) {
	l, r := remedyFor(t)
	l.Follow(hourly, l.Edition+1)
	if pieces := drain(l, year, present); r.State != pipelineapi.RepairFailed || len(pieces) > 0 {
		t.Errorf("the remedy is %s, and has run %d pieces", r.State, len(pieces))
	}
}

func TestRowsThatStayForAnOpenWindowAreRepairedWhenItCloses(t *testing.T) {
	l, _ := remedyFor(t)
	p, _ := l.Next(hourly, 9*hour, present)
	kept := doubts.Entry{Ends: windows.Instant(8*hour + hour/2), Doubt: doubts.Doubt{Obstacle: reasons.Reason{Code: reasons.OpenSuccessor}}}
	settle(l, p, recompute.Findings{Computed: p.Ends, Kept: doubts.Set{kept}}, present)
	l.Finish(hourly, p, 0, present)
	l.Conclude(hourly, 9*hour)

	if _, isDue := l.Next(hourly, 9*hour, present); isDue {
		t.Error("a piece is due while the window is open")
	}
	if p, _ = l.Next(hourly, 10*hour, present); p.Ends != windows.Between(kept.Ends.First(), 10*hour) || !p.Force {
		t.Errorf("after the window has closed, the piece is %+v", p)
	}
}

// waitingRemedy returns a ledger whose remedy is done, apart from the open tenth hour.
func waitingRemedy(t *testing.T) *Ledger {
	l, _ := remedyFor(t)
	drain(l, 9*hour, present)
	l.Conclude(hourly, 9*hour)
	expectEntries(t, l.Tables[0].Entries, "10-10 pending windows-changed")
	return l
}

func TestTheRestOfARemedyWaitsForAReread(t *testing.T) {
	l := waitingRemedy(t)
	table := l.Tables[0]
	table.Add(doubts.Set{{Device: "a", Ends: windows.Instant(10 * hour)}}, reasons.Reason{Code: reasons.NeedsReread}, day)

	_, hasWork := l.Awaited(hourly)
	if pieces := drain(l, 10*hour, present); hasWork || len(pieces) > 0 {
		t.Errorf("before the reread, the ledger has work (%t), and runs %d pieces", hasWork, len(pieces))
	}

	table.SeeTypes(nil, 0, day)
	drain(l, 10*hour, present)
	expectEntries(t, table.Entries)
}

func TestNoWindowStaysPendingForARemedyThatHasEnded(t *testing.T) {
	for name, end := range map[string]func(*Ledger){
		"canceled":     func(l *Ledger) { l.Cancel("") },
		"edited":       func(l *Ledger) { l.Follow(hourly, l.Edition+1) },
		"unrepairable": func(l *Ledger) { l.Abandon("it has an actor", present) },
		"deleted":      func(l *Ledger) { l.Retire() },
	} {
		t.Run(name, func(t *testing.T) {
			l := waitingRemedy(t)
			end(l)
			expectEntries(t, l.Tables[0].Entries, "10-10 outdated windows-changed")
		})
	}
}

func TestTheFirstRemedyOfADeviceReplacesAcceptedRowsOfOtherWindows(t *testing.T) {
	l := ledgerWith()
	table := l.Tables[0]
	table.Add(doubts.Set{{Ends: windows.Between(hour, 10*hour)}}, reasons.Reason{Code: reasons.WindowsChanged}, day)
	table.Accept(nil, day)
	table.Reopen(doubts.Set{{Device: "a", Ends: windows.Instant(5 * hour)}}, day)

	if err := l.Request(hourly, pipelineapi.Repair{ID: "r", RepairRequest: pipelineapi.RepairRequest{Doubtful: true}, Created: present}); err != nil {
		t.Fatal(err)
	}
	l.PlanRemedy(l.Requests[0], present)

	if p, isDue := l.Next(hourly, day, present); !isDue || p.Devices != nil {
		t.Errorf("the piece is %+v, want one for all devices", p)
	}
}
