package budget

import (
	"context"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/pause"
)

const (
	// rest is the shortest sleep that Go's scheduler provides on an otherwise idle processor.
	rest = time.Millisecond
	// maxRests lets a query advance on a node that is always busy.
	maxRests = 20
	// pollEvery is how often one worker rests although no other work is known to wait.
	pollEvery = 5 * time.Millisecond
)

// gate gives the workers of all queries the lowest priority, which Go's scheduler does not offer.
//
// Between two batches, a worker asks the scheduler whether any goroutine is waiting for a processor,
// and sleeps for as long as that is so. On an idle node nothing waits, so one query uses all cores. On
// a busy node, the queries get only the time that is left, however many of them run. A fixed number
// of workers could not do both.
//
// A goroutine that waits for the network is not counted until a processor has nothing to do and polls
// the network. Otherwise the runtime polls only every 10 ms, and a device's message would pay that
// delay at each hop to the log and back. So one of the workers also rests at short intervals.
type gate struct {
	waiting  func() bool // reports whether a goroutine is waiting for a processor
	sleep    func(context.Context, time.Duration) bool
	elapsed  func() time.Duration
	nextPoll atomic.Int64 // a result of elapsed
	yielded  prometheus.Counter
}

func newGate() *gate {
	start := time.Now()
	return &gate{
		waiting: goroutinesWait, sleep: pause.For, elapsed: func() time.Duration { return time.Since(start) },
		yielded: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "gemello_sql_yielded_seconds_total",
			Help: "Time for which the workers of SQL queries and history reads have paused to leave the CPU to other work.",
		}),
	}
}

// pass returns when the caller may work on its next batch, or with the error of ctx.
func (g *gate) pass(ctx context.Context) error {
	began, rests := g.elapsed(), 0
	// After a long pause, the first worker need not rest, because nobody has kept the processors busy.
	due := g.nextPoll.Load()
	poll := int64(began) >= due && g.nextPoll.CompareAndSwap(due, int64(began+pollEvery)) && began-time.Duration(due) < maxRests*rest
	for (poll && rests == 0 || rests < maxRests && g.waiting()) && g.sleep(ctx, rest) {
		rests++
	}
	if rests > 0 {
		g.yielded.Add((g.elapsed() - began).Seconds())
	}
	return ctx.Err()
}

func goroutinesWait() bool {
	s := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(s)
	return s[0].Value.Uint64() > 0
}
