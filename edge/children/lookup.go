package children

import (
	"context"
	"time"

	"github.com/gemello/gemello/device"
)

// requestTimeout limits one request to the hub that runs in the background.
const requestTimeout = 30 * time.Second

// crowdRate limits how often the whole scope is read because too many unknown clients have come. One
// read finds all real children among them, so a client that invents IDs locks no new child out.
var crowdRate = rate{2, time.Minute}

// lookup is a question to the hub that several clients may wait for.
type lookup struct {
	done chan struct{} // closed when err is set
	err  error
}

// lookUp reads an identity on the hub and stores it, if the gateway is online and the budget allows
// it. It reports whether the hub was asked, and why there was no answer before ctx ended.
func (h *Hub) lookUp(ctx context.Context, ref device.Ref, why occasion) (asked bool, err error) {
	if !h.online() {
		return false, nil
	}
	l := h.beginLookup(ref, why)
	if l == nil {
		h.metrics.lookups.WithLabelValues("limited").Inc()
		return false, nil
	}
	select {
	case <-l.done:
		return true, l.err
	case <-ctx.Done():
		return true, ctx.Err()
	}
}

// beginLookup starts or joins a lookup. It returns nil if the budget allows none.
func (h *Hub) beginLookup(ref device.Ref, why occasion) *lookup {
	h.mu.Lock()
	defer h.mu.Unlock()
	if l := h.lookups[ref]; l != nil {
		return l
	}
	now := time.Since(h.started)
	switch h.budget.take(ref, why, now) {
	case ask:
		return h.startLookupLocked(ref, func() error {
			found, err := h.readIdentity(h.ctx, ref)
			h.mu.Lock()
			defer h.mu.Unlock()
			if why == unknown && found {
				h.budget.strangers -= strangers.interval // only invented IDs count
			} else if why == unknown && err != nil {
				h.budget.refill(ref)
			}
			return err
		})
	case crowded:
		if l := h.lookups[device.Ref{}]; l != nil {
			return l
		}
		if next, ok := crowdRate.take(h.crowd, now); ok {
			h.crowd = next
			return h.startLookupLocked(device.Ref{}, func() error { return h.readScope(h.ctx) })
		}
	}
	return nil
}

func (h *Hub) startLookupLocked(ref device.Ref, read func() error) *lookup {
	l := &lookup{done: make(chan struct{})}
	if !h.goLocked(func() {
		l.err = read()
		h.mu.Lock()
		delete(h.lookups, ref)
		h.mu.Unlock()
		close(l.done)
	}) {
		return nil
	}
	h.lookups[ref] = l
	return l
}

// readIdentity makes the copy of an identity what the hub has now, and reports whether the identity
// is in the gateway's scope. For a module it also reads the device, whose status and keys count.
func (h *Hub) readIdentity(ctx context.Context, ref device.Ref) (found bool, err error) {
	if ref.Module != "" && ref.Device != h.o.DeviceID {
		if found, err := h.readIdentity(ctx, device.Ref{Device: ref.Device}); !found {
			return false, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	before := absent
	if doc, err := h.o.Node.Twin(ctx, ref); err == nil {
		before = stampOf(&doc)
	} else if !isNotFound(err) {
		return false, err
	}
	entry, err := h.o.Uplink.Identity(ctx, ref)
	switch {
	case isNotFound(err):
		h.metrics.lookups.WithLabelValues("unknown").Inc()
		if before != absent {
			defer h.noteDrift()
			if err := h.remove(ctx, ref); err != nil {
				return false, err
			}
		}
		return h.restoreModule(ref), nil
	case err != nil:
		h.metrics.lookups.WithLabelValues("failed").Inc()
		return false, err
	}
	h.metrics.lookups.WithLabelValues("found").Inc()
	changed, err := h.store(ctx, &entry, before)
	if changed {
		h.noteDrift()
	}
	return err == nil, err
}

// noteDrift has the next read of the scope ask for all of it.
func (h *Hub) noteDrift() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.known = ""
	h.drift++
}
