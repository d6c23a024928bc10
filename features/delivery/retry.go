package delivery

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// Retry implements sinkapi.Sinks. The request is stored with the sink, so it reaches the workers on
// all nodes and outlasts them. It replaces a retry that is still running, which may have passed
// some rows before the destination was repaired.
func (m *Manager) Retry(ctx context.Context, name string, by device.Audit) error {
	var refusal error
	err := m.update(ctx, name, "retry", by, func(s *definition.Stored) bool {
		switch {
		case s.Kind == definition.KindAction:
			refusal = invalidf("sink %s performs actions, which cannot be retried, because a late action could undo a newer one; write a new row to topic %s instead", name, s.Definition.Topic)
		case s.Kind == definition.KindMQTT:
			refusal = invalidf("sink %s publishes MQTT messages, which cannot be retried, because a late message could undo a newer one; write a new row to topic %s instead", name, s.Definition.Topic)
		case s.Paused:
			refusal = fmt.Errorf("%w: sink '%s' is paused; run %s first", rest.ErrConflict, name, shellword.Gemello("sink", "resume").Operands(name))
		default:
			refusal, s.Retry = nil, &definition.Retry{ID: strings.ToLower(rand.Text()), Started: m.o.Now().UTC()}
		}
		return refusal == nil
	})
	return cmp.Or(err, refusal)
}

// retryOf returns a sink's last retry with the progress of all nodes, or nil if there was none.
func (m *Manager) retryOf(s *definition.Stored, reports []nodeReport, partitions int) *definition.Retry {
	if s.Retry.Running() == "" {
		return s.Retry
	}
	retry := *s.Retry
	finished, assigned := 0, 0
	for i := range reports {
		if status := &reports[i].Status; status.Retry.ID == retry.ID {
			retry.Add(status.Retry.RetryCounts)
			finished, assigned = finished+status.Retry.Finished, assigned+status.Partitions
		}
	}
	if partitions > 0 && finished == partitions && assigned == partitions {
		retry.Finished = m.o.Now().UTC()
	}
	return &retry
}

// deadLetters returns the dead letters that the running nodes have written and no node has settled.
func deadLetters(sum *sinks.Status, reports []nodeReport) int64 {
	n := sum.DeadLetters
	for i := range reports {
		n -= sum.Settled[reports[i].Process]
	}
	return max(0, n)
}

// storeRetries stores the results of the retries that have just finished, which ends the requests.
func (m *Manager) storeRetries(ctx context.Context, list []sinkapi.Status) {
	stored, _ := m.o.Node.StoredSinks()
	for i := range list {
		name, result := list[i].Name, list[i].Retry
		if result == nil || result.Finished.IsZero() || stored[name] == nil || stored[name].Retry.Running() != result.ID {
			continue
		}
		err := m.update(ctx, name, "", device.Audit{}, func(s *definition.Stored) bool {
			running := s.Retry.Running() == result.ID
			s.Retry = result
			return running
		})
		if err != nil {
			m.o.Logger.Warn("cannot record that a sink's retry has finished; the node will try again", "sink", name, "err", err)
		}
	}
}

// rejectionWarning returns the cause and the remedy of a run of rejections, or "" if there is no run.
func rejectionWarning(s *sinkapi.Status, r *sinks.Rejections) string {
	if !r.IsRun() {
		return ""
	}
	typical := r.Typical()
	remedy := fmt.Sprintf("%s, and then run %s", cmp.Or(typical.Remedy, "repair the destination or the sink's options"), shellword.Gemello("sink", "retry").Operands(s.Name))
	switch s.Kind {
	case definition.KindAction:
		remedy = "check the devices and the query that writes topic " + s.Topic
	case definition.KindMQTT:
		remedy = "check the sink's options and the query that writes topic " + s.Topic
	}
	return fmt.Sprintf("the last %d or more rows have all become dead letters: %s; %s", sinks.RunLength, typical.Cause, remedy)
}
