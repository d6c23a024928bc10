package past

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"unsafe"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

// worker scans parts, one at a time. It reads their records as a pipeline does, and gives each event to the
// leaves of the query.
type worker struct {
	evaluator
	readers map[string]*sourceReader
	decoder payload.Decoder
	// oldestFirst says that the rows are those of the leaves in the order of arrival. A record can then be
	// skipped unread if the part already has enough older rows.
	oldestFirst bool

	firstRecorded, lastRecorded int64 // of the current part, if the query reads twins

	partState string // the result of part.state, if the query reads $state

	// The current record.
	part     *part
	source   *sourceReader
	envelope sql.Envelope
	metadata metadata
	arrival  arrival      // set only for Sparkplug
	at       windows.Tick // by which the range selects the current event: its arrival or its $time
	window   windows.Tick // the end of the record's window, or Unset: see tables.go
	label    rowid.Label  // scratch of showLabel
	rows     uint32       // that the record has given so far
	rejected bool         // the current event has been counted in rejects
	replayed replayed
	series   seriesWatch
}

// sourceReader is what a worker has for one source.
type sourceReader struct {
	devices bool
	labels  bool // a leaf reads $state, $start or $end
	states  bool // a leaf reads $state
	scanner *sql.Scanner
	plans   []*sql.Query // of the leaves
	leaves  []*leaf
	twins   *twinReader // nil: no twins are needed
	pages   *pageReader // nil until it is needed
	clock   *sql.Env    // of run.topicClock; nil unless the source is a topic that is read by $time
}

func newWorker(r *run) *worker {
	q := r.q
	w := &worker{readers: map[string]*sourceReader{}, oldestFirst: !q.sorted && !q.timed && !r.o.Measured && slices.Equal(q.leaves, q.Outputs)}
	buffer := r.shares.buffer / len(q.leaves)
	w.init(r, buffer)
	w.doubtEvent = w.doubt
	if w.decoder.Envelope = &w.envelope; r.o.Functions != nil {
		w.decoder.Functions = &w.evaluator
	}
	if r.births != nil {
		w.decoder.Births = w.birthOf
	}
	for _, name := range q.Sources {
		plans := q.leavesOf(name)
		s := &sourceReader{devices: plans[0].FromDevices, labels: slices.ContainsFunc(plans, (*sql.Query).ReadsLabel), plans: plans}
		s.states = slices.ContainsFunc(plans, (*sql.Query).ReadsState)
		for _, plan := range plans {
			s.leaves = append(s.leaves, newLeaf(w, plan, buffer))
			w.oldestFirst = w.oldestFirst && plan.Window == nil
		}
		w.renew(s)
		if paths := s.scanner.TwinPaths(); len(paths) > 0 && (r.o.Twin != nil || r.o.replay != nil) {
			s.twins = &twinReader{cache: &r.twins, paths: paths}
		}
		w.readers[name] = s
	}
	return w
}

// renew gives a source a new scanner, and thereby frees all values of the event that was scanned last.
func (w *worker) renew(s *sourceReader) {
	s.scanner, s.clock = w.run.newScanner(s.plans)
	for i, l := range s.leaves {
		if l.env != nil { // the vectors confirm each doubt only once
			s.scanner.Env(i).TakeDoubts(l.env)
		}
		l.env, l.values, l.row.Values = w.bind(s.scanner.Env(i)), nil, nil
		l.env.Remarks = w.note
	}
}

// work scans the parts in a queue until the queue is closed.
func (w *worker) work(queue <-chan *part) {
	defer func() { // any viewer can run a query, and a bug that it finds must not end the node
		if cause := recover(); cause != nil {
			w.run.o.Logger.Error("a query has panicked", "panic", cause, "stack", string(debug.Stack()))
			w.run.stop(fmt.Errorf("internal error in the query: %v; the node's log has the details for a bug report", cause))
		}
	}()
	for p := range queue {
		p.err = w.scan(p)
		if _, damaged := errors.AsType[*history.FileError](p.err); p.err != nil && !damaged {
			w.run.stop(p.err) // without waiting for the earlier parts
		}
		close(p.done)
	}
}

