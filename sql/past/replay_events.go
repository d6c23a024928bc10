package past

import (
	"errors"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

// replayed is what a worker of a replay knows about its current event.
type replayed struct {
	unnamed int         // payload.Decoder.Unnamed before the record
	label   rowid.Label // of the row of another pipeline
	labeled bool

	leaf   *leaf // that is taking the event at worker.at; nil while the event's time is unknown
	counts bool  // the leaf may count the event; otherwise the event is only a first copy

	recorded int64 // see part.recorded
	shown    shownTwin
}

// enterReplayed is the part of enter that only a replay has.
func (w *worker) enterReplayed() (wanted bool) {
	e := &w.replayed
	e.unnamed, w.envelope.WindowEnd = w.decoder.Unnamed(), 0
	e.labeled = w.window != windows.Unset && e.label.Parse(w.metadata.headers.Header(rowid.Header), nil) == nil
	if e.labeled { // the pipeline's rules decide whether that end is $time
		w.envelope.WindowEnd, w.envelope.Measured = e.label.End, 0
	}
	return e.labeled || w.envelope.Enqueued >= w.run.o.replay.firstArrival()
}

// replayEvent gives the event that was scanned last to the leaves of a replay.
func (w *worker) replayEvent() error {
	for _, l := range w.source.leaves {
		err := l.replay()
		if errors.Is(err, history.ErrTwinUnknown) {
			w.doubt(reasons.UnknownTwin)
		} else if err != nil {
			return err
		}
		w.replayed.leaf = nil
	}
	return nil
}

// replay takes the current event if the wanted rows depend on it. The event time takes the place of the arrival
// time, so it also orders the copies for DEDUPLICATE BY, and chooses the twin of a late reading.
func (l *leaf) replay() error {
	w, r, e := l.w, l.w.run.o.replay, &l.w.replayed
	if r.Devices != nil && !w.source.devices {
		if _, wanted := slices.BinarySearch(r.Devices, l.env.Device()); !wanted {
			return nil
		}
	}
	if l.q.TimeReadsTwin() {
		if err := w.showTwin(w.envelope.Enqueued); err != nil {
			return err
		}
	}
	w.at, e.counts = l.punctualTime()
	if times := w.part.eventTimes; times != nil && w.at >= r.events.First() {
		times.note(w.envelope.Enqueued.Millis()/hourMillis, w.at)
	}
	if !r.events.Has(w.at) {
		return nil
	}
	l.env.Timestamp, e.leaf = w.at, l
	if w.metadata.headers.Header(device.HeaderIncomplete) != nil {
		at := windows.Instant(w.at)
		r.doubt(Doubt{Leaf: l.q, Times: at, Device: l.env.Device(), Reason: reasons.IncompleteInput, Lasting: e.labeled && e.label.Repaired})
	}
	if w.decoder.Unnamed() > e.unnamed {
		w.doubt(reasons.MissingBirth)
	}
	if l.q.ReadsTwin() {
		if err := w.showTwin(w.at); err != nil {
			return err
		}
	}
	if l.q.Dedup != nil {
		return l.takeCopy()
	}
	return l.take()
}

// punctualTime returns the time of the current event after the early policy. If a pipeline would not count the
// event, it returns the arrival time and false.
func (l *leaf) punctualTime() (_ windows.Tick, counts bool) {
	w, r, e := l.w, l.w.run.o.replay, &l.w.replayed
	arrival := w.envelope.Enqueued
	if l.q.Timestamp == nil {
		if e.labeled && e.label.Repaired { // the live row would have come just after its window
			return e.label.End + 1, true
		}
		return arrival, true
	}
	l.env.Timestamp = arrival
	t, ok := l.q.EventTime(l.env)
	switch {
	case !ok:
		if failure := takeErrors(l.env, remark.NoTime); r.events.Has(arrival) {
			w.reject(failure)
		}
	case t <= arrival+r.early(), e.labeled && t == e.label.End: // the writer has applied its own policy
		return t, true
	case r.definition.OnEarly == "clamp":
		return arrival + r.early(), true
	}
	return arrival, false
}

// doubt reports that the current event cannot be processed as it should be.
func (w *worker) doubt(reason reasons.Code) {
	r := w.run.o.replay
	if l := w.replayed.leaf; l != nil {
		r.doubt(Doubt{Leaf: l.q, Times: windows.Instant(w.at), Device: l.env.Device(), Reason: reason})
		return
	}
	possible := windows.Between(r.events.First(), w.envelope.Enqueued+r.early())
	for _, l := range w.source.leaves {
		r.doubt(Doubt{Leaf: l.q, Times: possible, Device: w.envelope.DeviceID, Reason: reason})
	}
}

// maxRunaways is how many calls of a replay may exceed a limit. Each can take a second, so later calls fail at once.
const maxRunaways = 8

// callReplayed is Call for a replay. A call that exceeds a limit may have succeeded in the live pipeline, so it
// casts doubt on the rows that depend on it.
func (e *evaluator) callReplayed(c *sql.UserCall) (windows.Value, error) {
	r := e.run.o.replay
	if r.runaways.Load() < maxRunaways {
		c.Seed ^= r.seed
		v, _, err := e.run.o.Functions.Run(c, execution.MaxCallTime)
		if _, runaway := errors.AsType[*sql.Runaway](err); !runaway {
			return v, err
		}
		r.runaways.Add(1)
	}
	if e.doubtEvent != nil {
		e.doubtEvent(reasons.FailedFunction)
	} else {
		r.doubt(Doubt{Times: windows.Instant(c.Clock), Reason: reasons.FailedFunction})
	}
	return windows.Value{}, errors.New(reasons.Reason{Code: reasons.FailedFunction}.Text())
}
