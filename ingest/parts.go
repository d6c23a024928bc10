package ingest

import "sync"

// MaxPart is the largest number of messages of a batch that are decoded and published together.
const MaxPart = 1000

// Parts joins the results of a batch that is published in several parts. Call Add for each part
// and pass it Finish as its callback; then call Finish once more, when no part will follow.
type Parts struct {
	done func(error)

	mu      sync.Mutex // guards the following
	pending int        // calls of Finish still to come
	err     error
}

// NewParts returns Parts that call done once, with the first error, when all have finished.
func NewParts(done func(error)) *Parts { return &Parts{done: done, pending: 1} }

// Add counts a further part. It counts nothing and returns the error if a part has failed.
func (p *Parts) Add() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err == nil {
		p.pending++
	}
	return p.err
}

// Finish takes the result of a part.
func (p *Parts) Finish(err error) {
	p.mu.Lock()
	if p.err == nil {
		p.err = err
	}
	p.pending--
	last, first := p.pending == 0, p.err
	p.mu.Unlock()
	if last {
		p.done(first)
	}
}