// scan turns a part into sorted runs.
func (w *worker) scan(p *part) (err error) {
	r := w.run
	if err := r.ctx.Err(); err != nil {
		return err
	}
	w.part, w.source, w.rejects = p, w.readers[p.source], rejects{}
	if w.skipsPart() {
		r.read.Add(p.info.Rows)
		return nil
	}
	if w.source.twins != nil {
		w.firstRecorded, w.lastRecorded = p.recordedBetween()
	}
	if p.watched {
		w.series.beginPart(p)
	}
	if w.source.states {
		w.partState = p.state()
	}
	w.envelope, w.output.cutoff = sql.Envelope{}, p.cutoff
	p.scanned, p.cutoff = true, nil
	// Compression would be much of the time of a percentile or a window function, so it waits until room is short.
	isBulky := r.hasStretches() || r.hasSeries() || r.q.leaves[0].Total
	w.codec.raw = isBulky && r.refresh == nil && r.blocks.isRoomy()
	w.metadata.bind(&w.envelope, w.source.devices)
	unread, unnamed := p.info.Rows, w.decoder.Unnamed()
	err = p.Scan(r.ctx, func(b *history.Batch) error {
		if err := w.batch(b); err != nil {
			return err
		}
		n := min(int64(b.Len), unread)
		unread -= n
		r.records.Add(int64(b.Len))
		r.read.Add(n)
		if b.Page != nil { // it may have taken only microseconds
			return w.pacer.check()
		}
		return w.pacer.pause()
	})
	r.read.Add(unread)
	for _, l := range w.source.leaves {
		if err == nil {
			err = cmp.Or(l.Flush(), l.endStretch())
		}
		l.stretch = stretch{}
		l.dropGroups()
	}
	if err != nil {
		w.input.reset()
		w.output.reset()
		return err
	}
	if p.input, err = w.input.finish(); err == nil {
		p.output, err = w.output.finish()
	}
	p.rejects, p.unnamed = w.rejects, w.decoder.Unnamed()-unnamed
	return err
}

// batch processes the rows of a batch.
func (w *worker) batch(b *history.Batch) error {
	w.window = windows.Unset
	if b.Page != nil {
		return w.pages().read(b)
	}
	for i := range b.Len {
		row := b.Row(i)
		if len(b.Window) > 0 {
			w.window = b.Window[i]
		}
		if err := w.record(&row); err != nil {
			return err
		}
	}
	return nil
}

// record processes a row that has its payload.
func (w *worker) record(row *history.Row) error {
	w.part.parsed++
	if device.Readings(row.Readings).IsVoided() { // a format other than JSON would read the body
		return nil
	}
	if wanted, err := w.enter(row, 0); !wanted {
		return err
	}
	// One small JSON object, the usual payload, needs no decoder.
	if e := &w.envelope; w.run.q.payload.IsJSON() {
		if text := payload.Object(e, row.Body); len(text) < largeEvent && w.source.scanner.Scan(text, e) == nil {
			return w.toLeaves()
		}
	}
	return w.decode(row.Body)
}

// enter makes a row the current record, and reports whether the query needs the record's events. measured is
// the row's time of measurement, or 0 if the row's readings and properties tell that time.
func (w *worker) enter(row *history.Row, measured windows.Tick) (wanted bool, err error) {
	e, columns := &w.envelope, w.part.columns
	if err := w.pacer.step(len(row.Body)); err != nil {
		return false, err
	}
	if columns&history.Time != 0 {
		if row.Time < w.part.info.MinTime && !w.goesByWindow() {
			return false, fmt.Errorf("internal error: a part of the history that begins at %v has a record from %v", tickOf(w.part.info.MinTime), tickOf(row.Time))
		}
		e.Enqueued = tickOf(row.Time)
		e.Processed = e.Enqueued
		if w.oldestFirst {
			if w.key = appendTime(w.key[:0], w.recordTime()); w.output.rejects(w.key) {
				return false, nil
			}
		}
	}
	if e.Key = row.Key; w.source.devices {
		if e.DeviceID = viewOf(e.Key); columns&history.Module != 0 {
			e.ModuleID = viewOf(row.Module)
		}
	}
	if columns&history.Offset != 0 {
		w.setPosition(row)
	}
	if columns&history.Properties != 0 {
		w.metadata.set(e, row.Properties)
	}
	if w.source.labels {
		w.showLabel(row.Key)
	}
	if payload.SetReadings(e, row.Readings); measured != 0 {
		e.Measured = measured
	}
	if w.run.o.replay != nil {
		if !w.enterReplayed() {
			return false, nil
		}
	} else if w.window != windows.Unset {
		e.Measured = w.window
	}
	// All events of a message have the same time, unless they are a batch of readings.
	if w.run.o.Measured && w.source.devices && (e.Readings == nil || e.Measured != 0) && !w.wants(e.Time()) {
		return false, nil
	}
	if w.source.twins != nil {
		if err := w.enterTwin(row); err != nil {
			return false, err
		}
	}
	if w.run.births != nil {
		w.arrival = arrival{row.Time, row.Offset}
	}
	w.rows, w.rejected = 0, false
	w.series.properties, w.series.decided = row.Properties, false
	return true, nil
}

