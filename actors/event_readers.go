package actors

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gemello/gemello/cluster/peers"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
)

// EventReaders are the readers of events that are connected to this process. The methods don't block.
type EventReaders interface {
	EventReaders() []ingest.EventReader
	// MeetEventReaders ends the readers here that others outrank, and returns those here that
	// outrank one of the others.
	MeetEventReaders(others []ingest.EventReader) (stronger []ingest.EventReader)
}

// readersWithin is how long the other processes may take to say who reads there. One that takes
// longer is shown the readers again when it can be reached.
const readersWithin = 2 * time.Second

// sharedReaders are those that other processes are told about.
type sharedReaders struct {
	mu   sync.Mutex   // guards here
	here EventReaders // nil: nobody can read here yet
}

func (s *sharedReaders) get() EventReaders {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.here
}

func (s *sharedReaders) meet(m *eventReaders) *eventReaders {
	here := s.get()
	if here == nil {
		return &eventReaders{}
	}
	return &eventReaders{here.MeetEventReaders(m.Readers)}
}

// ShareReaders has readers of events here and in other processes know of each other.
func (n *Node) ShareReaders(here EventReaders) {
	n.readers.mu.Lock()
	defer n.readers.mu.Unlock()
	n.readers.here = here
}

// ShowReaders tells all other processes of readers here, and returns those there that outrank one
// of them.
func (n *Node) ShowReaders(ctx context.Context, readers []ingest.EventReader) (stronger []ingest.EventReader) {
	if n.peers == nil {
		return nil
	}
	var all sync.WaitGroup
	var mu sync.Mutex // guards stronger
	for _, m := range n.peers.View().Members {
		if m.Process == n.life {
			continue
		}
		all.Go(func() {
			there := n.showReaders(ctx, m.Process, readers)
			mu.Lock()
			defer mu.Unlock()
			stronger = append(stronger, there...)
		})
	}
	all.Wait()
	return stronger
}

// showAllReaders tells a process that can be reached again of all readers here.
func (n *Node) showAllReaders(process string) {
	here := n.readers.get()
	if here == nil {
		return
	}
	if readers := here.EventReaders(); len(readers) > 0 {
		here.MeetEventReaders(n.showReaders(n.ctx, process, readers))
	}
}

func (n *Node) showReaders(ctx context.Context, process string, readers []ingest.EventReader) (stronger []ingest.EventReader) {
	ctx, cancel := context.WithTimeout(ctx, readersWithin)
	defer cancel()
	for {
		answer, err := n.askProcess(ctx, process, 0, 0, &eventReaders{readers})
		if errors.Is(err, peers.ErrBusy) && pause.For(ctx, replyRetry) {
			continue
		}
		if err != nil {
			n.logger.Debug("cannot notify another node of this node's event readers", "process", process, "err", err)
		}
		if a, ok := answer.(*eventReaders); ok {
			return a.Readers
		}
		return nil
	}
}
