package registry

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/windows"
)

// noticeWaits lets services wait until there is a notice to read, wherever its partition is.
//
//  1. [Registry.AwaitFeedback] and [Registry.AwaitFile] wait for the next signal. As long as
//     anybody waits, a goroutine for each partition asks its owner, once.
//  2. The owner answers when there is something: its core looks after each batch of records,
//     and now and then, as a lock may have ended.
//  3. The answer wakes all who wait in this process. They read; who finds nothing, as another
//     one was faster, waits again.
//
// A notice that came before the question is answered at once, so none is missed between
// reading and waiting. All who wait share the questions: one for each would leave as many
// behind at the owners whenever a notice comes.
type noticeWaits struct {
	registry *Registry
	kind     string

	mu      sync.Mutex // guards the following
	waiting int
	signal  chan struct{} // closed when there may be something
	asking  []bool        // by partition: its goroutine runs
}

const (
	noticeAnswer = 5 * time.Second        // after which an owner answers that there is nothing
	noticePause  = 20 * time.Millisecond  // between two questions to an owner
	noticeRetry  = 500 * time.Millisecond // after an owner that can't be asked
)

func newNoticeWaits(reg *Registry, kind string) *noticeWaits {
	return &noticeWaits{registry: reg, kind: kind, signal: make(chan struct{}), asking: make([]bool, len(reg.hosts))}
}

// AwaitFeedback returns when there may be feedback to receive, or with the error of ctx.
func (reg *Registry) AwaitFeedback(ctx context.Context) error { return reg.feedbackWaits.wait(ctx) }

// AwaitFile returns when there may be a notice of a file to receive, or with the error of ctx.
func (reg *Registry) AwaitFile(ctx context.Context) error { return reg.fileWaits.wait(ctx) }

func (w *noticeWaits) wait(ctx context.Context) error {
	w.mu.Lock()
	w.waiting++
	signal := w.signal
	for p := range w.asking {
		if !w.asking[p] {
			w.asking[p] = true
			go w.ask(int32(p))
		}
	}
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		w.waiting--
		w.mu.Unlock()
	}()
	select {
	case <-signal:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ask asks the owner of a partition until nobody waits.
func (w *noticeWaits) ask(p int32) {
	ctx := w.registry.ctx
	for {
		w.mu.Lock()
		if w.waiting == 0 || ctx.Err() != nil {
			w.asking[p] = false
			w.mu.Unlock()
			return
		}
		w.mu.Unlock()
		found, err := w.registry.askForNotice(ctx, p, w.kind)
		if found {
			w.mu.Lock()
			close(w.signal)
			w.signal = make(chan struct{})
			w.mu.Unlock()
		}
		wait := noticePause
		if err != nil {
			wait = noticeRetry
		}
		pause.For(ctx, wait)
	}
}

// awaitNotice asks the owner of a partition to answer once it has a notice of a kind.
type awaitNotice struct{ Kind string }

// noticeAwaited is the answer.
type noticeAwaited struct{ Found bool }

func (reg *Registry) askForNotice(ctx context.Context, p int32, kind string) (bool, error) {
	if reg.Owns(p) {
		return reg.noticeAt(ctx, p, kind)
	}
	a, err := reg.AskOwner(ctx, p, &awaitNotice{kind})
	if err != nil {
		return false, err
	}
	found, ok := a.(*noticeAwaited)
	if !ok {
		return false, fmt.Errorf("internal error: partition %d sent a response of the unexpected type %T; check that all nodes run the same version%.0w", p, a, device.ErrUnavailable)
	}
	return found.Found, nil
}

// noticeAt waits for a notice in a partition whose core is in this process.
func (reg *Registry) noticeAt(ctx context.Context, p int32, kind string) (bool, error) {
	var ready <-chan struct{}
	if err := reg.Do(ctx, p, func(c *devices.Core) {
		ready = reg.noticesReady[p].next(kind)
		reg.noticesReady[p].look(c, reg.StampTick())
	}); err != nil {
		return false, err
	}
	over := time.NewTimer(noticeAnswer)
	defer over.Stop()
	select {
	case <-ready:
		return true, nil
	case <-over.C:
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// noticesReady tells those who have asked for it when a core has something for services. Only
// the core's goroutine uses it.
type noticesReady map[string]chan struct{}

// next returns what is closed once there is a notice of a kind.
func (n noticesReady) next(kind string) <-chan struct{} {
	if n[kind] == nil {
		n[kind] = make(chan struct{})
	}
	return n[kind]
}

// look closes the channels of the kinds that the core has a notice of.
func (n noticesReady) look(c *devices.Core, now windows.Tick) {
	for kind, ready := range n {
		find := c.FeedbackOf
		if kind == device.KindFiles {
			find = c.FileOf
		}
		if _, found := find(now, ""); found {
			close(ready)
			delete(n, kind)
		}
	}
}