// enterTwin gives the current record its twin columns. A replay does that later, for each event time.
func (w *worker) enterTwin(row *history.Row) error {
	e := &w.envelope
	w.replayed.recorded = w.part.recorded(row)
	if w.run.o.replay != nil {
		return nil
	}

	sender, err := w.source.twins.find(w.run.ctx, senderKey{Ref: device.Ref{Device: e.DeviceID, Module: e.ModuleID}}, w.replayed.recorded)
	if err == nil {
		e.Twin = sender.columns
	}
	return err
}

func (w *worker) setPosition(row *history.Row) {
	w.envelope.Partition, w.envelope.Offset = max(row.Partition, -1), row.Offset // to a query, all imports are one partition
}

// decode processes the events of a payload that is compressed, large, malformed, a batch or not JSON.
func (w *worker) decode(body []byte) error {
	q := w.run.q
	if q.payload.Decoder != "" { // the time of a decoder does not depend on the size of the payload
		if err := w.pacer.pause(); err != nil {
			return err
		}
	}
	e := &w.envelope
	if len(body) == 0 && e.Readings == nil && (q.payload.Format != pipeline.Protobuf || !w.source.devices) {
		if w.source.devices { // in a topic, such a record is a tombstone
			w.unreadable("the record has no payload", nil)
		}
		return nil
	}
	w.decoder.Reset(body)
	defer func() {
		w.decoder.Reset(nil)
		e.Event, e.Share, w.series.text = 0, 0, nil
	}()
	batch, fault := w.decoder.Decode(&q.format)
	switch {
	case fault != nil && fault.Unavailable:
		return fmt.Errorf("%s%.0w", fault.Detail, device.ErrUnavailable)
	case fault != nil:
		w.unreadable(fault.Detail, body)
	}
	for _, converted := range batch.Remarks {
		w.note(converted)
	}
	measured := e.Measured // an unreadable event has the time of its message, and not that of the previous event
	for i := range batch.Events {
		text := batch.Events[i].JSON
		w.rejected, e.Measured = false, measured
		batch.Enter(i, e)
		w.series.text = text
		if fault := batch.Events[i].Err; fault != nil {
			w.unreadable(fault.Detail, batch.Events[i].Raw)
		} else if err := w.event(text); err != nil {
			return err
		}
	}
	return nil
}

// event processes the JSON text of an event.
func (w *worker) event(text []byte) error {
	if err := w.pacer.step(len(text)); err != nil {
		return err
	}
	if len(text) >= largeEvent {
		select {
		case w.run.large <- struct{}{}:
			defer func() {
				w.renew(w.source)
				<-w.run.large
			}()
		case <-w.run.ctx.Done():
			return w.run.ctx.Err()
		}
	}
	if err := w.source.scanner.Scan(text, &w.envelope); err != nil {
		w.unreadable(err.Error(), text)
		return nil
	}
	return w.toLeaves()
}

// toLeaves gives the event that was scanned last to the leaves.
func (w *worker) toLeaves() (err error) {
	if w.run.o.replay != nil {
		return w.replayEvent()
	}
	w.at = w.recordTime()
	if w.run.o.Measured && !w.goesByWindow() {
		if w.at = w.measuredAt(); !w.wants(w.at) {
			return nil
		}
	}
	if w.envelope.Event > 0 && w.source.scanner.NamesOther(&w.envelope) { // only batches get here in every way of reading
		w.note(remark.Event{Kind: remark.OtherDevice, Text: "the column deviceId is the sender"})
	}
	for _, l := range w.source.leaves {
		if l.env.Timestamp = w.at; l.q.Dedup != nil {
			err = l.takeCopy()
		} else {
			err = l.take()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// viewOf returns bytes as a string, which is valid until the bytes change.
func viewOf(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
