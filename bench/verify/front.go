package verify

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// front stands before the nodes as a load balancer does: it asks each whether it is ready,
// and sends devices and services to any of those that are.
type front struct {
	client http.Client

	mu    sync.Mutex // guards the following
	doors []*door
}

// door is one node as its clients see it. All but ready stays as it is.
type door struct {
	node  *node // a copy, since the original changes when it is started again
	at    *endpoint
	ready bool
}

const (
	probeEvery  = 200 * time.Millisecond
	probeWithin = 500 * time.Millisecond
)

func newFront() *front { return &front{client: http.Client{Timeout: probeWithin}} }

// open adds a node that has started, in place of an earlier process of it.
func (f *front) open(n *node, at *endpoint) {
	d := &door{node: n.client(), at: at, ready: true}
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, old := range f.doors {
		if old.node.name == n.name {
			f.doors[i] = d
			return
		}
	}
	f.doors = append(f.doors, d)
}

// remove forgets a node that does not come back.
func (f *front) remove(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	kept := make([]*door, 0, len(f.doors))
	for _, d := range f.doors {
		if d.node.name != name {
			kept = append(kept, d)
		}
	}
	f.doors = kept
}

// watch asks all nodes until ctx ends.
func (f *front) watch(ctx context.Context) {
	for pause.For(ctx, probeEvery) {
		f.mu.Lock()
		doors := append([]*door(nil), f.doors...)
		f.mu.Unlock()
		var all sync.WaitGroup
		for _, d := range doors {
			all.Go(func() {
				ready := f.ask(ctx, d)
				f.mu.Lock()
				defer f.mu.Unlock()
				d.ready = ready
			})
		}
		all.Wait()
	}
}

func (f *front) ask(ctx context.Context, d *door) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, d.node.admin.URL()+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := f.client.Do(req)
	if err != nil {
		return false
	}
	resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// ready returns the nodes that are ready.
func (f *front) ready() (ready []*door) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range f.doors {
		if d.ready {
			ready = append(ready, d)
		}
	}
	return ready
}

// pick returns a node that is ready, or any when none is; nil: there are none.
func (f *front) pick() *door {
	ready := f.ready()
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(ready) == 0 {
		ready = f.doors
	}
	if len(ready) == 0 {
		return nil
	}
	return ready[rand.IntN(len(ready))]
}

// allReady reports whether all nodes are.
func (f *front) allReady() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range f.doors {
		if !d.ready {
			return false
		}
	}
	return len(f.doors) > 0
}

// device returns where a device is sent.
func (f *front) device() *endpoint {
	if d := f.pick(); d != nil {
		return d.at
	}
	return nil
}
