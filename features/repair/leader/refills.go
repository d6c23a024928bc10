package leader

import (
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows/reasons"
)

// refillsOf returns what the finished requests of some writers have put into their topics. It requires the lock.
func (t *term) refillsOf(writers map[string]string) map[string][]recompute.Refill {
	all := map[string][]recompute.Refill{}
	for topic, name := range writers {
		all[topic] = nil // the topic can be refilled
		if t.workers[name] == nil {
			continue
		}

		for _, r := range t.workers[name].ledger.Requests {
			if r.State == pipelineapi.RepairDone && !r.DryRun {
				all[topic] = append(all[topic], refillOf(r))
			}
		}
	}
	return all
}

func refillOf(r *schedule.Request) recompute.Refill {
	refill := recompute.Refill{Began: r.Created, Ends: r.Covered()}
	for _, k := range r.Kept {
		if k.Reason.Code == reasons.LostToDeletion { // no repair brings these rows back, so readers must not wait for one
			refill.Partial = refill.Partial.With(k.Ends)
		} else {
			refill.Kept = refill.Kept.With(k.Ends)
		}
	}
	return refill
}
