//go:build lives

package lives

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// storedReading is a row of the table devices.
type storedReading struct {
	ID, DeviceID string
	Measured     time.Time
	Energy       *int
}

type readingsAnswer struct {
	Rows     []storedReading
	Warnings []warning
}

// queryReadings returns the readings that have arrived in a range. An import arrives at its own time.
func (l *life) queryReadings(arrived model.Span, where string) (answer readingsAnswer) {
	columns := "id, deviceId, $time AS measured"
	if l.model.Type != nil {
		columns += ", " + l.model.Type.Field + " AS energy"
	}
	l.query("SELECT "+columns+" FROM devices"+where, arrived, &answer)
	return answer
}

func (l *life) wholeLife() model.Span {
	return model.Span{From: l.born, To: time.Now().Add(time.Second)}
}

func (a readingsAnswer) copies() map[string]int {
	copies := map[string]int{}
	for _, r := range a.Rows {
		copies[r.ID]++
	}
	return copies
}

// confirmReadings asks the hub which of the unacknowledged messages it has stored. An action calls it
// before anything could make the answer harder to read, such as an erasure or a leap.
func (l *life) confirmReadings() {
	if !slices.ContainsFunc(l.model.Readings, func(r model.Reading) bool { return r.Unsure }) {
		return
	}

	l.endTrouble()
	elapse(answerWithin) // a node may still be trying to store a message
	copies := l.queryReadings(l.wholeLife(), "").copies()
	l.noteMissing(copies, l.mayHaveExpired, func(r *model.Reading) { r.Expired = true })
	l.model.Confirm(copies)
}

// noteLostReadings asks the hub which readings it lacks after a loss, of those that were not in the history for certain.
func (l *life) noteLostReadings(settledUntil time.Time) {
	copies := l.queryReadings(l.wholeLife(), "").copies()
	l.noteMissing(copies, l.mayHaveExpired, func(r *model.Reading) { r.Expired = true })
	l.noteMissing(copies, func(r model.Reading) bool { return r.Import == "" && r.Delivered.After(settledUntil) }, func(r *model.Reading) { r.Lost = true })
}

func (l *life) mayHaveExpired(r model.Reading) bool { return time.Now().After(l.model.ExpiresAt(r)) }

// noteMissing marks the acknowledged readings that the hub lacks, as far as they may be missing.
func (l *life) noteMissing(copies map[string]int, mayBeMissing func(model.Reading) bool, mark func(*model.Reading)) {
	missing := l.expectedCopies()
	for i, r := range l.model.Readings {
		isExpected := r.IsVisible() && !r.Unsure
		if isExpected && missing[r.ID] > copies[r.ID] && mayBeMissing(r) {
			mark(&l.model.Readings[i])
			missing[r.ID]--
		}
	}
}

func (l *life) expectedCopies() map[string]int {
	copies := map[string]int{}
	for _, r := range l.model.Readings {
		if r.IsVisible() && !r.Unsure {
			copies[r.ID]++
		}
	}
	return copies
}

// checkReadings checks that the hub has each acknowledged message as often as it was delivered, and that
// the readings are honest. It returns the readings about which the hub warns.
func (l *life) checkReadings() (doubts []doubt) {
	answer := l.queryReadings(l.wholeLife(), "")
	got := answer.copies()
	l.noteMissing(got, l.mayHaveExpired, func(r *model.Reading) { r.Expired = true })
	l.model.Confirm(got)

	l.verdict.Counts.Readings = len(l.model.Readings)

	want := l.expectedCopies()
	for _, id := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
		if got[id] != want[id] {
			l.find(finding{Rule: whole, Table: readingsTable, Text: fmt.Sprintf("the hub has %d copies of the message %s instead of %d", got[id], id, want[id])})
		}
	}

	l.verdict.Counts.Expired = 0
	for _, r := range l.model.Readings {
		if r.Expired {
			l.verdict.Counts.Expired++
		}
		if r.IsVisible() && l.model.Type != nil {
			doubts = append(doubts, l.checkValue(r, answer)...)
		}
	}
	return doubts
}

// checkValue checks that a reading has the value that the present type gives it, or that its query warns.
func (l *life) checkValue(r model.Reading, answer readingsAnswer) []doubt {
	due := r.Edit(l.model.Due(r))

	// A message that was repeated after a correction has two right values.
	i := slices.IndexFunc(answer.Rows, func(row storedReading) bool {
		return row.ID == r.ID && !slices.ContainsFunc(l.model.Readings, func(other model.Reading) bool { return l.isRowOf(row, other) })
	})
	if i < 0 {
		return nil
	}

	row := answer.Rows[i]
	f := finding{Rule: honest, Table: readingsTable, reading: &r, Text: fmt.Sprintf("the reading %s of %s has %s at %s instead of %s at %s",
		r.ID, row.DeviceID, numberOf(row.Energy), timeFlag(row.Measured), due.Get(l.model.Type.Field), timeFlag(due.Time))}

	// A warning covers the reading only if the query of that device alone has the warning too.
	codes := doubtCodes(answer.Warnings)
	if len(codes) > 0 {
		codes = common(codes, doubtCodes(l.queryReadings(l.wholeLife(), " WHERE deviceId = '"+r.Device+"'").Warnings))
	}
	if !covers(codes, false) {
		f.Text += ", and its query does not warn"
		l.find(f)
		return nil
	}
	return []doubt{{f, codes}}
}

func (l *life) isRowOf(row storedReading, r model.Reading) bool {
	if row.ID != r.ID || row.DeviceID != r.Device || !r.IsVisible() {
		return false
	}

	due := r.Edit(l.model.Due(r))
	hasTime := row.Measured.Equal(due.Time)
	if r.Import == "" && due.Time.Equal(r.Delivered) { // no driver has given the reading a time
		hasTime = r.MayHaveArrivedAt(row.Measured)
	}
	return hasTime && numberOf(row.Energy) == due.Get(l.model.Type.Field)
}

func numberOf(n *int) model.Number {
	if n == nil {
		return model.Number{}
	}
	return model.Of(*n)
}

func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return !slices.Contains(b, s) })
}
