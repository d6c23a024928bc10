package node

import (
	"io"
	"sync"
	"time"

	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/pause"
)

// minStall is how long a health check waits for a partition. It is also less than half of the time after
// which a node distrusts a device group, so the watch notices if two slow answers add up to that time.
const minStall = 2 * time.Second

// stallWatch finds out whether a node has stalled, as happens on an overloaded machine. The watch repeats
// the health check, which asks every partition and does not depend on device groups.
type stallWatch struct {
	mu       sync.Mutex
	answered time.Time // the end of the last health check
	stalled  time.Time // the end of the last stall
}

// watchForStalls watches a node until the test ends.
func watchForStalls(n *wiretest.Node) *stallWatch {
	w := &stallWatch{answered: time.Now()}
	t, client, url := n.T, n.HTTP, n.Info.Admin+"/healthz"
	var watching sync.WaitGroup
	t.Cleanup(watching.Wait)
	watching.Go(func() {
		for pause.For(t.Context(), 100*time.Millisecond) {
			if response, err := client.Get(url); err == nil { // only the duration matters
				_, _ = io.Copy(io.Discard, response.Body) // lets the client reuse the connection
				response.Body.Close()
			}
			w.mu.Lock()
			if time.Since(w.answered) >= minStall {
				w.stalled = time.Now()
			}
			w.answered = time.Now()
			w.mu.Unlock()
		}
	})
	return w
}

// stalledSince reports whether a stall has ended after the given time, or still lasts.
func (w *stallWatch) stalledSince(since time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stalled.After(since) || time.Since(w.answered) >= minStall
}
