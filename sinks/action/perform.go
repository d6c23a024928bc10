package action

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// The pause before a request is repeated doubles from minRetry to maxRetry.
const (
	minRetry = 50 * time.Millisecond
	maxRetry = 2 * time.Second
)

// warnAfter is the number of failed attempts, a few seconds in all, after which the sink warns.
const warnAfter = 8

// handle applies a row or writes its dead letter. It returns an error if it could do neither.
func (w *writer) handle(r *row) error {
	ref := r.action.Ref
	if wait := r.notBefore.Sub(w.Now()); wait > 0 {
		pause.For(w.ctx, min(wait, loopPause))
	}
	if !w.awaitToken(r) {
		if err := w.ctx.Err(); err != nil {
			return err
		}
		return w.deadLetter(r, &refusal{expired, fmt.Errorf("%w while it waits for device %s, whose rate limit is %s", w.tooOld().cause, ref, w.rate)})
	}
	started := w.Now()
	err := w.act(r)
	if err != nil {
		w.mu.Lock()
		w.limiter.giveBack(ref, w.Now())
		w.mu.Unlock()
	} else if w.kind == device.KindMethod {
		err = w.invoke(r)
	}
	switch {
	case err == nil:
		w.counters.count(applied)
		if r.notBefore.IsZero() { // otherwise the loop is certain and already reported
			w.noteApplied(ref, r.record.Timestamp, started)
		}
		return nil
	case errors.Is(err, device.ErrRepeated):
		w.counters.count(repeated)
		return nil
	case w.ctx.Err() != nil:
		return w.ctx.Err()
	case errors.Is(err, device.ErrExpired):
		return w.deadLetter(r, w.tooOld())
	}
	return w.deadLetter(r, &refusal{failed, err})
}

// awaitToken waits until the rate limit allows the row's action. It returns false if the writer is
// closed, or if the row's deadline would pass first.
func (w *writer) awaitToken(r *row) bool {
	for w.ctx.Err() == nil {
		now := w.Now()
		w.mu.Lock()
		wait := w.limiter.take(r.action.Ref, now)
		r.hadToken = wait == 0
		w.mu.Unlock()
		if wait == 0 {
			return true
		}
		if now.Add(wait).After(r.action.Deadline) {
			return false
		}
		pause.For(w.ctx, wait)
	}
	return false
}

// act requests an action until the devices core answers or the writer is closed. It continues after
// the row's deadline, because only the core knows whether an earlier request was applied.
func (w *writer) act(r *row) error {
	retry := pause.Backoff{First: minRetry, Max: maxRetry}
	for attempt := 1; ; attempt++ {
		err := w.Hub.Act(w.ctx, &r.action)
		if err == nil || isAnswer(err) {
			return err
		}
		if attempt >= warnAfter && w.ctx.Err() == nil {
			w.warn(aboutRetries, "the hub cannot apply some actions at the moment, and keeps trying: "+err.Error())
		}
		if !retry.Wait(w.ctx) {
			return w.ctx.Err()
		}
	}
}

// isAnswer reports whether an error is a decision of the devices core.
func isAnswer(err error) bool {
	for _, answer := range [...]error{
		device.ErrRepeated, device.ErrExpired, device.ErrNotFound, device.ErrModuleNotFound,
		device.ErrQueueFull, device.ErrArgument, device.ErrFormat, device.ErrTooLarge,
	} {
		if errors.Is(err, answer) {
			return true
		}
	}
	return false
}

// invoke calls the method that the core has recorded. It tries again only if the hub was too busy
// to send the call.
func (w *writer) invoke(r *row) error {
	retry := pause.Backoff{First: minRetry, Max: maxRetry}
	for {
		if w.Now().After(r.action.Deadline) {
			return device.ErrExpired
		}
		result, err := w.Hub.InvokeMethod(w.ctx, r.action.Ref, r.call)
		if err == nil && result.Status >= 400 {
			return fmt.Errorf("device %s responded to the method %.60q with status %d: %.200s", r.action.Ref, r.call.Name, result.Status, result.Payload)
		}
		if !errors.Is(err, device.ErrBusy) || !retry.Wait(w.ctx) {
			return err
		}
	}
}
