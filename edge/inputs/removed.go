package inputs

import (
	"context"
	"slices"

	"github.com/gemello/gemello/edge/forward"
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
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deployed = nil
}

func (q *queue) removedLocked() bool {
	d := q.s.deployed
	return d != nil && !slices.Contains(d.modules, q.module) && !slices.Contains(d.routed, q.topic)
}

// DeleteUnused deletes the input topics that are empty, that are not among the routed topics, and that
// no pipeline reads. It must be called before Run and before the routes change.
//
// A running gateway keeps such topics. The counts of their dropped messages stay visible that way, and
// the devices core cannot go on writing to a topic that was deleted and created again.
func (s *Service) DeleteUnused(ctx context.Context, routed []string) error {
	names, err := s.o.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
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
