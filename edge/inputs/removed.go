package inputs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/edge/forward"
)

const (
	// maxInputs bounds the inputs, each of which has a topic and a goroutine.
	maxInputs = 1024
	// reclaimTimeout keeps a log that cannot write from holding up the next deployment.
	reclaimTimeout = 30 * time.Second
)

// deployed is what a deployment uses.
type deployed struct{ modules, routed []string }

// KeepOnly drops the messages of every input that neither belongs to one of the modules nor is one of
// the routed topics. It does not wait. Messages that were still on their way to such an input are
// dropped too, until KeepAll is called.
func (s *Service) KeepOnly(modules, routed []string) {
	s.mu.Lock()
	s.deployed = &deployed{modules, routed}
	s.mu.Unlock()
	s.Refresh()
}

// KeepAll ends the effect of KeepOnly. Call it before the routes change, because the new routes may
// lead to any input.
func (s *Service) KeepAll() {
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deployed = nil
}

func (q *queue) removedLocked() bool {
	d := q.s.deployed
	return d != nil && !slices.Contains(d.modules, q.module) && !slices.Contains(d.routed, q.topic)
}

// idleLocked reports whether the input has no waiting message, and no route in the applied deployment.
func (q *queue) idleLocked() bool {
	d := q.s.deployed
	return d != nil && q.waiting == 0 && !slices.Contains(d.routed, q.topic)
}

// reclaim deletes the idle inputs if there are too many. A few are kept, because their counts of dropped
// messages stay visible that way, and because the devices core has to restart before it can write to a
// topic that was deleted and created again. A topic that is not deleted after all gets a new queue from
// the next openQueues.
func (s *Service) reclaim(ctx context.Context) error {
	s.reclaiming.Lock()
	defer s.reclaiming.Unlock()
	var idle, kept []*queue
	for _, q := range s.queues {
		_, piped := s.progress(q.topic)
		s.mu.Lock()
		if !piped && q.idleLocked() {
			idle = append(idle, q)
		} else {
			kept = append(kept, q)
		}
		s.mu.Unlock()
	}
	if len(idle) <= s.maxIdle {
		return nil
	}
	var topics []string
	for _, q := range idle {
		q.stop()
		topics = append(topics, q.topic)
	}
	s.mu.Lock()
	s.queues = kept
	s.revision++
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, reclaimTimeout)
	defer cancel()
	return s.deleteUnused(ctx, topics, nil)
}

// CheckRoom returns an error if routes to the topics would create too many inputs. That can happen
// although idle inputs are deleted, if deployments keep failing or old inputs keep their messages.
func (s *Service) CheckRoom(routed []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	added := map[string]bool{}
	for _, topic := range routed {
		if _, _, ok := forward.ParseInputTopic(s.o.Hub, topic); ok {
			added[topic] = true
		}
	}
	for _, q := range s.queues {
		delete(added, q.topic)
	}
	if total := len(s.queues) + len(added); len(added) > 0 && total > maxInputs {
		return fmt.Errorf("the deployment would give the gateway %d module inputs (message queues), counting those left from earlier deployments, but at most %d are allowed; first apply a deployment that adds no input and removes the modules that do not read their inputs", total, maxInputs)
	}
	return nil
}

// DeleteUnused deletes the input topics that are empty, that are not among the routed topics, and that
// no pipeline reads. It must be called before Run and before the routes change.
func (s *Service) DeleteUnused(ctx context.Context, routed []string) error {
	names, err := s.o.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
	return s.deleteUnused(ctx, names, routed)
}

func (s *Service) deleteUnused(ctx context.Context, names, routed []string) error {
	var unused []string
	for _, name := range names {
		if _, _, ok := forward.ParseInputTopic(s.o.Hub, name); !ok || slices.Contains(routed, name) {
			continue
		}
		if _, piped := s.progress(name); piped {
			continue
		}
		empty, err := s.isEmpty(ctx, name)
		if err != nil {
			return err
		}
		if empty {
			unused = append(unused, name)
		}
	}
	return s.o.Log.DeleteTopics(ctx, unused...)
}

// isEmpty has to read the topic, because transaction markers have offsets too.
func (s *Service) isEmpty(ctx context.Context, topic string) (bool, error) {
	ranges, err := s.o.Log.Offsets(ctx, topic)
	if err != nil {
		return false, err
	}
	r := ranges[0]
	if r.Stable < r.High {
		return false, nil
	}
	cursor := s.o.Log.NewCursor(topic, 0, r.Start)
	defer cursor.Close()
	first, err := cursor.Peek(ctx, r.High)
	return first == nil && err == nil, err
}
