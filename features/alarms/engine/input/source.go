package input

import (
	"errors"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// Offsets that stand for the bounds of a partition until the log was asked for them.
const (
	Beginning int64 = -1
	end       int64 = -2
)

// Position says where a source goes on. Its JSON is a part of a stored format.
type Position struct {
	// TopicID is the ID, in hexadecimal, of the topic that the offsets belong to. It is empty if unknown.
	TopicID string `json:"topicId,omitempty"`
	// Offsets has the next offset of each partition. Other partitions are read from their beginning,
	// or from their end if AtEnd is set.
	Offsets   []int64      `json:"offsets,omitempty"`
	AtEnd     bool         `json:"atEnd,omitempty"`
	Watermark windows.Tick `json:"watermark"`
	// Trails identify the records before the offsets, by partition.
	Trails map[int32]eventlog.Trail `json:"trails,omitempty"`
}

// Record is the next record of a source. It is valid until the next call of a method of the source.
type Record struct {
	*eventlog.Record
	// Arrival is the record's timestamp, raised to the source's watermark. A producer's timestamp is
	// also lowered to the present.
	Arrival windows.Tick
}

// Source merges the partitions of a topic by arrival time.
//
// A source returns records only while it is not stale. It becomes stale when a partition fails, and
// [Source.Refresh] then finds out what has happened to the topic.
//
// A cut is a list of offsets, one for each partition, at which the reading stops until the caller has
// changed something. An offset beyond the known end of its partition counts as that end.
type Source struct {
	in    *Input
	topic string
	id    string
	lanes []*lane
	rest  int64 // where a partition without a lane starts

	stale     bool
	missing   bool
	unordered bool  // records were fetched since the last probe
	failure   error // why a partition was stopped, until that partition delivers again
	failed    int32
	watermark windows.Tick
}

// Stale reports whether the source must be refreshed before it returns records.
func (s *Source) Stale() bool { return s.stale }

// Invalidate makes the source stale.
func (s *Source) Invalidate() { s.stale = true }

// Missing reports whether the topic did not exist at the last refresh.
func (s *Source) Missing() bool { return s.missing }

// Failure returns why a partition cannot be read, or nil.
func (s *Source) Failure() error { return s.failure }

// MayBeUnordered reports whether a partition may have an earlier record than those that were fetched,
// without the source knowing. After a probe, a record that was stored before another record was sent
// is returned first.
func (s *Source) MayBeUnordered() bool { return s.unordered && len(s.lanes) > 1 }

// Position returns the position after the records that were applied.
func (s *Source) Position() Position {
	p := Position{TopicID: s.id, AtEnd: s.rest == end, Watermark: s.watermark, Trails: s.trails()}
	for _, l := range s.lanes {
		p.Offsets = append(p.Offsets, l.next)
	}
	return p
}

// Offset returns the first offset of a partition that was not applied.
func (s *Source) Offset(partition int32) int64 { return s.lanes[partition].next }

// Partitions returns the number of partitions as of the last refresh.
func (s *Source) Partitions() int32 { return int32(len(s.lanes)) }

// Ends returns the cut after all records that the source knows of.
func (s *Source) Ends() []int64 {
	ends := make([]int64, len(s.lanes))
	for i, l := range s.lanes {
		ends[i] = l.end
	}
	return ends
}

// Unread returns how many offsets the source knows of and has not applied.
func (s *Source) Unread() (n int64) {
	for _, l := range s.lanes {
		if l.next >= 0 {
			n += s.in.o.Log.Gaps(s.topic, l.number).Count(l.next, l.end)
		}
	}
	return n
}

// Watermark returns a time before which all records have arrived and were applied, as of the last
// call of Peek.
func (s *Source) Watermark() windows.Tick { return s.watermark }

// Peek returns the earliest record before the cut, which may be nil. If ok is false, the source has
// reached the cut or waits for a fetch.
func (s *Source) Peek(cut []int64) (r Record, ok bool) {
	if s.stale || len(s.lanes) == 0 {
		return r, false
	}
	var first *lane
	waits, through := false, windows.MaxTick
	for _, l := range s.lanes {
		head := l.head()
		through = min(through, l.through)
		switch {
		case cut != nil && l.reached(cut):
		case head == nil:
			waits = waits || l.next < l.end
		case first == nil || l.arrival < first.arrival:
			first = l
		}
	}
	s.watermark = max(s.watermark, through)
	if first == nil || waits || s.stale {
		return r, false
	}
	return Record{first.records[0], max(first.arrival, s.watermark)}, true
}

// Ahead returns some of the records that follow in the partition of a record that Peek has returned,
// beginning with that record.
func (s *Source) Ahead(r Record) []*eventlog.Record { return s.lanes[r.Partition].records }

// Done marks the record that Peek has returned as applied.
func (s *Source) Done(r Record) { s.lanes[r.Partition].pop() }

// Reached reports whether all records before a cut were applied, as of the last call of Peek.
func (s *Source) Reached(cut []int64) bool {
	for _, l := range s.lanes {
		if !l.reached(cut) {
			return false
		}
	}
	return !s.stale
}

// reached treats a partition that the cut does not have as one that was added after the cut was made.
func (l *lane) reached(cut []int64) bool {
	return int(l.number) >= len(cut) || l.next >= min(cut[l.number], l.end)
}

func (s *Source) accept(b *eventlog.Batch) {
	if int(b.Partition) >= len(s.lanes) || s.lanes[b.Partition].assignment != b.Assignment {
		return
	}
	l := s.lanes[b.Partition]
	switch id := idText(b.TopicID); {
	case b.Err != nil:
		s.fail(l, b.Err)
	case id != "" && s.id != "" && id != s.id:
		s.fail(l, eventlog.ErrNoTopic)
	default:
		if s.failed == l.number {
			s.failure = nil
		}
		s.unordered = true
		l.push(b)
	}
}

func (s *Source) fail(l *lane, err error) {
	l.stop()
	s.stale = true
	if !errors.Is(err, eventlog.ErrNoTopic) && !errors.Is(err, eventlog.ErrOffsetOutOfRange) { // Refresh repairs these
		s.failure, s.failed = err, l.number
	}
}

func (s *Source) addLane(next int64) {
	l := &lane{source: s, number: int32(len(s.lanes)), next: next, through: s.watermark, arrival: windows.Unset}
	l.probe.at = s.watermark
	s.lanes = append(s.lanes, l)
}

func (s *Source) dropLanes() {
	for _, l := range s.lanes {
		l.stop()
	}
	s.lanes, s.failure = nil, nil
}
