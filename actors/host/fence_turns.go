package host

import (
	"context"
	"sync"
	"time"
)

const (
	// maxFences is how many cores of a node begin to fence at a time. Each fence opens connections and
	// makes a broker write, and a node with 256 partitions starts about a thousand cores.
	maxFences = 64
	// fenceTurn is how long a fence keeps its turn. A broker that does not answer must not hold up the
	// cores whose transactions other brokers coordinate.
	fenceTurn = 500 * time.Millisecond
)

// fenceTurns has a token for each fence that has a turn.
type fenceTurns chan struct{}

// take waits for a turn. The caller calls end when its fence has succeeded or failed.
func (f fenceTurns) take(ctx context.Context) (end func(), err error) {
	select {
	case f <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	release := sync.OnceFunc(func() { <-f })
	timer := time.AfterFunc(fenceTurn, release)
	return func() {
		timer.Stop()
		release()
	}, nil
}
