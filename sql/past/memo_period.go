package past

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/windows"
)

const (
	// periodBytes and blockOverhead are about what a period and a block take besides their data.
	periodBytes   = 1 << 10
	blockOverhead = 200
	// mergeOutputsAt is the number of runs at which a period cuts its rows back to those that are wanted.
	mergeOutputsAt = 16
)

// period has what the workers have made of the messages that arrived in a period of time.
type period struct {
	windows.Span
	measured windows.Span // which readings the period has, in a range by measurement
	rows     int64        // the result of wholeRows when the period was read

	input, output []*sortedRun // copies, whose blocks are in memory and belong to no blockStore
	rejects       rejects
	bytes         int

	unread  int  // parts; the period is in the memo from when this is 0
	dropped bool // the period will not be kept
}

func bytesOf(runs ...[]*sortedRun) (bytes int) {
	for _, r := range slices.Concat(runs...) {
		for _, b := range r.blocks {
			bytes += b.length + blockOverhead
		}
	}
	return bytes
}

// exchange is called before the graph adopts a part. It gives the part of a kept period its results, and
// copies the results of any other part into the part's period. f may be nil.
func (f *refresh) exchange(g *graph, p *part) (err error) {
	if f == nil {
		return nil
	}
	store, to := &f.run.blocks, f.periodOf[p]
	switch {
	case to == nil || to.dropped:
		return nil
	case to.unread == 0:
		p.rejects.merge(&to.rejects)
		if p.input, err = store.putCopies(to.input); err == nil {
			p.output, err = store.putCopies(to.output)
		}
		return err
	case p.err != nil || f.bytes+bytesOf(p.input, p.output) > f.memo.MaxBytes: // the error is that of a skipped file
		f.drop(to)
		return nil
	}
	to.rejects.merge(&p.rejects)
	if to.input, err = store.appendCopies(to.input, p.input); err == nil {
		to.output, err = store.appendCopies(to.output, p.output)
	}
	if to.unread--; err == nil && (len(to.output) >= mergeOutputsAt || len(to.output) > 1 && to.unread == 0) {
		to.output, err = mergeOutputs(g, to.output)
	}
	if err == nil {
		f.account(to)
	}
	return err
}

// account counts the memory of a period that is being read, and adds a finished period to the memo.
func (f *refresh) account(p *period) {
	f.bytes -= p.bytes
	p.bytes = periodBytes + bytesOf(p.input, p.output)
	if f.bytes += p.bytes; f.bytes > f.memo.MaxBytes {
		f.drop(p)
	} else if p.unread == 0 {
		f.memo.periods = append(f.memo.periods, p)
	}
}

func (f *refresh) drop(p *period) {
	f.bytes -= p.bytes
	*p, f.memo.complete = period{dropped: true}, false
}

// mergeOutputs merges copies of runs with rows of the result. Each part gives as many rows as the query
// wants, and so does the merged run.
func mergeOutputs(g *graph, copies []*sortedRun) ([]*sortedRun, error) {
	store := &g.run.blocks
	s := sorter{codec: &g.codec, pacer: &g.pacer, maxBytes: g.output.maxBytes, keep: g.run.wanted}
	defer s.reset()
	runs, err := store.putCopies(copies)
	if err == nil {
		err = s.adopt(runs...)
	}
	if err != nil {
		return nil, err
	}
	merged, err := s.newRun(func(add func(key, value []byte) error) error { return s.drain(nil, add) })
	if err != nil {
		return nil, err
	}
	defer g.codec.discard([]*sortedRun{merged})
	return store.appendCopies(nil, []*sortedRun{merged})
}

// appendCopies appends copies of runs that have not been read. The copies outlast the store.
func (s *blockStore) appendCopies(copies, runs []*sortedRun) ([]*sortedRun, error) {
	for _, r := range runs {
		c := &sortedRun{widest: r.widest}
		for _, b := range r.blocks {
			if b.data == nil { // a block in memory never changes, so it can be shared
				b.data = make([]byte, b.length)
				if _, err := s.file.ReadAt(b.data, b.offset); err != nil {
					return nil, fmt.Errorf("cannot read the query's temporary file: %w", err)
				}
			}
			c.blocks = append(c.blocks, b)
		}
		copies = append(copies, c)
	}
	return copies, nil
}

// putCopies returns runs in the store with the content of some copies.
func (s *blockStore) putCopies(copies []*sortedRun) (runs []*sortedRun, err error) {
	for _, c := range copies {
		r := &sortedRun{widest: c.widest, blocks: make([]block, len(c.blocks))}
		for i, b := range c.blocks {
			if r.blocks[i], err = s.put(b.data); err != nil {
				return nil, err
			}
		}
		runs = append(runs, r)
	}
	return runs, nil
}
