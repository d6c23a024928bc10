package amqp

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// eventReaders are the readers of events that are connected to this node. Of one group and partition
// a reader with an epoch ends all that it outranks, whichever node they are connected to:
//
//   - A reader is entered here, which ends others here, and then shown to the other nodes. They end
//     theirs that it outranks, and answer with those that outrank it.
//   - When two nodes reach each other again, each shows the other its readers.
//
// A reader is entered before it is shown, and two are in the same order on every node: of two that come
// at once to different nodes, one stays. A place that keeps the readers of a partition would have
// to hear of each that goes, and of all of them after it has died.
type eventReaders struct {
	now    func() time.Time
	others func(context.Context, []ingest.EventReader) []ingest.EventReader // see Events.ShowReaders
	// payloads are the *[]byte that events are encoded in. A link that waits for credit has none.
	payloads sync.Pool

	mu     sync.Mutex // guards the following
	latest int64      // greatest Since of all that were heard of
	all    map[groupPartition][]*eventReader
}

// groupPartition is where readers may be in each other's way.
type groupPartition struct {
	group     string // in lower case
	partition int32
}

func partitionOf(r ingest.EventReader) groupPartition { return groupPartition{r.Group, r.Partition} }

// eventReader is a link that reads a partition.
type eventReader struct {
	ingest.EventReader
	end  func(*codec.Error) // ends the link; it doesn't block
	lost *codec.Error       // why it was ended; guarded by eventReaders
}

func newEventReaders(o *Options) *eventReaders {
	e := &eventReaders{now: o.Clock, all: make(map[groupPartition][]*eventReader)}
	e.payloads.New = func() any { return new([]byte) }
	if e.now == nil {
		e.now = time.Now
	}
	if o.Events != nil {
		e.others = o.Events.ShowReaders
	}
	return e
}

// enter lets a reader in, and ends those that it takes the place of.
func (e *eventReaders) enter(ctx context.Context, r *eventReader) error {
	if stronger := e.enterHere(r); len(stronger) > 0 {
		return peer.Errorf(peer.Stolen, "another receiver with epoch %d is already reading this partition", stronger[0].Epoch)
	}
	if e.others != nil {
		e.meet(e.others(ctx, []ingest.EventReader{r.EventReader}))
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if r.lost != nil {
		return r.lost
	}
	return nil
}

func (e *eventReaders) enterHere(r *eventReader) (stronger []ingest.EventReader) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.latest = max(e.latest+1, e.now().UnixNano())
	r.Since, r.ID = e.latest, rand.Uint64()
	if stronger = e.meetLocked(r.EventReader); len(stronger) == 0 {
		e.all[partitionOf(r.EventReader)] = append(e.all[partitionOf(r.EventReader)], r)
	}
	return stronger
}

// meet ends the readers here that others outrank, and returns those that outrank one of the others.
func (e *eventReaders) meet(others []ingest.EventReader) (stronger []ingest.EventReader) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, other := range others {
		e.latest = max(e.latest, other.Since)
		stronger = append(stronger, e.meetLocked(other)...)
	}
	return stronger
}

func (e *eventReaders) meetLocked(other ingest.EventReader) (stronger []ingest.EventReader) {
	var left []*eventReader
	for _, r := range e.all[partitionOf(other)] {
		if other.Outranks(r.EventReader) {
			r.lost = peer.Errorf(peer.Stolen, "another receiver with epoch %d has taken over this partition", other.Epoch)
			r.end(r.lost)
			continue
		}
		left = append(left, r)
		if r.Outranks(other) {
			stronger = append(stronger, r.EventReader)
		}
	}
	e.setLocked(partitionOf(other), left)
	return stronger
}

func (e *eventReaders) leave(r *eventReader) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var left []*eventReader
	for _, one := range e.all[partitionOf(r.EventReader)] {
		if one != r {
			left = append(left, one)
		}
	}
	e.setLocked(partitionOf(r.EventReader), left)
}

func (e *eventReaders) setLocked(at groupPartition, readers []*eventReader) {
	if len(readers) == 0 {
		delete(e.all, at)
		return
	}
	e.all[at] = readers
}

// EventReaders returns the readers of events that are connected to this node.
func (s *Server) EventReaders() (list []ingest.EventReader) {
	s.readers.mu.Lock()
	defer s.readers.mu.Unlock()
	for _, readers := range s.readers.all {
		for _, r := range readers {
			list = append(list, r.EventReader)
		}
	}
	return list
}

// MeetEventReaders ends the readers here that those of another node outrank, and returns those here
// that outrank one of the others. It does not block.
func (s *Server) MeetEventReaders(others []ingest.EventReader) (stronger []ingest.EventReader) {
	return s.readers.meet(others)
}
