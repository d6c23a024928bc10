package router

import (
	"fmt"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// batchOverhead is what the log adds to a record that is alone in its batch.
	batchOverhead = 72
	// samplesPerLog is how often the writer is sampled while the log grows by its full size.
	samplesPerLog = 256
)

// growth measures the records that this node has applied. It samples their writers, because a sum for each
// writer would cost every message a lookup in a map.
type growth struct {
	bytes, sampled int64
	samples        int
	writers        [samplesPerLog]bus.Principal // a ring; zero for the broker's own records
}

// SetLogBytes tells the Router at which size retention deletes records from the log.
func (r *Router) SetLogBytes(bytes int64) { r.logBytes.Store(max(bytes, samplesPerLog)) }

// count measures a record that is about to be applied. mu must be held.
func (r *Router) count(record *eventlog.Record, decoded state.Record) {
	g, size := &r.growth, int64(batchOverhead+len(record.Key)+len(record.Value))
	r.state.Grow(size)
	g.bytes += size
	for step := r.logBytes.Load() / samplesPerLog; g.bytes-g.sampled >= step; g.sampled += step {
		var who bus.Principal
		switch record := decoded.(type) {
		case *state.Message:
			who = record.From
		case interface{ Who() bus.Principal }:
			who = record.Who()
		}
		g.writers[g.samples%samplesPerLog] = who
		if g.samples++; g.samples%(samplesPerLog/16) == 0 && r.o.Grown != nil {
			r.o.Grown()
		}
	}
}

// Applied returns how many bytes of the log this Router has applied, and the size of a full log.
func (r *Router) Applied() (bytes, logBytes int64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.growth.bytes, r.logBytes.Load()
}

// Filler returns a sentence that names who fills the log. It is empty unless the log has much traffic, and
// one writer has a tenth of that traffic.
func (r *Router) Filler() string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	n := min(r.growth.samples, samplesPerLog)
	if n < samplesPerLog/4 {
		return r.state.Copies().Filler
	}
	var most bus.Principal
	counts := map[bus.Principal]int{}
	for _, who := range r.growth.writers[:n] {
		if who.Name == "" {
			continue
		}
		if counts[who]++; counts[who] > counts[most] {
			most = who
		}
	}
	if 10*counts[most] < n {
		return ""
	}
	return fmt.Sprintf("%s has written about %d%% of the broker's log", most, 100*counts[most]/n)
}
