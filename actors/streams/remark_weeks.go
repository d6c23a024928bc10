package streams

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// remarkWeeks keeps the counts of the last seven days for the pipelines of one core.
//
// Each checkpoint has the counts as of its offset, a replay counts nothing, and recovery ends with loading
// the counts. So an event counts once, whichever node takes the core.
//
// Why not a record of their own that is written only after a change: a node that takes over would have to
// search the topic for that record before it could go on.
type remarkWeeks struct {
	byName map[string]*pipelineWeek

	stored  []byte       // for the next checkpoint
	changed bool         // since stored was encoded
	due     windows.Tick // when stored may be encoded again
}

type pipelineWeek struct {
	Revision uint64 // see pipelines.FreshRemarks
	remark.Week
	sum remark.Tally
}

const (
	// maxStoredRemarks bounds the compressed counts in a checkpoint.
	maxStoredRemarks = 64 << 10
	// The counts of more than fewPipelines are encoded only this often, so a crash can lose the newest counts.
	encodeManyEvery = 5 * windows.Second
)

// advance adds the new events of a core. A changed pipeline starts again, so that a correction ends its
// remarks, and a restart in the past does not count the same records twice.
func (w *remarkWeeks) advance(fresh map[string]pipelines.FreshRemarks, now windows.Tick) {
	before := len(w.byName)
	maps.DeleteFunc(w.byName, func(name string, p *pipelineWeek) bool {
		return fresh[name].Revision != p.Revision || len(p.Days)+len(p.Confirmed) == 0
	})
	w.changed = w.changed || len(w.byName) < before
	if w.byName == nil {
		w.byName = map[string]*pipelineWeek{}
	}
	for name, f := range fresh {
		if w.byName[name] == nil && len(f.Counts)+len(f.Confirmed) > 0 {
			w.byName[name] = &pipelineWeek{Revision: f.Revision}
		}
	}
	for name, p := range w.byName {
		if changed := p.Advance(fresh[name].Tally, now); changed {
			p.sum, w.changed = p.Sum(), true
		}
	}
}

// sums returns the counts by pipeline. The result never changes, and is never nil.
func (w *remarkWeeks) sums() map[string]remark.Tally {
	sums := make(map[string]remark.Tally, len(w.byName))
	for name, p := range w.byName {
		sums[name] = p.sum
	}
	return sums
}

// load replaces the counts with those of a checkpoint. After an error, there are no counts.
func (w *remarkWeeks) load(stored []byte) error {
	*w = remarkWeeks{}
	if len(stored) == 0 {
		return nil
	}
	text, err := zlib.NewReader(bytes.NewReader(stored))
	if err != nil {
		return err
	}
	var weeks map[string]pipelineWeek
	if err := json.NewDecoder(text).Decode(&weeks); err != nil {
		return err
	}
	w.stored, w.byName = stored, map[string]*pipelineWeek{}
	for name, p := range weeks {
		p.sum = p.Sum()
		w.byName[name] = &p
	}
	return nil
}

// encode returns the counts for a checkpoint, which may be the last of its term. If they are too large, it
// leaves out the pipelines with the most kinds and days. The pool holds values of the type *zlib.Writer.
func (w *remarkWeeks) encode(now windows.Tick, last bool, compressors *sync.Pool) []byte {
	if !w.changed || (len(w.byName) > fewPipelines && now < w.due && !last) {
		return w.stored
	}
	w.stored, w.changed, w.due = nil, false, now+encodeManyEvery
	z, ok := compressors.Get().(*zlib.Writer)
	if !ok {
		z, _ = zlib.NewWriterLevel(io.Discard, zlib.BestSpeed) // the level is valid
	}
	defer compressors.Put(z)
	names := slices.SortedFunc(maps.Keys(w.byName), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(w.byName[a].Days), len(w.byName[b].Days)), cmp.Compare(a, b))
	})
	for ; len(names) > 0 && w.stored == nil; names = names[:len(names)/2] {
		kept := make(map[string]*pipelineWeek, len(names))
		for _, name := range names {
			kept[name] = w.byName[name]
		}
		var b bytes.Buffer
		z.Reset(&b)
		err := cmp.Or(json.NewEncoder(z).Encode(kept), z.Close())
		if err == nil && b.Len() <= maxStoredRemarks {
			w.stored = b.Bytes()
		}
	}
	return w.stored
}
