package model

import (
	"slices"
	"time"
)

// margin keeps the checks away from the moments at which data expires.
const margin = time.Hour

// Past is what has happened to one row of a table, whether or not the row exists.
type Past struct {
	*Hub
	Pipeline Pipeline
	Key
}

// PastOf returns the past of a row of a pipeline that exists.
func (h *Hub) PastOf(name string, key Key) Past { return Past{h, h.Pipelines[name], key} }

// Writer returns the past of the same time in the table that the pipeline reads. It reports false if
// the pipeline reads the devices, or its writer has been deleted.
func (p Past) Writer() (Past, bool) {
	writer, ok := p.Pipelines[p.Pipeline.Writer()]
	return Past{p.Hub, writer, p.Key}, ok
}

// First returns the past of the same time in the first table of the chain, which reads the devices.
func (p Past) First() Past {
	if writer, ok := p.Writer(); ok {
		return writer
	}
	return p
}

// IsJudged reports whether the rules apply to the row, when the input has rested since restedFrom.
func (p Past) IsJudged(restedFrom, now time.Time) bool {
	// Without repair, an edit leaves the earlier rows as they are, and a request reaches such a row only when the window
	// that replaces it has closed.
	end := p.Window.To
	if p.Pipeline.Repair == 0 {
		end = WindowOf(end, p.Pipeline.Window).To
	}

	isClosed := end.Before(restedFrom)
	mayHaveExpired := p.Window.To.Add(p.Tables[p.Pipeline.Name].Keeps - margin).Before(now)
	return isClosed && !mayHaveExpired && p.isPromised()
}

// IsJudgedSoFar reports whether the rules apply to the row of an open window, which a query computes from its input.
func (p Past) IsJudgedSoFar(now time.Time) bool {
	if p.Window != WindowOf(p.Window.To, p.Pipeline.Window) { // the row is one of an earlier query
		return false
	}
	if len(p.Events(Accepted)) > 0 && p.MayBeDoubted() { // the owner may have agreed to input that is gone
		return false
	}
	if p.Pipeline.Writer() == "" {
		return true
	}

	// The stored rows of the writer may keep erased readings, and a reading that is dated ahead may be in a window that
	// has not begun.
	isSpecial := func(r Reading) bool { return r.Erased || p.Due(r).Time.After(now) }
	writer, hasWriter := p.Writer()
	return hasWriter && writer.isPromised() && !slices.ContainsFunc(p.Readings(), isSpecial)
}

// isPromised reports whether the pipeline, and the pipeline that it reads, promise anything for the window.
func (p Past) isPromised() bool {
	if writer, ok := p.Writer(); p.Pipeline.Writer() != "" && (!ok || !writer.isPromised()) {
		return false
	}

	beganEarlier := p.Pipeline.Input(p.Window).From.Before(p.Tables[p.Pipeline.Name].Created)
	if _, wasFilled := p.repairAfter(Event{number: -1}); beganEarlier && !wasFilled {
		return false
	}
	if p.Pipeline.Repair > 0 {
		return true
	}

	// Without repair, only lost input puts a row in doubt. Even a request counts stale readings as they are, and it
	// keeps a row that may have counted erased readings, whatever else has changed.
	mayStay := len(p.Events(Erased)) > 0 && len(p.Events(LateArrived, InputChanged, Edited, TypeEdited)) > 0
	if mayStay || slices.ContainsFunc(p.Readings(), p.AwaitsReread) {
		return false
	}

	// And only a request makes a window right again once anything but a loss has touched it.
	return !slices.ContainsFunc(p.Events(), func(e Event) bool {
		isTouch := !slices.Contains([]Kind{Repaired, Remedied, Accepted, Reread, Restored, Resumed, InputLost}, e.Kind)
		return isTouch && (!p.IsRepairedAfter(e) || p.hadExpiredAtRepairOf(e))
	})
}

// hadExpiredAtRepairOf reports whether the request that was to bring an event to the row came too late. It then keeps
// the row as it is.
func (p Past) hadExpiredAtRepairOf(e Event) bool {
	if writer, hasWriter := p.Writer(); hasWriter && e.Table != p.Pipeline.Name {
		e, _ = writer.repairAfter(e)
	}

	request, _ := p.repairAfter(e)
	return p.HadExpiredAt(request.At)
}

