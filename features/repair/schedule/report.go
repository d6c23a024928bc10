package schedule

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
)

const (
	maxReports     = 8
	maxReasonRunes = 600
	reportLife     = 7 * 24 * time.Hour
	otherReasons   = "there are further reasons; repair a shorter range with --dry-run to see them"

	// A device is named when it was late namedAfter times, without a pause of senderLife. Marks within
	// oneUpload count once.
	namedAfter = 5
	senderLife = 2 * time.Hour
	oneUpload  = 5 * time.Second
	maxSenders = 32
	maxNamed   = 5
)

// Sender is a device that has sent late readings.
type Sender struct {
	Device string    `json:"device"`
	Times  int       `json:"times"`
	Newest time.Time `json:"newest"`
}

func (l *Ledger) noteSender(id string, now time.Time) {
	l.Senders = slices.DeleteFunc(l.Senders, func(s Sender) bool { return now.Sub(s.Newest) > senderLife })
	i := slices.IndexFunc(l.Senders, func(s Sender) bool { return s.Device == id })
	if i < 0 {
		l.Senders = append(withRoom(l.Senders), Sender{id, 1, now})
	} else if s := l.Senders[i]; now.Sub(s.Newest) >= oneUpload {
		l.Senders[i] = Sender{id, s.Times + 1, now}
	}
	slices.SortStableFunc(l.Senders, func(a, b Sender) int { return cmp.Compare(b.Times, a.Times) })
}

// withRoom removes the longest silent sender from the rarer half of a full list. The other half stays, because
// the devices of a large fleet would otherwise displace each other before any of them was named.
func withRoom(senders []Sender) []Sender {
	if len(senders) < maxSenders {
		return senders
	}
	silent := slices.MinFunc(senders[maxSenders/2:], func(a, b Sender) int { return a.Newest.Compare(b.Newest) })
	return slices.DeleteFunc(senders, func(s Sender) bool { return s.Device == silent.Device })
}

// Report notes that the windows that end in [first, last] will not be repaired.
func (l *Ledger) Report(first, last windows.Tick, reason string, now time.Time) {
	l.report(pipelineapi.KeptRows{Reason: reason, From: first.Time(), To: last.Time(), At: now})
}

func (l *Ledger) report(k pipelineapi.KeptRows) {
	l.Result.Kept = withReport(l.Result.Kept, k)
	for _, r := range l.Running() {
		r.afterReports = r.afterReports && windows.TickOf(k.From) > r.Done
	}
}

// withReport returns a new list that has one report for each reason.
func withReport(list []pipelineapi.KeptRows, k pipelineapi.KeptRows) []pipelineapi.KeptRows {
	list = current(list, k.At)
	if runes := []rune(k.Reason); len(runes) > maxReasonRunes {
		k.Reason = string(runes[:maxReasonRunes]) + "…"
	}
	sameReason := func(old pipelineapi.KeptRows) bool { return old.Reason == k.Reason }
	if len(list) >= maxReports && !slices.ContainsFunc(list, sameReason) {
		k.Reason = otherReasons
	}
	i := slices.IndexFunc(list, sameReason)
	if i < 0 {
		return append(list, k)
	}
	old := list[i]
	if k.From.After(old.To) || k.To.Before(old.From) {
		k.Rows += old.Rows
	} else { // another attempt may have counted the same rows
		k.Rows = max(k.Rows, old.Rows)
	}
	if old.From.Before(k.From) {
		k.From = old.From
	}
	if old.To.After(k.To) {
		k.To = old.To
	}
	list[i] = k
	return list
}

// current returns a copy of the reports that have not expired.
func current(list []pipelineapi.KeptRows, now time.Time) []pipelineapi.KeptRows {
	return slices.DeleteFunc(slices.Clone(list), func(k pipelineapi.KeptRows) bool { return now.Sub(k.At) > reportLife })
}

