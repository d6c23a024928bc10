package leader

import (
	"strings"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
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
			if r.DryRun || r.State != pipelineapi.RepairDone {
				continue
			}
			refill := recompute.Refill{Began: r.Created, Ends: windows.Between(windows.TickOf(r.From)-r.Slack+1, r.Done)}
			if !r.To.Before(r.Created) { // the running pipeline writes the later windows
				refill.Ends.Until = windows.MaxTick
			}
			for _, k := range r.Kept {
				list := &refill.Kept
				if strings.HasPrefix(k.Reason, string(history.LostToDeletion)) {
					list = &refill.Partial
				}
				*list = append(*list, windows.Between(windows.TickOf(k.From), windows.TickOf(k.To)))
			}
			all[topic] = append(all[topic], refill)
		}
	}
	return all
}
