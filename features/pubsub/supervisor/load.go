package supervisor

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/persistence/eventlog"
)

var errNeedsLeader = errors.New("it waits for the leading node to prepare the broker's topics")

// loaded is a saved state, and the log that it should go on with.
type loaded struct {
	state  *state.State
	mark   mark
	topic  eventlog.TopicInfo
	bounds eventlog.Range
}

func (l *loaded) logID() string { return hex.EncodeToString(l.topic.ID[:]) }

// misfit returns why the log cannot continue the state, and where to go on instead. The reason is empty if
// the log has the state's position.
func (l *loaded) misfit() (reason string, next int64) {
	switch position := l.state.Position(); {
	case l.mark.Epoch == "":
		// Older records of the log would say that a state was saved, which is gone.
		return "nothing is saved", l.bounds.High
	case l.mark.Log != l.logID():
		return "the hub was restored, or the topic was deleted", l.bounds.Start
	case position < l.bounds.Start:
		return "retention has removed records whose effect was not saved", l.bounds.Start
	case position > l.bounds.High:
		return "the topic has lost its newest records", l.bounds.High
	}
	return "", 0
}

// load creates the topics that are missing, and returns a saved state that fits the log.
func (s *Supervisor) load(ctx context.Context) (*loaded, error) {
	if err := s.ensureTopics(ctx); err != nil {
		return nil, err
	}
	for {
		l, err := s.read(ctx)
		if err != nil {
			return nil, err
		}
		if reason, _ := l.misfit(); reason == "" {
			s.saved.Store(l.mark.Position)
			return l, nil
		}
		s.saved.Store(0)
		// If each node chose a position for itself, the nodes would disagree about their state from then on.
		if !s.o.Leads() {
			return nil, errNeedsLeader
		}
		if err := s.rebase(ctx); err != nil {
			return nil, fmt.Errorf("cannot prepare topic %s: %w", s.store.topic.Name, err)
		}
	}
}

func (s *Supervisor) ensureTopics(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	if err := s.o.Claim(ctx); err != nil {
		return err
	}
	log, saved := s.o.LogTopic.Name, s.store.topic.Name
	switch err := s.log.EnsureTopics(ctx, s.o.LogTopic, s.store.topic); {
	case eventlog.Refused(err):
		return fmt.Errorf("cannot create its topics: %w; give the node's Kafka user the rights on %s and %s", err, log, saved)
	case err != nil:
		return fmt.Errorf("cannot create its topics: %w", err)
	}
	// An operator may have created the topics. A log that does not show their settings is trusted.
	configs, _ := s.log.DescribeConfigs(ctx, log, saved)
	if _, known := configs[saved][eventlog.ConfigPolicy]; known && configs[saved].Deletes() {
		return fmt.Errorf("retention would delete the retained messages in topic %s; set its cleanup.policy to compact", saved)
	}
	if configs[log].HasPolicy("compact") {
		return fmt.Errorf("compaction would delete the queued messages in topic %s; set its cleanup.policy to delete", log)
	}
	return nil
}

func (s *Supervisor) read(ctx context.Context) (l *loaded, err error) {
	l = &loaded{}
	if l.state, l.mark, err = s.store.read(ctx); err != nil {
		return nil, err
	}
	// The log is examined second, so that its end is not older than the state.
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	if l.topic, err = s.log.Topic(ctx, s.o.LogTopic.Name); err == nil {
		l.bounds, err = s.log.PartitionOffsets(ctx, l.topic.Name, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot look up topic %s: %w", s.o.LogTopic.Name, err)
	}
	return l, nil
}

// rebase moves the saved state to a position that the log has, unless an earlier leader has done so.
func (s *Supervisor) rebase(ctx context.Context) error {
	term, err := s.store.fence(ctx)
	if err != nil {
		return err
	}
	defer term.Close()
	l, err := s.read(ctx)
	if err != nil {
		return err
	}
	reason, next := l.misfit()
	if reason == "" {
		return nil
	}
	var queued int64
	for session := range l.state.Sessions() {
		queued += session.Queued()
		if session.Queued() > 0 && l.mark.Log == l.logID() && l.state.Position() < next {
			s.noteLoss(session.Key) // retention has overtaken the saved state
		}
	}
	l.state.Rebase(next)
	if err := s.store.commit(ctx, term, l.state.Changes(), mark{Log: l.logID(), Epoch: rand.Text(), Position: next}); err != nil {
		return err
	}
	s.limitCompactionDelay(ctx)
	if l.mark.Epoch != "" || next > 0 {
		s.metrics.resets.Inc()
		s.o.Router.Metrics.CountLost(queued)
		s.logger.Warn("the mqtt broker cannot go on where it stopped, so queued messages are lost; it keeps the saved retained messages and subscriptions",
			"topic", l.topic.Name, "reason", reason, "saved_offset", l.mark.Position, "next_offset", next, "lost_at_most", queued)
	}
	return nil
}

// limitCompactionDelay keeps the saved state quick to load from Kafka, which otherwise compacts nothing
// before it has written a gigabyte.
func (s *Supervisor) limitCompactionDelay(ctx context.Context) {
	if !s.log.Remote() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	for name, value := range eventlog.CompactionDeadline(eventlog.StateCompactionLag) {
		if err := s.log.AlterConfig(ctx, s.store.topic.Name, name, value); err != nil {
			s.logger.Info("cannot make the log compact the mqtt broker's state sooner", "topic", s.store.topic.Name, "setting", name, "value", value, "err", err)
		}
	}
}
