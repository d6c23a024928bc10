package sinks

import (
	"context"
	"errors"
	"slices"

	"github.com/gemello/gemello/internal/pause"
)

// deliver writes a batch, of which every record is then delivered, skipped, a dead letter, or held
// by the Flusher.
func (p *partition) deliver(ctx context.Context, b Batch) error {
	if p.w.o.Topic == p.w.o.DeadLetterTopic {
		b.Records = slices.DeleteFunc(b.Records, func(r *Record) bool { return originOf(r).Sink == p.w.o.Name })
	}
	return p.isolate(ctx, b)
}

// isolate writes a batch. If the destination refuses the batch, isolate writes each half in the
// same way, so that one bad record among n costs about 2·log₂(n) writes.
func (p *partition) isolate(ctx context.Context, b Batch) error {
	exhausted, err := p.attempt(ctx, b)
	refused := errors.Is(err, ErrRefused)
	switch {
	case err == nil:
		return p.wrote(ctx, b)
	case ctx.Err() != nil, len(b.Records) == 0, !refused && !exhausted:
		return err
	case refused && len(b.Records) > 1:
		half := len(b.Records) / 2
		middle := b.Records[half].Offset
		if err := p.isolate(ctx, Batch{From: b.From, Next: middle, Records: b.Records[:half:half], Trail: b.Trail}); err != nil {
			return err
		}
		return p.isolate(ctx, Batch{From: middle, Next: b.Next, Records: b.Records[half:], Trail: b.Trail})
	}
	passed := Batch{From: b.From, Next: b.Next, Trail: b.Trail}
	for _, r := range b.Records {
		passed.Rejected = append(passed.Rejected, r.Offset)
		if err := p.deadLetter(ctx, r, err); err != nil {
			return err
		}
	}
	// A writer that stores its position must pass the records too.
	if _, err := p.attempt(ctx, passed); err != nil {
		return err
	}
	return p.wrote(ctx, b)
}

// attempt calls Write. For a sink with a limited number of attempts, it repeats the call with the
// same batch and within the same turn, and reports whether all attempts have failed.
func (p *partition) attempt(ctx context.Context, b Batch) (exhausted bool, err error) {
	for n := 1; ; n++ {
		call, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
		err := p.writer.Write(call, b)
		cancel()
		if err == nil || errors.Is(err, ErrRefused) || ctx.Err() != nil || p.w.limits.Attempts == 0 || !isPlain(p.writer) {
			return false, err
		}
		p.failures = n - 1
		p.fail(writeError{err})
		if n >= p.w.limits.Attempts {
			return true, err
		}
		if !pause.For(ctx, max(p.backoff(), p.w.turns.held())) {
			return false, ctx.Err()
		}
	}
}

// wrote moves past a batch that the writer has accepted.
func (p *partition) wrote(ctx context.Context, b Batch) error {
	p.written = b.Next
	p.hold(b)
	if _, ok := p.writer.(Flusher); ok {
		return p.flush(ctx)
	}
	p.advance(b.Next)
	p.succeed(true)
	return nil
}

func (p *partition) flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, p.w.limits.Timeout)
	defer cancel()
	delivered, again, err := p.writer.(Flusher).Flush(ctx, p.w.o.Now())
	if err != nil {
		return err
	}
	if p.flushAt = again; again.IsZero() {
		delivered = p.written
	}
	p.succeed(p.advance(min(delivered, p.written)))
	return nil
}
