package children

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
)

// Status is a snapshot of the gateway's children.
type Status struct {
	Children   int       // devices in the gateway's scope, without the gateway itself
	Connected  int       // devices and modules, without the built-in modules
	Unsent     int       // devices and modules whose reported properties have yet to reach the hub
	ScopeRead  time.Time // when the scope was last read; zero if it has not been read since the start
	ScopeError string    // why the last attempt failed; empty if it succeeded
}

// Status returns the current status.
func (h *Hub) Status(ctx context.Context) (Status, error) {
	var s Status
	h.mu.Lock()
	if s.ScopeRead = h.scopeRead; h.scopeErr != nil {
		s.ScopeError = h.scopeErr.Error()
	}
	h.mu.Unlock()
	clients, _ := h.Clients()
	for _, c := range clients {
		if c.Connected {
			s.Connected++
		}
	}
	devices, err := h.o.Node.Statistics(ctx)
	if err != nil {
		return s, err
	}
	unsent, err := h.o.Node.WithUnsent(ctx)
	s.Children, s.Unsent = int(max(devices.Total-1, 0)), len(unsent)
	return s, err
}

// Client is a device or module that has connected over MQTT or AMQP since the gateway started.
type Client struct {
	Ref              device.Ref
	Connected        bool
	LastConnected    time.Time
	LastDisconnected time.Time // zero if the client has not disconnected yet
}

// Clients returns the clients in the order of their IDs, and a channel that is closed at the next
// change of the list.
func (h *Hub) Clients() ([]Client, <-chan struct{}) {
	c := &h.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	list := make([]Client, 0, len(c.all))
	for _, e := range c.all {
		list = append(list, e.Client)
	}
	slices.SortFunc(list, func(a, b Client) int { return strings.Compare(a.Ref.Key(), b.Ref.Key()) })
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return list, c.changed
}

// clientList has at most one entry for each identity in the scope.
type clientList struct {
	mu      sync.Mutex // guards the following
	all     map[device.Ref]clientEntry
	changed chan struct{} // nil if nobody has asked since the last change
}

type clientEntry struct {
	Client
	session string // the newest
}

func (c *clientList) connected(ref device.Ref, session string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[device.Ref]clientEntry{}
	}
	c.all[ref] = clientEntry{Client{ref, true, now, c.all[ref].LastDisconnected}, session}
	c.notifyLocked()
}

func (c *clientList) disconnected(ref device.Ref, session string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.all[ref]; e.session == session {
		e.Connected, e.LastDisconnected = false, now
		c.all[ref] = e
		c.notifyLocked()
	}
}

// forget removes a module, or a device with its modules.
func (c *clientList) forget(gone device.Ref) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ref := range c.all {
		if ref == gone || gone.Module == "" && ref.Device == gone.Device {
			delete(c.all, ref)
			c.notifyLocked()
		}
	}
}

func (c *clientList) notifyLocked() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}
