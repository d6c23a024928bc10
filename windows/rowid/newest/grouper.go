package newest

import (
	"cmp"
	"errors"
	"hash/maphash"
	"math"
	"slices"
	"unsafe"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// grouper brings the records of each identity together, in bounded memory.
//
// # Steps
//
//  1. If there are more records than fit, a first scan finds the identities that probably repeat, with two
//     Bloom filters. Most rows have one version, and need no further attention.
//  2. A round scans the records, and collects an entry for each remaining record. When the memory is full,
//     the round leaves its greatest identities to the next round.
//  3. The entries are sorted, and those of each identity are settled.
//
// Identities are ordered by their windows, so a round can skip the files of other times.
//
// Why not sort on disk: every query would write all rows, to find the few that were corrected.
type grouper struct {
	scan   Scan
	memory int64
	bodies bool
	// identify appends the identity of a record, or nothing if the record has none. It also returns the end
	// of the record's window, unless the grouper reads bodies.
	identify func(dst []byte, r *Record) (identity []byte, end int64)
	// settle gets two or more entries of one identity, in the order of arrival. It returns those that it must
	// see again if the identity has further entries.
	settle func([]entry) []entry

	seeds   [2]maphash.Seed
	text    []byte
	entries []entry
}

// id stands for an identity. With 128 random bits, two identities never get the same id in practice.
type id struct {
	end  int64
	hash [2]uint64
}

func (a id) compare(b id) int {
	if a.end != b.end {
		return cmp.Compare(a.end, b.end)
	}
	return slices.Compare(a.hash[:], b.hash[:])
}

type entry struct {
	id               id
	time             int64
	place            Place
	rank             rowid.Rank
	writer           uint32 // undefined unless labeled
	labeled, outside bool
}

func entryOf(r *Record) entry {
	rank := rowid.Rank{Revision: r.Revision, Incomplete: r.Incomplete}
	if r.Labeled {
		rank = r.Label.Rank()
	}
	return entry{time: r.Time, place: r.Place, rank: rank, writer: r.Label.Writer, labeled: r.Labeled, outside: r.Outside}
}

// leastEntries leaves room for the partial rows of one identity.
const leastEntries = 1024

var errPartialRows = errors.New("cannot find the newest version of a row, because the row consists of too many partial rows; read all versions instead")

// run settles the identities of about so many records. It also shows each record to observe, once.
func (g *grouper) run(records int64, observe func(*Record)) (err error) {
	g.seeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	room := max(g.memory*3/4/int64(unsafe.Sizeof(entry{})), leastEntries)
	var repeated bloomFilter
	if records > room {
		if repeated, records, err = g.findRepeated(records, observe); err != nil {
			return err
		}
		observe = nil
	}
	g.entries = make([]entry, 0, min(records+leastEntries, room))
	for from := (id{end: math.MinInt64}); from.end != math.MaxInt64 && err == nil; observe = nil {
		from, err = g.round(from, repeated, observe)
	}
	g.entries = nil
	return err
}

func (g *grouper) idOf(r *Record) (_ id, ok bool) {
	var end int64
	g.text, end = g.identify(g.text[:0], r)
	return id{end, [2]uint64{maphash.Bytes(g.seeds[0], g.text), maphash.Bytes(g.seeds[1], g.text)}}, len(g.text) > 0
}

// findRepeated returns a filter with the second hashes of all identities that repeat, and of a few others.
// It also estimates how many records pass that filter.
func (g *grouper) findRepeated(records int64, observe func(*Record)) (repeated bloomFilter, passing int64, err error) {
	words := min(g.memory/8, records)/4 + 1
	seen, repeated := make(bloomFilter, 3*words), make(bloomFilter, words)
	err = g.scan(&Need{Ends: windows.UpTo(windows.Never), Bodies: g.bodies}, func(r *Record) {
		observe(r)
		switch id, ok := g.idOf(r); {
		case !ok:
		case seen.has(id.hash[0]):
			repeated.add(id.hash[1])
			passing += 3 // this record, the first version, and a false positive
		default:
			seen.add(id.hash[0])
		}
	})
	return repeated, passing, err
}

// round settles the identities from an id on, and returns the first id for which it had no room. repeated
// and observe may be nil.
func (g *grouper) round(from id, repeated bloomFilter, observe func(*Record)) (id, error) {
	to := id{end: math.MaxInt64}
	need := Need{Ends: windows.UpTo(windows.Never), Bodies: g.bodies}
	narrows := !g.bodies && observe == nil
	if narrows {
		need.Ends = windows.BetweenMillis(from.end, to.end)
	}
	g.entries = g.entries[:0]
	var full error
	err := g.scan(&need, func(r *Record) {
		if observe != nil {
			observe(r)
		}
		id, ok := g.idOf(r)
		if !ok || full != nil || id.compare(from) < 0 || id.compare(to) >= 0 || (repeated != nil && !repeated.has(id.hash[1])) {
			return
		}
		e := entryOf(r)
		e.id = id
		g.entries = append(g.entries, e)
		if len(g.entries) == cap(g.entries) {
			to, full = g.makeRoom(to)
			if narrows {
				need.Ends = windows.BetweenMillis(from.end, to.end)
			}
		}
	})
	g.sort()
	for rest := g.entries; len(rest) > 0; {
		n := countSame(rest)
		if n > 1 {
			g.settle(rest[:n])
		}
		rest = rest[n:]
	}
	return to, cmp.Or(err, full)
}

// makeRoom frees at least a quarter of the entries, and returns the id before which the round now ends.
func (g *grouper) makeRoom(to id) (id, error) {
	g.sort()
	keep, same := len(g.entries)*3/4, countSame(g.entries)
	if same <= keep {
		to = g.entries[keep].id
		g.entries = g.entries[:slices.IndexFunc(g.entries, func(e entry) bool { return e.id == to })]
		return to, nil
	}
	// One identity has most entries, so no later round would have room for it either.
	remaining := copy(g.entries, g.settle(g.entries[:same]))
	g.entries = slices.Delete(g.entries, remaining, same)
	if len(g.entries) > keep {
		return to, errPartialRows
	}
	return to, nil
}

func (g *grouper) sort() {
	slices.SortFunc(g.entries, func(a, b entry) int {
		if order := a.id.compare(b.id); order != 0 {
			return order
		}
		// Records of one millisecond can be in two parts, whose order is unknown.
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.rank.Revision, b.rank.Revision),
			cmp.Compare(a.place.Part, b.place.Part), cmp.Compare(a.place.Row, b.place.Row))
	})
}

// countSame returns how many of some sorted entries have the id of the first.
func countSame(entries []entry) (n int) {
	for n < len(entries) && entries[n].id == entries[0].id {
		n++
	}
	return n
}

// bloomFilter sets four bits of one word for each hash, so that a lookup misses the CPU's cache only once.
type bloomFilter []uint64

func (f bloomFilter) locate(hash uint64) (word *uint64, bits uint64) {
	return &f[(hash>>24)%uint64(len(f))], 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

func (f bloomFilter) add(hash uint64) {
	word, bits := f.locate(hash)
	*word |= bits
}

func (f bloomFilter) has(hash uint64) bool {
	word, bits := f.locate(hash)
	return *word&bits == bits
}
