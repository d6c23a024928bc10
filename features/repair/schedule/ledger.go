package schedule

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/windows"
)

const (
	formatVersion = 1
	// A round begins every roundInterval at most, but an idle pipeline saves up to spareRounds.
	roundInterval = 10 * time.Second
	spareRounds   = 3
	// maxDeviceBytes is the length of the longest device ID. The column deviceId of a topic can be longer.
	maxDeviceBytes = 128
)

// Ledger is the pending work of one pipeline, with the reports on finished work. The zero value is empty.
//
// Marks are repaired in rounds:
//
//  1. Mark adds the affected windows to Pending.
//  2. A round moves the closed windows from Pending to Round. The rate of rounds is limited, so a device
//     that is always late causes no more scans than a device that is late every ten seconds.
//  3. Next cuts pieces from Round, and Finish removes them.
//
// With a single set, Finish would also remove a mark that had arrived during the piece, although the scan
// may have missed the mark's reading.
type Ledger struct {
	Version int `json:"version"`
	// Edition identifies the definition to whose windows all ranges refer, and Reach is that of its plan.
	Edition uint32       `json:"edition"`
	Reach   windows.Tick `json:"reach"`
	Pending Set          `json:"pending,omitempty"`
	Round   Set          `json:"round,omitempty"`
	// Outdated has the windows whose newest repair has met readings that need a reread.
	Outdated Set `json:"outdated,omitempty"`

	Requests []*Request `json:"requests,omitempty"`
	// Rest has the windows that were still open when their requests were done. It has no ID and no state.
	Rest *Request `json:"rest,omitempty"`

	Repairs int64                    `json:"repairs,omitempty"`
	Newest  time.Time                `json:"newest,omitzero"`
	Result  pipelineapi.RepairResult `json:"result,omitzero"`
	Senders []Sender                 `json:"senders,omitempty"`
	// Findings are those of the automatic repairs since the last edit.
	Findings Findings `json:"findings,omitempty"`

	size      size
	turn      int
	nextRound time.Time
}

// Encode returns the stored form of the ledger.
func (l *Ledger) Encode() ([]byte, error) {
	l.Version = formatVersion
	return json.Marshal(l)
}

// Decode reads the result of [Ledger.Encode].
func Decode(value []byte) (*Ledger, error) {
	l := &Ledger{}
	if err := json.Unmarshal(value, l); err != nil {
		return nil, err
	}
	if l.Version != formatVersion {
		return nil, fmt.Errorf("unknown format version %d; upgrade this node", l.Version)
	}
	return l, nil
}

// Follow adapts the ledger to a definition of its pipeline, and must precede all other calls with that plan.
// After an edit, running requests start again, so that their whole range follows one query.
func (l *Ledger) Follow(plan Plan, edition uint32) {
	if l.Edition == edition {
		return
	}
	ranges := slices.Concat(l.Pending, l.Round)
	for i, r := range ranges {
		sameWindows := plan.Reach() == l.Reach && plan.NextEnd(r.First-1) == r.First
		if !sameWindows {
			ends := plan.Affected(windows.Between(r.First-l.Reach, r.Last))
			ranges[i].First, ranges[i].Last = ends.First(), ends.Last()
		}
	}
	l.Edition, l.Reach, l.Findings = edition, plan.Reach(), nil
	l.Pending, l.Round = ranges.with(plan), nil
	for _, r := range l.unfinished() {
		r.start(plan)
	}
}

// Mark adds the windows that marks can affect.
func (l *Ledger) Mark(plan Plan, list []marks.Mark, now time.Time) {
	var ranges []Range
	for _, m := range list {
		var r Range
		if storable(m.Device) {
			r.Device = m.Device
		}
		ends := plan.Affected(windows.Between(m.From, m.To))
		r.First, r.Last = ends.First(), ends.Last()
		if r.First <= r.Last {
			ranges = append(ranges, r)
		}
		if storable(m.Sender) {
			l.noteSender(m.Sender, now)
		}
	}
	l.Pending = l.Pending.with(plan, ranges...)
}

// storable reports whether JSON stores a device's ID exactly, and in little space.
func storable(id string) bool {
	quoted, _ := json.Marshal(id) // a string always encodes
	return id != "" && len(quoted) <= maxDeviceBytes+len(`""`) && utf8.ValidString(id)
}

func (l *Ledger) beginRound(plan Plan, closed windows.Tick, now time.Time) {
	// The second condition ends the wait if the clock was set back.
	tooSoon := now.Before(l.nextRound) && l.nextRound.Sub(now) <= roundInterval
	if tooSoon || len(l.Round) > 0 || len(l.Pending) == 0 || l.Pending[0].First > closed {
		return
	}
	l.Round, l.Pending = l.Pending.cut(plan, closed, nil)
	saved := min(max(now.Sub(l.nextRound), 0), spareRounds*roundInterval)
	l.nextRound = now.Add(roundInterval - saved)
}

// Awaited returns the first and the last end of the windows that are still to be repaired, if there are any.
func (l *Ledger) Awaited(plan Plan) (first, last windows.Tick, ok bool) {
	first, last = windows.MaxTick, windows.Unset
	for _, r := range slices.Concat(l.Pending, l.Round) {
		first, last = min(first, r.First), max(last, r.Last)
	}
	for _, r := range l.unfinished() {
		first, last = min(first, plan.NextEnd(r.Done)), max(last, r.Last)
	}
	return first, last, last != windows.Unset
}

// Abandon turns all pending work and further marks into a report, because the pipeline can no longer be
// repaired. It returns false if there was nothing to report.
func (l *Ledger) Abandon(list []marks.Mark, reason string, now time.Time) bool {
	ranges, requests := slices.Concat(l.Pending, l.Round), l.unfinished()
	for _, m := range list {
		ranges = append(ranges, Range{First: m.From, Last: m.To + l.Reach})
	}
	if l.Rest != nil {
		ranges = append(ranges, Range{First: l.Rest.Done, Last: l.Rest.Last})
	}
	for _, r := range ranges {
		l.Report(r.First, r.Last, reason, now)
	}
	for _, r := range requests {
		r.State, r.Cause = pipelineapi.RepairFailed, reason
	}
	l.Pending, l.Round, l.Rest = nil, nil, nil
	return len(ranges)+len(requests) > 0
}
