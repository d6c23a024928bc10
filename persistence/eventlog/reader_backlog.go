package eventlog

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// backlogSource reads from a log in another process without a Record in memory for each record.
//
// The consumer of the Kafka client decodes a whole fetch at once, into objects that are larger than
// the usual record, and that have left the processor's cache by the time they are used. This source
// sends the fetch requests itself, verifies the checksums, and leaves the decoding to Batch.Take.
//
// It handles only the ordinary case:
//
//  1. It looks up the leader of a newly assigned partition, the leader's epoch and the topic's ID.
//  2. It keeps one fetch in flight at each leader. The fetch names the epoch and the ID, so the broker
//     rejects the fetch once the leader has changed or the topic was deleted.
//  3. After any error or unexpected response, the consumer reads the partition until its next
//     assignment. The consumer retries, follows leaders, decodes old message formats and reports
//     errors. It gets the epoch of the last batch, so it also detects a truncated log.
//
// A fetch starts only in poll, after the caller has seen the previous batch and could pause its
// partition. A full queue therefore wastes no fetch.
type backlogSource struct {
	consumer     *clientSource
	cl           *kgo.Client // not the consumer's, whose fetches would hold up the connection
	log          *Log
	options      ReaderOptions
	decompressor kgo.Decompressor

	// The following belong to the goroutine that polls.
	parts []*backlogPartition // those that the consumer does not read
	busy  map[int32]bool      // leaders with a request in flight; noLeader stands for a lookup

	requests sync.WaitGroup
	mu       sync.Mutex // guards the following; never held during I/O
	answers  []backlogAnswer
	wake     context.CancelFunc // ends the wait of the latest poll
	closed   bool
}

type backlogPartition struct {
	topicPartition
	progress
	origin
	leader      int32
	leaderEpoch int32
	paused      bool
	removed     bool // from parts
}

const noLeader = -1

// backlogAnswer is the outcome of a request. The request works on copies of its partitions, and
// updates those.
type backlogAnswer struct {
	leader int32
	parts  []askedPartition
}

type askedPartition struct {
	backlogPartition
	original *backlogPartition
	batch    Batch // not packed if the request brought no records
	failed   bool
}

func newBacklogSource(l *Log, o ReaderOptions, consumer *clientSource) (*backlogSource, error) {
	cl, err := newClient(l)
	if err != nil {
		consumer.close()
		return nil, fmt.Errorf("cannot create the Kafka consumer: %w", err)
	}
	return &backlogSource{
		consumer: consumer, cl: cl, log: l, options: o,
		decompressor: cl.OptValue(kgo.WithDecompressor).(kgo.Decompressor), // with the consumer's size limit
		busy:         make(map[int32]bool), wake: func() {},
	}, nil
}

func (s *backlogSource) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.cl.Close() // ends the requests
	s.requests.Wait()
	s.consumer.close()
}

func (s *backlogSource) apply(c assignmentChange) {
	if _, consumed := s.consumer.position[c.tp]; consumed {
		if c.kind != changeAssign {
			s.consumer.apply(c)
			return
		}
		s.consumer.apply(assignmentChange{kind: changeUnassign, tp: c.tp})
	}
	if at := slices.IndexFunc(s.parts, func(p *backlogPartition) bool { return p.topicPartition == c.tp }); at >= 0 {
		if c.kind == changePause || c.kind == changeResume {
			s.parts[at].paused = c.kind == changePause
			return
		}
		s.remove(s.parts[at])
	}
	switch {
	case c.kind != changeAssign:
	case c.offset < 0: // names an end of the partition
		s.consumer.apply(c)
	default:
		s.parts = append(s.parts, &backlogPartition{
			topicPartition: c.tp, progress: progress{c.offset, c.id}, origin: origin{epoch: noEpoch}, leader: noLeader,
		})
	}
}

func (s *backlogSource) remove(p *backlogPartition) {
	p.removed = true
	s.parts = slices.DeleteFunc(s.parts, func(other *backlogPartition) bool { return other == p })
}

func (s *backlogSource) poll(ctx context.Context) ([]Batch, error) {
	s.startRequests()
	wait, wake := context.WithCancel(ctx)
	defer wake()
	s.mu.Lock()
	s.wake = wake
	if len(s.answers) > 0 {
		wait = nil // the consumer then returns what it has, which it would not do for a canceled context
	}
	s.mu.Unlock()
	batches, err := s.consumer.poll(wait)

	s.mu.Lock()
	answers := s.answers
	s.answers = nil
	s.mu.Unlock()
	for _, a := range answers {
		delete(s.busy, a.leader)
		for i := range a.parts {
			batches = s.accept(batches, &a.parts[i])
		}
	}
	return batches, err
}

// startRequests sends a request to each leader that has partitions to read and no request in flight.
func (s *backlogSource) startRequests() {
	byLeader := make(map[int32][]askedPartition)
	for _, p := range s.parts {
		if !p.paused && !s.busy[p.leader] {
			byLeader[p.leader] = append(byLeader[p.leader], askedPartition{backlogPartition: *p, original: p})
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	for leader, parts := range byLeader {
		// A broker fills its response in the order of the request, so the partitions take turns.
		first := parts[0].original
		at := slices.Index(s.parts, first)
		s.parts = append(slices.Delete(s.parts, at, at+1), first)

		s.busy[leader] = true
		s.requests.Go(func() {
			if leader == noLeader {
				s.lookUp(parts)
			} else {
				s.fetch(leader, parts)
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			s.answers = append(s.answers, backlogAnswer{leader, parts})
			s.wake()
		})
	}
}

// accept applies what a request has found out about a partition, and appends the batch that it
// brought, if any.
func (s *backlogSource) accept(batches []Batch, asked *askedPartition) []Batch {
	switch p := asked.original; {
	case p.removed, p.paused:
	case asked.failed:
		s.remove(p)
		s.consumer.assign(p.topicPartition, p.progress, p.origin)
	default:
		*p = asked.backlogPartition
		if asked.batch.packed != nil {
			batches = append(batches, asked.batch)
		}
	}
	return batches
}
