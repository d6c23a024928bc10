package monitor

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// answerWithin is how long a devices core may take to answer before it counts as not answering.
	answerWithin = 2 * time.Second
	// probePatience is how long the health check of a cluster's node waits for those answers.
	probePatience = 100 * time.Millisecond
)

// CoreProbe finds out which devices cores answer requests. The zero value is ready for use.
//
// With many partitions on a busy log, some core is nearly always waiting for a commit. If /readyz
// waited for all cores, load balancers would time out and drop every node of a working cluster. In a
// cluster, no core affects readiness, so a slow probe ends in the background, and the health check
// uses the previous answers.
type CoreProbe struct {
	running  singleflight.Group
	previous atomic.Pointer[[]bool]
}

// Answers returns the result of ask, by partition.
func (p *CoreProbe) Answers(ask func(context.Context) []bool, inCluster bool) []bool {
	probe := func() []bool {
		ctx, cancel := context.WithTimeout(context.Background(), answerWithin)
		defer cancel()
		answers := ask(ctx)
		p.previous.Store(&answers)
		return answers
	}
	if !inCluster || p.previous.Load() == nil {
		return probe()
	}
	select {
	case <-p.running.DoChan("", func() (any, error) { return probe(), nil }):
	case <-time.After(probePatience):
	}
	return *p.previous.Load()
}
