package devices

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/query"
)

// maxCandidates is how many entries of indexes one slice of a search reads, and so
// how many entities an index may lead to in a partition: where there are more,
// passing all of them in order is as good, since a page of so many is soon full.
const maxCandidates = 4096

// guesses of what a range of ids holds, next to which indexes are chosen.
const (
	modulesOfDevice = 16
	prefixOfIDs     = maxCandidates
)

// Find visits the rows of a reach as Scan does all rows: in the order of their
// keys, from the one above after on. Which way it takes to them shows in used
// alone; the visitor evaluates the whole condition.
func (d *Core) Find(reach *query.Reach, after string, modules bool, limit int, visit func(*Row) error) (last string, more bool, used query.Access, err error) {
	f := finder{core: d, after: after, modules: modules}
	return f.find(reach, limit, visit)
}

// FindFirst is Find for a visitor that needs only the first n devices of a reach. If an index
// leads to them, it reads only as many entries as that takes, however many devices share a value.
func (d *Core) FindFirst(reach *query.Reach, after string, n, limit int, visit func(*Row) error) (last string, more bool, used query.Access, err error) {
	f := finder{core: d, after: after, first: min(n, limit)}
	return f.find(reach, limit, visit)
}

func (f *finder) find(reach *query.Reach, limit int, visit func(*Row) error) (last string, more bool, used query.Access, err error) {
	d, after, modules := f.core, f.after, f.modules
	w, err := f.look(reach, maxCandidates)
	used.Entries = f.entries
	if err != nil {
		return after, false, used, err
	}
	counted := func(r *Row) error {
		used.Rows++
		return visit(r)
	}
	switch {
	case w == nil:
		used.By = query.ByScan
		last, more, err = d.Scan(after, modules, limit, counted)
	case w.spans != nil:
		used.By = query.ByID
		last, more, err = d.scanSpans(w.spans, after, modules, limit, counted)
	default:
		used.By, used.Indexes = query.ByID, w.indexes
		if w.indexes != nil {
			used.By = query.ByIndex
		}
		if f.first > 0 {
			limit = f.first // later keys may be missing
		}
		last, more, err = d.visitKeys(w.keys, after, modules, limit, counted)
	}
	return last, more, used, err
}

// way leads to the rows of a reach: the keys of entities or ranges of them, in
// order.
type way struct {
	keys    []string // those above the finder's place
	spans   []query.Span
	indexes []string
	cost    int
}

// finder looks for the cheapest way.
type finder struct {
	core    *Core
	after   string
	modules bool
	entries int // read so far
	first   int // if positive, a way needs only that many keys, and one more to show that others follow
}

// look returns the cheapest way to a reach that costs at most budget, nil when
// there is none.
func (f *finder) look(r *query.Reach, budget int) (*way, error) {
	switch {
	case r == nil || budget < 0:
		return nil, nil
	case r.All != nil:
		return f.cheapest(r.All, budget)
	case r.Any != nil:
		return f.together(r.Any, budget)
	case r.Path != "":
		return f.indexed(r, budget)
	}
	w := &way{}
	if !r.Exact {
		w.spans, w.cost = r.Keys, prefixOfIDs
		if f.modules {
			w.cost = min(prefixOfIDs, modulesOfDevice*len(r.Keys))
		}
		return w, nil
	}
	for _, k := range r.Keys {
		if k.Lo > f.after {
			w.keys = append(w.keys, k.Lo)
		}
	}
	w.cost = len(w.keys)
	return w, nil
}

// cheapest looks at ids before indexes, which have to be read to know their cost.
func (f *finder) cheapest(all []*query.Reach, budget int) (best *way, err error) {
	for _, ids := range []bool{true, false} {
		for _, r := range all {
			if (r.Keys != nil) != ids {
				continue
			}
			w, err := f.look(r, budget)
			if err != nil {
				return nil, err
			}
			if w != nil && (best == nil || w.cost < best.cost) {
				best = w
				budget = min(budget, w.cost-1)
			}
		}
	}
	return best, nil
}

// together needs a way to each.
func (f *finder) together(any []*query.Reach, budget int) (*way, error) {
	out := &way{}
	keys := false
	for _, r := range any {
		w, err := f.look(r, budget-out.cost)
		if w == nil || err != nil {
			return nil, err
		}
		out.cost += w.cost
		out.spans = append(out.spans, w.spans...)
		out.keys = append(out.keys, w.keys...)
		out.indexes = append(out.indexes, w.indexes...)
		keys = keys || w.spans == nil
	}
	if out.spans != nil && keys {
		return nil, nil
	}
	slices.Sort(out.keys)
	out.keys = slices.Compact(out.keys)
	slices.Sort(out.indexes)
	out.indexes = slices.Compact(out.indexes)
	out.spans = disjoint(out.spans)
	return out, nil
}

