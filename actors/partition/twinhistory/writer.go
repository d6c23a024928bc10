package twinhistory

import (
	"time"

	"github.com/gemello/gemello/actors/partition"
)

// Demand is what a node's settings ask of the history of one partition.
type Demand struct {
	Wanted   bool
	Settings uint64        // the version of the settings that say so
	Every    time.Duration // the longest time between two snapshots
	Refused  bool          // the topic refuses records, so the run must end whatever the settings say
	Lost     uint64        // a reader could not find the snapshot that begins with this Seq
}

// A snapshot is also due when the versions since the last one are snapshotRatio times its size, and
// at least snapshotAfter bytes. That bounds what a reader reads before it has the current twins,
// however often a device patches its twin, and adds at most a quarter to the history.
const (
	snapshotRatio = 4
	snapshotAfter = 16 << 20
)

// Writer writes the history of one partition into the effects of its devices core.
//
// # Snapshots
//
// A snapshot shows the twins at the position where it began, but is written in small steps while
// the core goes on, because devices must never wait for queries:
//
//  1. Begin writes the record that opens the snapshot.
//  2. The core walks through its twins, and calls Copy for each.
//  3. Before a twin changes, the core calls Copy for the twin as it was. A reader takes the first
//     copy of each key, so the walk may find the changed twin without harm.
//  4. Complete closes the snapshot.
//
// After a crash, the walk starts over in the same snapshot. For the same reason as in step 3, the
// repeated copies do no harm, so the walk needs no durable state.
type Writer struct {
	State
	Topic string
}

// Switches reports whether the demand starts or ends a run.
func (w *Writer) Switches(d Demand) bool {
	return d.Wanted != w.Running() && (d.Settings >= w.Settings || d.Refused)
}

// SnapshotDue reports whether a run needs a new snapshot.
func (w *Writer) SnapshotDue(d Demand, now time.Time) bool {
	return w.Running() && w.Open == 0 && (d.Lost == w.Base ||
		d.Every > 0 && now.Sub(time.UnixMilli(w.SnapshotAt)) >= d.Every ||
		w.VersionBytes >= max(snapshotAfter, snapshotRatio*w.SnapshotBytes))
}

// Begin opens a snapshot, and starts a run if there is none.
func (w *Writer) Begin(e *partition.Effects, position int64, enrichments []Enrichment, now time.Time) {
	r := Record{Kind: KindSnapshot, Position: position, Enrichments: enrichments}
	w.Open, w.SnapshotAt, w.SnapshotBytes, w.VersionBytes = w.Seq+1, max(now.UnixMilli(), 0), 0, 0
	if !w.Running() {
		r.Kind, r.Ended = KindStart, w.Ended
		w.Start, w.Base = w.Open, w.Open
	}
	w.write(e, "", &r)
}

// Copy adds a twin to the open snapshot.
func (w *Writer) Copy(e *partition.Effects, position int64, key string, twin []byte) {
	w.SnapshotBytes += w.write(e, key, &Record{Kind: KindCopy, Position: position, Twin: twin})
}

// Complete closes the open snapshot.
func (w *Writer) Complete(e *partition.Effects, position int64) {
	w.Base, w.Open = w.Open, 0
	w.write(e, "", &Record{Kind: KindComplete, Position: position})
}

// Version writes a twin that has changed. An empty twin says that its owner was deleted.
func (w *Writer) Version(e *partition.Effects, position int64, key string, twin []byte) {
	w.VersionBytes += w.write(e, key, &Record{Kind: KindVersion, Position: position, Twin: twin})
}

// Enrich writes the enrichments that hold from a position on.
func (w *Writer) Enrich(e *partition.Effects, position int64, enrichments []Enrichment) {
	w.write(e, "", &Record{Kind: KindEnrichments, Position: position, Enrichments: enrichments})
}

// End ends the run. It writes no record, so that a run can end when the topic refuses records.
// Readers find the end in the checkpoint, or in the start of the next run.
func (w *Writer) End(position int64) { w.Start, w.Open, w.Ended = 0, 0, position }

// write numbers and emits a record, and returns its size.
func (w *Writer) write(e *partition.Effects, key string, r *Record) int64 {
	w.Seq++
	r.Seq, r.Base = w.Seq, w.Base
	topic, b := e.Topic(w.Topic), e.Room()
	from := len(b)
	b = r.Append(append(b, key...))
	e.Done(topic, b, from, from+len(key))
	e.Alongside()
	return int64(len(b) - from)
}
