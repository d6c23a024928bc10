package host

import (
	"context"
	"time"
)

// Repeater is a Core that lets its host commit in the middle of a step, which is one record or one
// tick (see Restoring.Pause). After recovering from such a checkpoint, the core repeats the step.
type Repeater interface {
	// Unfinished reports whether the core still has to repeat a step. The hooks postpone changes
	// until then.
	Unfinished() bool
	// RepeatTick repeats the step if it is a tick. A record comes again with the input.
	RepeatTick() error
}

// longStep is what a term knows about a step in which the core has paused.
type longStep struct {
	ctx       context.Context // of the loop
	began     time.Time       // at the first pause; zero: the core has not paused
	stopping  time.Time       // when the end of ctx was noticed
	paused    bool            // the core is in a pause, so its state cannot be saved
	divided   bool            // a piece was committed
	repeating bool            // the term began in the middle of the step
	abandoned bool            // the term has released the core in the middle of the step
}

// stopGrace is how long a step may go on after the term was told to end. The next term repeats the
// work of an unfinished step.
const stopGrace = time.Second

// repeatStep goes on with the step that the previous term has left unfinished, if there is one.
func (t *term) repeatStep(ctx context.Context) error {
	core, ok := t.core.(Repeater)
	if t.step = (longStep{ctx: ctx, repeating: ok && core.Unfinished()}); !t.step.repeating {
		return nil
	}
	if err := t.takeTurn(ctx); err != nil {
		return err
	}
	if err := core.RepeatTick(); err != nil {
		return err
	}
	return t.afterStep(ctx)
}

// betweenPieces implements Restoring.Pause. A step that is short and small is committed as a whole.
func (t *term) betweenPieces(mayCommit bool) error {
	s, now := &t.step, t.group.Now()
	if mayCommit && s.began.IsZero() {
		s.began = now
	}
	if !mayCommit || now.Sub(s.began) < longSlice && t.core.Effects().Bytes() < t.group.commitShare() {
		t.yield()
		return nil
	}
	s.paused, t.dirty = true, true
	defer func() { s.paused = false }()
	ctx := context.WithoutCancel(s.ctx)
	switch {
	case s.ctx.Err() == nil:
	case s.stopping.IsZero():
		s.stopping = now
	case now.Sub(s.stopping) >= stopGrace:
		if _, err := t.commitAll(ctx, true); err != nil {
			return err
		}
		s.abandoned = true
		return s.ctx.Err()
	}
	if err := t.serveInPause(ctx); err != nil {
		return err
	}
	if t.lanes.stepping {
		t.yield()
		return nil
	}
	t.forgoLaneTurn()
	return t.takeTurn(ctx)
}

// serveInPause does the work of the loop that cannot wait for the end of a long step.
func (t *term) serveInPause(ctx context.Context) error {
	err := t.afterApply(ctx)
	for err == nil {
		select {
		case c := <-t.committed:
			err = t.endCommit(c)
		case <-t.schedule.regular.C:
			err = t.commitRegular(ctx)
		case r := <-t.answerable():
			t.answer(r)
			return nil // a stream of requests must not keep the core from its step
		default:
			return nil
		}
	}
	return err
}

// pending reports whether afterStep has anything to do.
func (s *longStep) pending() bool { return s.repeating || !s.began.IsZero() }

// afterStep makes up for what had to wait for the end of a step.
func (t *term) afterStep(ctx context.Context) error {
	s := t.step
	if !s.pending() || s.repeating && t.core.(Repeater).Unfinished() {
		return nil
	}
	t.step, t.dirty = longStep{ctx: s.ctx, stopping: s.stopping}, true
	// If one long step follows another, no other commit would save the state or move the rewind point.
	if s.divided {
		if err := t.awaitCommit(ctx); err != nil {
			return err
		}
		if err := t.maybeCommit(ctx); err != nil {
			return err
		}
	}
	if s.repeating {
		return t.change(ctx)
	}
	return nil
}