// Events returns the events that concern the window, in the row's table or in the table that the pipeline
// reads. With kinds, it returns only those.
func (p Past) Events(kinds ...Kind) (events []Event) {
	for _, e := range p.Hub.Events {
		isOfChain := e.Table == "" || e.Table == p.Pipeline.Name || e.Table == p.Pipeline.Writer()
		isWanted := len(kinds) == 0 || slices.Contains(kinds, e.Kind)
		if isOfChain && isWanted && e.Span.Overlaps(p.Pipeline.Input(p.Window)) {
			events = append(events, e)
		}
	}
	return events
}

// Unrepaired returns the events of a kind that concern the window, and that no request has brought to the row.
func (p Past) Unrepaired(kind Kind) []Event {
	return slices.DeleteFunc(p.Events(kind), p.IsRepairedAfter)
}

// IsRepairedAfter reports whether the owner has asked for the repairs that bring an event to the row.
func (p Past) IsRepairedAfter(e Event) bool {
	writer, hasWriter := p.Writer()
	if !hasWriter || e.Table == p.Pipeline.Name {
		_, found := p.repairAfter(e)
		return found
	}

	first, found := writer.repairAfter(e)
	if !found {
		return false
	}
	_, isRequested := p.repairAfter(first)

	switch {
	case p.Pipeline.Repair == 0: // the writer repairs an open window when it closes, which can be after the reader's repair
		return isRequested && p.Window.To.Add(time.Minute).Before(first.At)
	case e.Kind == Restored: // the manual asks for a repair of each pipeline
		return isRequested
	default: // the reader follows its writer
		return true
	}
}

// repairAfter returns the first request for the row's window in the row's own table after an event.
func (p Past) repairAfter(e Event) (Event, bool) {
	for _, r := range p.Hub.Events[e.number+1:] {
		isCovered := !p.Window.From.Before(r.Span.From) && p.Window.From.Before(r.Span.To)
		if r.Kind == Repaired && r.Table == p.Pipeline.Name && isCovered {
			return r, true
		}
	}
	return Event{}, false
}

// Concerns reports whether the readings of a device can count in the row. Empty text stands for any device.
func (p Past) Concerns(device string) bool {
	return device == "" || p.Pipeline.Name == Sites || device == p.Group
}

// Readings returns the readings that can count in the row, as they are stored or as they should be.
func (p Past) Readings() (readings []Reading) {
	input := p.Pipeline.Input(p.Window)
	for _, r := range p.Hub.Readings {
		if p.Concerns(r.Device) && (input.Has(r.Stored.Time) || input.Has(p.Due(r).Time)) {
			readings = append(readings, r)
		}
	}
	return readings
}

// MayStay reports whether the row has erased readings, and has the totals from before an erasure.
func (p Past) MayStay(t Totals) bool {
	if !slices.ContainsFunc(p.Readings(), func(r Reading) bool { return r.Erased }) {
		return false
	}
	if slices.ContainsFunc(p.Events(Erased), func(e Event) bool { return e.Rows[p.Pipeline.Name][p.Key] == t }) {
		return true
	}

	// An open window keeps the erased readings, and goes on counting.
	unerased := p.Clone()
	for i := range unerased.Readings {
		unerased.Readings[i].Erased = false
	}
	if unerased.Rows(p.Pipeline.Name)[p.Key] == t {
		return true
	}

	// No reread reaches an erased reading, so it counts with its stored value, like all others that are not stale.
	isStale := func(r Reading) bool { return !r.Erased && p.AwaitsReread(r) }
	unerased.Type = nil
	return !slices.ContainsFunc(p.Readings(), isStale) && unerased.Rows(p.Pipeline.Name)[p.Key] == t
}

