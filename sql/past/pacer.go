package past

import (
	"context"
	"sync/atomic"
	"time"
)

// pacer lets one goroutine of a query stop promptly and share the CPU.
type pacer struct {
	ctx     context.Context
	stopped *atomic.Bool // ctx has ended; this is cheap enough to check for each record
	pace    func(context.Context) error
	work    int       // since the clock was read
	paused  time.Time // when pace last returned
}

const (
	paceEvery = time.Millisecond
	// A step counts as stepWork plus its bytes. The clock is read after clockWork, which is about 64 records.
	stepWork, clockWork = 400, 32 << 10
)

// step counts the processing of a record or row of some size. An error must end the work.
func (p *pacer) step(bytes int) error {
	if p.work += stepWork + bytes; p.work < clockWork && !p.stopped.Load() {
		return nil
	}
	return p.check()
}

func (p *pacer) check() error {
	if p.work = 0; p.pace != nil && time.Since(p.paused) >= paceEvery {
		return p.pause()
	}
	return p.ctx.Err()
}

// pause calls the caller's hook.
func (p *pacer) pause() error {
	if err := p.ctx.Err(); err != nil || p.pace == nil {
		return err
	}
	err := p.pace(p.ctx)
	p.paused = time.Now()
	return err
}
