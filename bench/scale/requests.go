package scale

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
)

const (
	requestEvery = 20 * time.Millisecond
	maxRequests  = 256 // that wait for their responses
)

// caller is a back end that updates the twins of random devices, and calls their direct methods.
type caller struct {
	fleet            *fleet
	updates, methods timings

	mu    sync.Mutex  // guards the following
	acked map[int]int // the last acknowledged revision, by device
	// unsure has the devices with an update that is under way or has failed. They get no further
	// update, because the earlier update could overwrite it.
	unsure map[int]bool
}

// run sends requests to the nodes at an even pace until pace ends, and then waits for the responses.
func (c *caller) run(ctx, pace context.Context, nodes []*node) {
	var listeners []int
	for device := range c.fleet.o.Devices {
		if c.fleet.takesMethods(device) && c.fleet.connectionOf(device).has(device, methodLink) {
			listeners = append(listeners, device)
		}
	}
	var g errgroup.Group
	g.SetLimit(maxRequests)
	for i, due := 0, time.Now(); pace.Err() == nil && pause.For(pace, time.Until(due)); i, due = i+1, due.Add(requestEvery/2) {
		g.Go(func() error {
			if n := nodes[i/2%len(nodes)]; i%2 == 0 {
				c.update(ctx, n, rand.IntN(c.fleet.o.Devices), due)
			} else if len(listeners) > 0 {
				c.invoke(ctx, n, listeners[rand.IntN(len(listeners))], due)
			}
			return nil
		})
	}
	_ = g.Wait() // failures are in the tally
}

func (c *caller) update(ctx context.Context, n *node, device int, due time.Time) {
	c.mu.Lock()
	revision, unsure := c.acked[device]+1, c.unsure[device]
	c.unsure[device] = true
	c.mu.Unlock()
	if unsure {
		return
	}
	_, err := n.call(ctx, http.MethodPatch, "/twins/"+deviceID(device), nil, fmt.Appendf(nil, `{"properties":{"desired":{"revision":%d}}}`, revision), nil)
	c.updates.add(time.Since(due), err == nil)
	if err != nil {
		c.fleet.tally.problem("twin updates failed", err.Error())
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.acked[device] = revision
	delete(c.unsure, device)
}

func (c *caller) invoke(ctx context.Context, n *node, device int, due time.Time) {
	if !c.fleet.connectionOf(device).has(device, methodLink) {
		return
	}
	var answer struct{ Status, Payload int }
	_, err := n.call(ctx, http.MethodPost, "/twins/"+deviceID(device)+"/methods", nil, fmt.Appendf(nil, `{"methodName":"echo","payload":%d,"responseTimeoutInSeconds":10}`, device), &answer)
	if err == nil && (answer.Status != http.StatusOK || answer.Payload != device) {
		err = fmt.Errorf("the response %+v is not what device %s has sent", answer, deviceID(device))
	}
	c.methods.add(time.Since(due), err == nil)
	if err != nil {
		c.fleet.tally.problem("direct methods failed", err.Error())
	}
}