// MayFollow reports whether the row has erased readings, and is the total of its writer's present rows, each of which
// is right or may stay. An erasure can meet those rows in different states, for example before or after their repair.
func (p Past) MayFollow(t Totals, written map[Key][]Totals) bool {
	writer, hasWriter := p.Writer()
	if !hasWriter || !slices.ContainsFunc(p.Readings(), func(r Reading) bool { return r.Erased }) {
		return false
	}

	isInput := func(key Key) bool { return key.Group == p.Group && p.Window.Has(key.Window.To) }
	right := p.Rows(writer.Pipeline.Name)
	for key := range right {
		if isInput(key) && len(written[key]) == 0 {
			return false
		}
	}

	var total Totals
	for key, rows := range written {
		if !isInput(key) {
			continue
		}
		if len(rows) != 1 || (rows[0] != right[key] && !p.PastOf(writer.Pipeline.Name, key).MayStay(rows[0])) {
			return false
		}
		total = total.plus(Totals{rows[0].Count, rows[0].Sum.Times(p.Pipeline.Factor)})
	}
	return total == t
}

// IsAccepted reports whether the owner has agreed to a row as it is. That holds until the right row changes.
func (p Past) IsAccepted(got []Totals) bool {
	accepts := p.Events(Accepted)
	if len(accepts) == 0 {
		return false
	}

	name := p.Pipeline.Name
	right, exists := p.Rows(name)[p.Key]
	return slices.ContainsFunc(accepts, func(e Event) bool {
		kept, wasKept := e.Kept[name][p.Key]
		then, existed := e.Rows[name][p.Key]
		isErased := slices.ContainsFunc(p.Events(Erased), func(erasure Event) bool { return erasure.IsAfter(e) && p.Concerns(erasure.Device) })
		isUnchanged := (right == then && exists == existed) || isErased || p.hasOnlyLostReadings()
		return (wasKept && isUnchanged && slices.Equal(got, kept)) || p.wasOpenAt(e) || p.readsKeptRow(e)
	})
}

// hasOnlyLostReadings reports whether the hub has never known the row's readings, so no later driver can change them.
func (p Past) hasOnlyLostReadings() bool {
	readings := p.Readings()
	return len(readings) > 0 && !slices.ContainsFunc(readings, func(r Reading) bool { return !r.Lost })
}

// wasOpenAt reports whether an accept has covered the window before its row was written.
func (p Past) wasOpenAt(accept Event) bool {
	const closesWithin = 2 * time.Minute

	wasOpen := p.Window.To.After(accept.At.Add(-closesWithin))
	return wasOpen && slices.ContainsFunc(p.Events(Edited, TypeEdited, Recreated), accept.IsAfter)
}

// readsKeptRow reports whether the row depends on a wrong or missing row of its writer, which an accept has kept.
func (p Past) readsKeptRow(accept Event) bool {
	for key := range accept.Kept[p.Pipeline.Writer()] {
		if key.Group == p.Group && p.Window.Has(key.Window.To) {
			return true
		}
	}
	return false
}

// BeganEarlier reports whether the window is older than a pipeline of its chain.
func (p Past) BeganEarlier() bool {
	from := p.Pipeline.Input(p.Window).From
	return from.Before(p.Tables[p.Pipeline.Name].Created) || from.Before(p.Tables[p.First().Pipeline.Name].Created)
}

// MayBeDoubted reports whether anything has happened that can have changed the row, or lost some of its input.
func (p Past) MayBeDoubted() bool {
	if len(p.Events(TypeEdited, Edited, Recreated, Erased, InputLost, Restored, Resumed)) > 0 || p.HadExpiredAt(p.newestEvent()) {
		return true
	}

	// The readings of an import or a reread are announced together, with the windows between them.
	return slices.ContainsFunc(p.Hub.Events, func(e Event) bool {
		reaches := e.Span
		for _, other := range p.Hub.Events {
			if other.Kind == e.Kind && other.Device == e.Device && other.At.Equal(e.At) && e.Batch {
				reaches.To = later(reaches.To, other.Span.To)
			}
		}
		return e.Kind == InputChanged && p.Concerns(e.Device) && reaches.Overlaps(p.Pipeline.Input(p.Window))
	})
}

