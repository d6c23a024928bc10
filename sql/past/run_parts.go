package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// execute starts the workers, processes the parts, and cleans up.
func (r *run) execute(parts []*part) (err error) {
	g, err := newGraph(r)
	if err != nil {
		return err
	}
	var workers sync.WaitGroup
	queue := make(chan *part, 2*r.shares.workers)
	defer func() { // also if a function of the caller panics
		r.stop(nil)
		close(queue)
		workers.Wait()
		err = cmp.Or(err, r.blocks.close())
	}()
	for range min(r.shares.workers, len(parts)) {
		workers.Go(func() { newWorker(r).work(queue) })
	}
	if r.wanted > 0 {
		err = r.process(g, parts, queue)
	}
	r.stats.BadRecords = g.rejects.count
	if errors.Is(err, errEnough) {
		err = nil
	}
	if r.ctx.Err() != nil && (err == nil || errors.Is(err, r.ctx.Err())) {
		return context.Cause(r.ctx)
	}
	if err := cmp.Or(err, g.rejects.failure(r.q)); err != nil {
		return err
	}
	if r.o.replay != nil {
		r.o.replay.Remarks.Merge(g.rejects.remarks)
	}
	for _, line := range g.rejects.lines(r.q) {
		r.warn(warning.Coded{Code: BadRecords, Message: line})
	}
	if r.unnamed > 0 {
		r.warn(unnamedWarning(r.unnamed))
	}
	r.report(r.total)
	return nil
}

// process hands the parts to the workers, and their results to the graph.
func (r *run) process(g *graph, parts []*part, queue chan<- *part) error {
	if r.feed != nil {
		if err := r.feed(g.takeFed); err != nil {
			return err
		}
	}
	queued := 0
	for i, p := range parts {
		ahead := cap(queue)
		if r.cutsOff { // the first part often has enough rows
			ahead = min(ahead, 1+i/2)
		}
		for ; queued < min(i+ahead, len(parts)) && !g.output.rejects(parts[queued].lowest); queued++ {
			if r.cutsOff {
				parts[queued].cutoff = slices.Clone(g.output.cutoff)
			}
			queue <- parts[queued]
		}
		if queued == i {
			break
		}
		if err := r.await(p); err != nil {
			return err
		}
		if err := r.refresh.exchange(g, p); err != nil {
			return err
		}
		r.unnamed += p.unnamed
		if err := g.adopt(p); err != nil {
			return err
		}
		if i+1 == len(parts) {
			break
		}
		if err := g.drain(r.watermarkBefore(parts[i+1])); err != nil {
			return err
		}
	}
	for _, w := range r.seen.warnings(r.q.leaves, r.o.Declared) {
		r.warn(w)
	}
	if r.sortsCopies() {
		if err := g.dropDuplicates(); err != nil {
			return err
		}
	}
	return g.finish()
}

// watermarkBefore returns the time up to which the query can go on without a part and those after it.
func (r *run) watermarkBefore(next *part) windows.Tick {
	switch {
	case r.streams && r.anyOrder && r.wanted == all && r.q.Outputs[0].Skip == 0:
		return ending
	case r.streams:
		return timeOf(next.lowest)
	case r.hasOrderedParts:
		return r.beforeCells(min(next.earliest, tickOf(r.o.To)))
	case r.q.timed || r.q.dedups || r.o.Measured:
		return beginning
	}
	return r.beforeCells(tickOf(min(next.info.MinTime, r.o.To)))
}

// progressEvery is how often progress is reported within a part. Waking a thread after each batch would
// cost a noticeable share of a simple query's CPU time.
const progressEvery = 100 * time.Millisecond

// await reports progress until a worker has scanned a part. It returns the part's error, unless the part
// may be skipped.
func (r *run) await(p *part) error {
	ticker := time.NewTicker(progressEvery)
	defer ticker.Stop()
	for waiting := true; waiting; {
		select {
		case <-r.ctx.Done():
			return r.ctx.Err()
		case <-ticker.C:
		case <-p.done:
			waiting = false
		}
		r.report(r.read.Load())
	}
	damaged, ok := errors.AsType[*history.FileError](p.err)
	if !ok || !r.o.SkipDamaged || r.ctx.Err() != nil {
		return p.err
	}
	if !r.skipped[damaged.Name] {
		r.skipped[damaged.Name] = true
		r.warn(warning.Coded{Code: history.SkippedFile, Message: fmt.Sprintf("The result lacks some or all records of a file: %v.", damaged)})
	}
	return nil
}

func (r *run) report(read int64) {
	if r.o.Progress != nil {
		r.o.Progress(Progress{read, r.total})
	}
}
