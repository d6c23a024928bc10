package mqtt

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/share"
)

// wills are the delayed wills of clients that have disconnected. A client that resumes its
// session within the delay cancels its will [MQTT-3.1.3-9]. They are only in memory, so
// Shutdown publishes them without waiting.
type wills struct {
	pool *share.Pool

	mu       sync.Mutex // guards the following; no link is called while it is held
	byClient map[string]delayedWill
}

// maxWillBytes bounds the memory of all wills. A will beyond it is published at once.
const maxWillBytes = 64 << 20

func newWillPool(pools *share.Registry) *share.Pool {
	return pools.New(share.Options{Name: "mqtt-wills", What: "delayed MQTT wills", Bytes: true, Size: maxWillBytes, Largest: preAuth})
}

// delayedWill is a will whose delay is not over.
type delayedWill struct {
	link    ingest.Link // of the connection that has ended
	message *ingest.Message
	due     time.Duration // server's clock
	lease   *share.Lease
}

func (t *delayedWill) size() int { return len(t.message.Body) + len(t.message.Bag) + 256 }

// add adds a will. It reports false if the device's share of maxWillBytes has no room for the will.
func (w *wills) add(deviceID, client string, t delayedWill) bool {
	var err error
	if t.lease, err = w.pool.Take(share.Device(deviceID), int64(t.size())); err != nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byClient == nil {
		w.byClient = make(map[string]delayedWill)
	}
	// One that is there belongs to a connection before, which this one went on from.
	if old, ok := w.byClient[client]; ok {
		old.lease.Release()
	}
	w.byClient[client] = t
	return true
}

// take removes the will of a client.
func (w *wills) take(client string) (t delayedWill, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if t, ok = w.byClient[client]; ok {
		delete(w.byClient, client)
		t.lease.Release()
	}
	return t, ok
}

// takeDue removes those whose delay is over.
func (w *wills) takeDue(now time.Duration) (due []delayedWill) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for client, t := range w.byClient {
		if now >= t.due {
			due = append(due, t)
			delete(w.byClient, client)
			t.lease.Release()
		}
	}
	slices.SortFunc(due, func(a, b delayedWill) int { return cmp.Compare(a.due, b.due) })
	return due
}

// publishWills publishes wills. It blocks while the hub does.
func publishWills(due []delayedWill) {
	for _, t := range due {
		t.link.Will(*t.message)
	}
}

// forever is later than the time of any will.
const forever = time.Duration(math.MaxInt64)

// closeLink closes the link of an ended connection and publishes the will, at once or after
// its delay.
func (c *conn) closeLink(reason ingest.Reason) {
	will, s := c.will, c.s
	if c.cleanDisconnect {
		will = nil
	}
	// The end of the session ends the delay, and with it what could call the client back.
	delay := time.Duration(min(c.willDelay, c.expiry)) * time.Second
	if will == nil || delay == 0 || reason == ingest.ReasonShutdown || reason == ingest.ReasonDisabled {
		c.link.Close(reason, will)
		return
	}
	if !s.wills.add(c.id.device, c.clientID, delayedWill{link: c.link, message: will, due: s.now() + delay}) {
		s.metrics.refuse("will_delay")
		c.link.Close(reason, will)
		return
	}
	c.link.Close(reason, nil)
	// Who took over may have looked for the will before it was there.
	if next := s.find(c.clientID); next != nil {
		next.resolveWill()
	}
}

// resolveWill handles the delayed will of an earlier connection of the client: it is dropped
// when this one resumes the session, and published when it starts a new one.
func (c *conn) resolveWill() {
	if t, ok := c.s.wills.take(c.clientID); ok && !c.resumed {
		t.link.Will(*t.message)
	}
}