func (h *Hub) newestEvent() time.Time {
	if len(h.Events) == 0 {
		return time.Time{}
	}
	return h.Events[len(h.Events)-1].At
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// MayLackLateReadings reports whether a restore may have taken a late reading for the row. No hub can tell.
func (p Past) MayLackLateReadings() bool {
	hasGap := func(e Event) bool { return !e.Gap.IsEmpty() }
	return slices.ContainsFunc(p.Events(Restored), hasGap)
}

// ReadsUncomputedWindows reports whether the owner has accepted windows of the row's writer that a restore had emptied,
// instead of having them computed. The hub then cannot tell whether those windows lack rows.
func (p Past) ReadsUncomputedWindows() bool {
	writer, hasWriter := p.Writer()
	if !hasWriter {
		return false
	}

	return slices.ContainsFunc(p.Events(Restored), func(restore Event) bool {
		decisions := writer.Events(Accepted, Remedied, Repaired)
		first := slices.IndexFunc(decisions, func(e Event) bool { return e.IsAfter(restore) })
		if first < 0 || decisions[first].Kind != Accepted {
			return false
		}

		// An accept leaves out the windows that have not ended, and only a range computes an accepted window.
		hadEnded := WindowOf(p.Pipeline.Input(p.Window).From.Add(1), writer.Pipeline.Window).To.Before(decisions[first].At)
		return hadEnded && !slices.ContainsFunc(decisions[first:], func(e Event) bool { return e.Kind == Repaired })
	})
}

// MayBeStale reports whether some earlier definitions can have given the row these totals, or no row if there
// are none. It is exact only if the window's readings were punctual and have not changed, and if the pipeline's
// writer has had only one definition. Otherwise a row can be a mixture, and the answer is true.
func (p Past) MayBeStale(got []Totals) bool {
	definitions := []Pipeline{p.Pipeline}
	for _, e := range p.Events(Edited) {
		if e.Table != p.Pipeline.Name {
			return true
		}
		definitions = append(definitions, e.Before)
	}
	if len(p.Events(InputChanged, LateArrived, Recreated, Erased, InputLost, Restored, Resumed)) > 0 {
		return true
	}
	if slices.ContainsFunc(p.Events(Repaired), func(e Event) bool { return e.PresentTwins }) {
		return true
	}

	// Without a type, each reading keeps its stored value.
	earlier := p.Clone()
	earlier.Type = nil
	return slices.ContainsFunc(definitions, func(d Pipeline) bool {
		earlier.Pipelines[d.Name] = d
		totals, exists := earlier.Rows(d.Name)[p.Key]
		if !exists {
			return len(got) == 0
		}
		return slices.Equal(got, []Totals{totals})
	})
}

// HadExpiredAt reports whether retention may have deleted some of the row's input by a time.
func (p Past) HadExpiredAt(t time.Time) bool {
	keeps := p.Keep
	if writer, ok := p.Writer(); ok {
		keeps = min(keeps, p.Tables[writer.Pipeline.Name].Keeps)
	}
	return p.Pipeline.Input(p.Window).From.Add(keeps - margin).Before(t)
}

// IsHeldBy reports whether a row from before a change of the window must stay, and so keeps this row as it is. Such a row
// goes only when all windows that replace it can be computed, and none of those is added beside it.
func (p Past) IsHeldBy(old Key, now time.Time) bool {
	size := p.Pipeline.Window
	if old.Window == WindowOf(old.Window.To, size) || !old.Window.Overlaps(p.Window) || !p.Concerns(old.Group) {
		return false
	}

	for w := WindowOf(old.Window.From.Add(1), size); w.Overlaps(old.Window); w = WindowOf(w.To.Add(1), size) {
		if !p.PastOf(p.Pipeline.Name, Key{old.Group, w}).HasInput(now) {
			return true
		}
	}
	return false
}

// HasInput reports whether all of the row's input still exists.
func (p Past) HasInput(now time.Time) bool {
	isGone := func(r Reading) bool { return !r.Erased && !r.Exists() } // --force does without erased readings

	// The hub accepts readings that are dated five minutes ahead, so the gap may have had some for the next window.
	overlapsGap := func(e Event) bool {
		reach := Span{From: e.Gap.From, To: e.Gap.To.Add(5 * time.Minute)}
		isLoss := (e.Kind == Restored || e.Kind == InputLost) && !e.Gap.IsEmpty()
		return isLoss && reach.Overlaps(p.Pipeline.Input(p.Window))
	}

	meetsLoss := slices.ContainsFunc(p.Hub.Events, overlapsGap) || len(p.Events(Resumed)) > 0
	return !p.HadExpiredAt(now) && !slices.ContainsFunc(p.Readings(), isGone) && !meetsLoss
}
