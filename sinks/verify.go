package sinks

import (
	"context"
	"time"
)

// A Verifier is a Resumer whose destination can lose what it has accepted, as a database does when
// it is restored from a backup. A write would notice that, but a quiet topic causes no writes.
type Verifier interface {
	Resumer
	// Verify reports whether the destination still has the position that the writer knows.
	Verify(ctx context.Context) (bool, error)
	// Emptied is called if the position has vanished. It reports whether the records that were
	// delivered have vanished too, so that delivering them again repeats nothing.
	Emptied(ctx context.Context) (bool, error)
}

// verify closes the writer if it is due for a check and its position has changed or cannot be read.
func (p *partition) verify(ctx context.Context) error {
	v, ok := p.writer.(Verifier)
	if !ok || time.Now().Before(p.verifyAt) {
		return nil
	}
	p.verifyAt = time.Now().Add(p.w.o.VerifyEvery)
	ctx, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
	defer cancel()
	same, err := v.Verify(ctx)
	if !same {
		p.closeWriter()
	}
	return err
}

// anchor makes sure that a new writer's destination has a position. Every later backup then tells
// where to continue, even if the partition has had no record by then.
func (p *partition) anchor(ctx context.Context, v Verifier) error {
	p.verifyAt = time.Now().Add(p.w.o.VerifyEvery)
	if _, found := v.Resume(); found {
		p.anchored = true
		return nil
	}
	if p.anchored { // the backup is older than the sink
		emptied, err := v.Emptied(ctx)
		if err != nil {
			return err
		}
		if emptied {
			p.written = p.w.o.Start.offset(p.topic, p.number, 0)
			p.resumeAt(p.written)
		}
	}
	err := v.Write(ctx, Batch{From: p.written, Next: p.written, Trail: p.trail})
	p.anchored = err == nil
	return err
}