// replaceReports removes the reports on windows that a finished request has repaired after all.
func (l *Ledger) replaceReports(r *Request) {
	l.Result.Kept = slices.DeleteFunc(slices.Clone(l.Result.Kept), func(old pipelineapi.KeptRows) bool {
		covered := (r.afterReports || old.At.Before(r.Created)) && old.From.After(r.From) && !old.To.After(r.Last.Time())
		keptAgain := slices.ContainsFunc(r.Kept, func(k pipelineapi.KeptRows) bool { return !k.From.After(old.To) && !k.To.Before(old.From) })
		return covered && !keptAgain
	})
}

// NoteOutdated records which windows of a computed piece wait for a reread. It removes each report
// that begins with the given reason and has no such window left.
func (l *Ledger) NoteOutdated(plan Plan, p Piece, outdated []Range, reason string) {
	if p.DryRun {
		return
	}
	before, rest := l.Outdated.cut(plan, p.First-1, p.Devices)
	_, rest = rest.cut(plan, p.Last, p.Devices)
	l.Outdated = rest.with(plan, slices.Concat(before, outdated)...)
	mended := func(k pipelineapi.KeptRows) bool {
		overlaps := func(r Range) bool { return r.First <= windows.TickOf(k.To) && r.Last >= windows.TickOf(k.From) }
		return strings.HasPrefix(k.Reason, reason) && !slices.ContainsFunc(l.Outdated, overlaps)
	}
	l.Result.Kept = slices.DeleteFunc(slices.Clone(l.Result.Kept), mended)
	for _, r := range l.Requests {
		if !r.DryRun {
			r.Kept = slices.DeleteFunc(slices.Clone(r.Kept), mended)
		}
	}
}

// Status describes the ledger. Later changes of the ledger do not affect the result.
func (l *Ledger) Status(closed windows.Tick, problem string, now time.Time) *pipelineapi.RepairStatus {
	s := &pipelineapi.RepairStatus{Due: len(l.Round), Problem: problem, Repairs: l.Repairs, Newest: l.Newest, RepairResult: l.Result}
	s.Kept, s.Warnings = current(s.Kept, now), l.Findings.warnings(now)
	for _, r := range l.Pending {
		if r.First <= closed {
			s.Due++
		} else {
			s.Open++
		}
	}
	if l.Rest != nil {
		s.Open++
	}
	for _, sender := range l.Senders {
		if sender.Times >= namedAfter && now.Sub(sender.Newest) <= senderLife && len(s.Devices) < maxNamed {
			s.Devices = append(s.Devices, sender.Device)
		}
	}
	for _, r := range l.Requests {
		shown, from := r.Repair, windows.TickOf(r.From)
		shown.Percent = int(min(99, 100*float64(r.Done-from)/float64(max(windows.TickOf(r.To)-from, 1))))
		shown.Warnings = r.Findings.warnings(now)
		switch r.State {
		case pipelineapi.RepairDone:
			shown.Percent = 100
		case pipelineapi.RepairRunning:
			shown.Cause = problem
		}
		s.Requests = append(s.Requests, shown)
	}
	return s
}

// Remarks returns the warnings that follow from a status. They include the outcome of the newest request,
// because nobody may have waited for that request. The second result has the reports among the warnings.
func Remarks(s *pipelineapi.RepairStatus, now time.Time) (remarks []string, kept []pipelineapi.KeptRows) {
	if s.Problem != "" {
		remarks = append(remarks, "repairs are delayed: "+s.Problem)
	}
	if len(s.Devices) > 0 {
		remarks = append(remarks, "late readings of "+strings.Join(s.Devices, ", ")+" keep causing repairs; check the clock of each device, or raise delay")
	}
	kept = s.Kept
	for _, r := range slices.Backward(s.Requests) {
		if r.DryRun || now.Sub(r.Created) > reportLife {
			continue
		}
		if r.State == pipelineapi.RepairFailed {
			remarks = append(remarks, "the last requested repair has failed: "+r.Cause)
		}
		for _, k := range r.Kept {
			kept = withReport(kept, k)
		}
		break
	}
	for _, k := range kept {
		remarks = append(remarks, k.Text())
	}
	return append(remarks, s.Warnings...), kept
}
