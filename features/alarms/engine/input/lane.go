package input

import (
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// decodeStep is how many records of a partition are decoded at a time.
const decodeStep = 32

// lane is one partition of a source, with the records that were fetched and not applied yet.
type lane struct {
	source     *Source
	number     int32
	assignment uint64 // of the reader; 0 while the partition is not fetched
	paused     bool

	next int64 // all records before this offset were applied
	end  int64 // the partition is known to have committed records or markers before this offset

	trail eventlog.Trail // of the applied records

	// All records of the partition that arrived before through were applied. When next reaches
	// probe.end, that is true of probe.at.
	through windows.Tick
	probe   struct {
		end int64
		at  windows.Tick
	}

	queue   []queued
	bytes   int // of queue
	piece   eventlog.Piece
	records []*eventlog.Record // decoded from queue[0]
	arrival windows.Tick       // of records[0]; windows.Unset if head has not computed it yet
}

type queued struct {
	eventlog.Batch
	bytes int
}

func (l *lane) push(b *eventlog.Batch) {
	in, size := l.source.in, b.Bytes()
	l.queue = append(l.queue, queued{*b, size})
	l.bytes += size
	in.buffered += size
	l.end = max(l.end, b.Stable)
	if !l.paused && len(l.queue) > 1 && (l.bytes > 2*in.partitionBytes || in.buffered > in.o.BufferBytes) {
		l.paused = true
		in.reader.Pause(l.source.topic, l.number)
	}
}

// head returns the first record that was not applied, or nil if none was fetched.
func (l *lane) head() *eventlog.Record {
	for len(l.records) == 0 && len(l.queue) > 0 {
		l.decode()
	}
	if len(l.records) == 0 {
		l.settle()
		return nil
	}
	r := l.records[0]
	if l.arrival == windows.Unset {
		l.next, l.arrival = r.Offset, windows.TickOf(r.Timestamp)
		if !eventlog.StampedByLog(r) {
			l.arrival = min(l.arrival, l.source.in.o.Now())
		}
		l.through = max(l.through, l.arrival)
		l.settle()
	}
	return r
}

// decode takes more records from the first batch, or removes the batch if it has no more.
func (l *lane) decode() {
	first, in := &l.queue[0], l.source.in
	var err error
	if l.records, err = first.Take(&l.piece, decodeStep); err != nil {
		l.source.fail(l, err)
		return
	}
	if len(l.records) > 0 {
		return
	}
	l.next = max(l.next, first.Next)
	l.bytes -= first.bytes
	in.buffered -= first.bytes
	l.queue[0], l.queue = queued{}, l.queue[1:]
	l.piece.Clear()
	if l.paused && len(l.queue) <= 1 {
		l.paused = false
		in.reader.Resume(l.source.topic, l.number)
	}
}

// pop marks the head as applied.
func (l *lane) pop() {
	if len(l.records) == 1 || len(l.trail.Marks) == 0 {
		l.mark(l.records[0])
	}
	l.next, l.records, l.arrival = l.records[0].Offset+1, l.records[1:], windows.Unset
}

// settle applies the last probe if the partition was read up to the end that the probe found.
func (l *lane) settle() {
	if l.next >= l.probe.end {
		l.through = max(l.through, l.probe.at)
	}
}

// stop ends the fetching, and drops what was fetched.
func (l *lane) stop() {
	in := l.source.in
	if l.assignment != 0 {
		in.reader.Unassign(l.source.topic, l.number)
	}
	in.buffered -= l.bytes
	l.assignment, l.paused, l.queue, l.bytes, l.records, l.arrival = 0, false, nil, 0, nil, windows.Unset
	l.piece.Clear()
}