// disjoint puts ranges in order and joins those that meet.
func disjoint(spans []query.Span) []query.Span {
	slices.SortFunc(spans, func(a, b query.Span) int { return strings.Compare(a.Lo, b.Lo) })
	var out []query.Span
	for _, s := range spans {
		if n := len(out); n > 0 && s.Lo <= out[n-1].Hi {
			out[n-1].Hi = max(out[n-1].Hi, s.Hi)
		} else {
			out = append(out, s)
		}
	}
	return out
}

// errFirstFound ends the reading of an index when [finder.first] keys are known.
var errFirstFound = errors.New("enough index entries were read (a signal to stop scanning, not a failure)")

// indexed reads the keys that an index holds for a reach.
func (f *finder) indexed(r *query.Reach, budget int) (*way, error) {
	if len(r.Spans) == 0 {
		return &way{}, nil // no row passes
	}
	x := f.core.indexes.named(r.Path)
	if x == nil || !x.ready {
		return nil, nil
	}
	f.core.freshen()
	w := &way{indexes: []string{x.text}}
	left := budget
	if x.text == activityIndex {
		unsaved, ok := f.core.activity.candidates(r.Spans, budget)
		if !ok {
			return nil, nil
		}
		left -= len(unsaved)
		w.keys = slices.DeleteFunc(unsaved, func(key string) bool { return key <= f.after })
	}
	take := func(entry string) error {
		f.entries++
		if left--; left < 0 {
			return errEnough
		}
		n, err := query.IndexValueLen([]byte(entry[1:]))
		if err != nil {
			return fmt.Errorf("%w: cannot decode an entry of the device query index on %s: %w", partition.ErrCorrupt, x.text, err)
		}
		if key := entry[1+n:]; key > f.after {
			w.keys = append(w.keys, key)
		}
		return nil
	}
	collection := string([]byte{indexCollection(f.modules)})
	prefix := x.prefix()
	for _, s := range r.Spans {
		lo, hi := collection+s.Lo, collection+s.Hi
		n, err := query.IndexValueLen([]byte(s.Lo))
		ordered := err == nil && n == len(s.Lo) && s.One() // within one value entries are in the order of keys
		if ordered && f.after != "" {
			lo += f.after + "\x00"
		}
		had := len(w.keys)
		takeFirst := func(entry string) error {
			if ordered && f.first > 0 && len(w.keys)-had > f.first {
				return errFirstFound
			}
			return take(entry)
		}
		if err = x.stateScan(f.core, prefix, lo, hi, takeFirst); err == nil || errors.Is(err, errFirstFound) {
			had, err = len(w.keys), nil
			x.overlay.scan(lo, hi, func(e string) bool {
				err = takeFirst(e)
				return err == nil
			})
		}
		if errors.Is(err, errFirstFound) {
			continue
		}
		if errors.Is(err, errEnough) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(w.keys)
	w.keys = slices.Compact(w.keys)
	w.cost = budget - left
	return w, nil
}

func (x *index) stateScan(d *Core, prefix []byte, lo, hi string, take func(entry string) error) error {
	n := len(prefix)
	return d.o.State.Scan(append(slices.Clip(prefix), lo...), append(slices.Clip(prefix), hi...), func(k, _ []byte) error {
		return take(string(k[n:]))
	})
}

// visitKeys visits the entities with the given keys above after that exist.
func (d *Core) visitKeys(keys []string, after string, modules bool, limit int, visit func(*Row) error) (last string, more bool, err error) {
	last = after
	row := newRow(&d.activity)
	for i, key := range keys {
		if i == limit {
			return last, true, nil
		}
		last = key
		doc, changed := d.cache.changed[key]
		switch {
		case isModule(key) != modules || changed && doc == nil:
			continue
		case changed:
			row.decoded(key, doc)
		default:
			v, err := d.o.State.Get(deviceKey(key))
			if err != nil {
				return last, false, err
			}
			if v == nil {
				continue
			}
			if err := row.of(key, v); err != nil {
				return last, false, fmt.Errorf("cannot read stored device %q: %w", key, err)
			}
		}
		if err := row.visited(key, visit); err != nil {
			return last, false, err
		}
	}
	return last, false, nil
}

// scanSpans scans ranges of keys one after the other.
func (d *Core) scanSpans(spans []query.Span, after string, modules bool, limit int, visit func(*Row) error) (last string, more bool, err error) {
	last = after
	for _, s := range spans {
		if s.Hi <= after {
			continue
		}
		passed := 0
		last, more, passed, err = d.scan(last, s, modules, limit, visit)
		if err != nil || more {
			return last, more, err
		}
		limit -= passed
	}
	return last, false, nil
}
