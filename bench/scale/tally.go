package scale

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/ingest/amqp/codec"
)

// tally counts what the devices and callers experience. The zero value is ready for use.
type tally struct {
	connected atomic.Int64
	skipped   atomic.Int64 // messages that were not sent because the hub was too far behind
	messages  timings

	mu       sync.Mutex // guards problems
	problems map[string]problem
}

type problem struct {
	count   int
	example string
}

func (t *tally) settle(state codec.State, took time.Duration) {
	accepted := state.Outcome == codec.Accepted
	t.messages.add(took, accepted)
	if !accepted {
		t.problem("messages were rejected", reason(state.Error))
	}
}

// problem counts a failure. what is a constant text that can follow a number.
func (t *tally) problem(what, why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.problems == nil {
		t.problems = map[string]problem{}
	}
	t.problems[what] = problem{t.problems[what].count + 1, why}
}

// printProblems prints the failures since its last call.
func (t *tally) printProblems(out io.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, what := range slices.Sorted(maps.Keys(t.problems)) {
		fmt.Fprintf(out, "# %d %s; the last reason: %s\n", t.problems[what].count, what, t.problems[what].example)
	}
	clear(t.problems)
}

// timings collects the outcomes of one kind of operation.
type timings struct {
	mu  sync.Mutex
	all outcomes
}

type outcomes struct {
	succeeded, failed int64
	took              bench.Latencies // includes failures, so that timeouts cannot improve the figures
}

func (t *timings) add(took time.Duration, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all.took.Add(took)
	if ok {
		t.all.succeeded++
	} else {
		t.all.failed++
	}
}

// take returns the outcomes since its last call.
func (t *timings) take() *outcomes {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := t.all
	t.all = outcomes{}
	return &all
}

func (o *outcomes) metrics() []any {
	return []any{o.took.Quantile(0.5).Seconds() * 1000, "p50-ms", o.took.Quantile(0.99).Seconds() * 1000, "p99-ms", o.took.Quantile(1).Seconds() * 1000, "max-ms", o.failed, "failed"}
}
