package children

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/edge/uplink"
)

const (
	scopeInterval = time.Hour
	// scopeTimeout allows for thousands of twins on a slow link.
	scopeTimeout = 10 * time.Minute
	// storeWorkers is how many devices are stored at the same time, so that they share disk syncs.
	storeWorkers = 16
	listPage     = 100
)

// followScope reads the scope at each connect and then every hour, until ctx ends.
func (h *Hub) followScope(ctx context.Context) {
	retry := newBackoff()
	for {
		conn, err := h.o.Uplink.Await(ctx)
		if err != nil {
			return
		}
		wait, reread := scopeInterval, h.reread
		if err := errors.Join(h.relayUnsent(ctx), h.readScope(ctx)); err == nil {
			retry.Reset()
		} else if ctx.Err() == nil {
			wait, reread = retry.Next(), nil
			h.o.Logger.Warn("cannot read the gateway's child devices on the hub; the stored copies stay in use", "retry", wait, "err", err)
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-reread:
		case <-conn.Done():
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return
		}
	}
}

// rereadScope has the scope read now, unless a read has failed and waits for its retry.
func (h *Hub) rereadScope() {
	select {
	case h.reread <- struct{}{}:
	default:
	}
}

// relayUnsent has the reported properties sent that were left from an earlier run, or whose device
// was disabled.
func (h *Hub) relayUnsent(ctx context.Context) error {
	refs, err := h.o.Node.WithUnsent(ctx)
	for _, ref := range refs {
		h.relayReported(ref)
	}
	return err
}

// readScope makes the copies what the hub has: it adds, updates and removes identities.
func (h *Hub) readScope(ctx context.Context) (err error) {
	h.reading.Lock()
	defer h.reading.Unlock()
	ctx, cancel := context.WithTimeout(ctx, scopeTimeout)
	defer cancel()
	defer func() { h.noteScope(err) }()

	h.mu.Lock()
	known, drift := h.known, h.drift
	h.mu.Unlock()
	// An identity that a lookup adds from here on is not in before, so it is not removed below.
	before := map[device.Ref]stamp{}
	if err := h.eachCopy(ctx, func(doc *device.Document) { before[doc.Identity.Ref()] = stampOf(doc) }); err != nil {
		return err
	}
	scope, err := h.o.Uplink.Scope(ctx, known)
	if err != nil {
		return err
	}
	if !scope.Unchanged {
		if err := h.applyScope(ctx, scope.Identities, before); err != nil {
			return err
		}
	}
	h.mu.Lock()
	if h.drift == drift {
		h.known = scope.Version
	}
	h.mu.Unlock()
	return h.restoreModules(ctx)
}

func (h *Hub) applyScope(ctx context.Context, entries []uplink.Identity, before map[device.Ref]stamp) (err error) {
	inScope := map[device.Ref]bool{}
	byDevice := map[string][]*uplink.Identity{}
	for i := range entries {
		ref := entries[i].Identity.Ref()
		inScope[ref] = true
		byDevice[ref.Device] = append(byDevice[ref.Device], &entries[i]) // a device comes before its modules
	}
	if !inScope[device.Ref{Device: h.o.DeviceID}] {
		return fmt.Errorf("the list of devices that the hub returned does not include the gateway %s itself; check that the gateway is still an edge device on the hub", h.o.DeviceID)
	}
	// Removals come first: they make room for modules, and must not depend on the other writes.
	for ref := range before {
		if !inScope[ref] {
			err = errors.Join(err, h.remove(ctx, ref))
		}
	}
	return errors.Join(err, h.storeAll(ctx, byDevice, before))
}

// storeAll stores the entries of each device in order, and returns the first error.
func (h *Hub) storeAll(ctx context.Context, byDevice map[string][]*uplink.Identity, before map[device.Ref]stamp) error {
	var workers sync.WaitGroup
	var once sync.Once
	var first error
	slots := make(chan struct{}, storeWorkers)
	for _, entries := range byDevice {
		slots <- struct{}{}
		workers.Go(func() {
			defer func() { <-slots }()
			for _, e := range entries {
				was, known := before[e.Identity.Ref()]
				if !known {
					was = absent
				}
				if _, err := h.store(ctx, e, was); err != nil {
					once.Do(func() { first = err })
				}
			}
		})
	}
	workers.Wait()
	return first
}

// eachCopy visits all stored devices and modules.
func (h *Hub) eachCopy(ctx context.Context, visit func(*device.Document)) error {
	for p := range h.o.Node.Partitions() {
		for after := (device.Ref{}); ; {
			docs, err := h.o.Node.Documents(ctx, p, after, listPage)
			if err != nil {
				return err
			}
			for i := range docs {
				visit(&docs[i])
				after = docs[i].Identity.Ref()
			}
			if len(docs) < listPage {
				break
			}
		}
	}
	return nil
}

func (h *Hub) noteScope(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.scopeErr = err; err != nil {
		h.metrics.scopeReads.WithLabelValues("failed").Inc()
		return
	}
	h.scopeRead = h.o.Now()
	h.metrics.scopeReads.WithLabelValues("read").Inc()
}
