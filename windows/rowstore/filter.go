package rowstore

import (
	"hash/maphash"
	"slices"

	"github.com/gemello/gemello/windows"
)

// filterBits is the size of a filter for each key. About 2 % of absent keys pass a full filter.
const filterBits = 10

// filter is a Bloom filter of hashes. The bits of a hash are in one word, so a test costs one
// cache miss.
type filter []uint64

func newFilter(keys int) filter { return make(filter, keys*filterBits/64+1) }

func (f filter) probe(hash uint32) (word *uint64, bits uint64) {
	x := uint64(hash) * 0x9e3779b97f4a7c15
	return &f[uint64(hash)*uint64(len(f))>>32], 1<<(x>>58) | 1<<(x>>52&63) | 1<<(x>>46&63) | 1<<(x>>40&63)
}

// add adds a hash and reports whether it is new to the filter.
func (f filter) add(hash uint32) bool {
	word, bits := f.probe(hash)
	isNew := *word&bits != bits
	*word |= bits
	return isNew
}

func (f filter) mayHave(hash uint32) bool {
	word, bits := f.probe(hash)
	return *word&bits == bits
}

func (f filter) memory() int64 { return 8 * int64(len(f)) }

// maxGenerations bounds the filters of coldKeys.
const maxGenerations = 16

// coldKeys knows which keys a [Map] may have evicted, so that a new key costs no read from disk.
//
// A Bloom filter can neither grow nor forget. So a full filter is followed by a new generation, and
// a generation is dropped when the timers of all its keys have passed. If timers do not pass and
// the generations become too many, they are replaced by one filter that every key passes.
type coldKeys struct {
	sp          *space
	seed        maphash.Seed // shows nowhere
	generations []generation
}

type generation struct {
	filter
	room  int          // for more keys
	until windows.Tick // the last timer that one of its keys had when it was evicted
}

func (c *coldKeys) hash(key []byte) uint32 { return uint32(maphash.Bytes(c.seed, key)) }

// add notes an evicted key. Cold is the number of keys that are evicted at present.
func (c *coldKeys) add(key []byte, timer windows.Tick, cold int) {
	if n := len(c.generations); n == 0 || c.generations[n-1].room == 0 {
		if n == maxGenerations {
			all := generation{filter: filter{1<<64 - 1}, until: windows.Unset}
			for _, g := range c.generations {
				all.until = max(all.until, g.until)
			}
			c.expire(Never)
			c.begin(all)
		}
		room := max(cold, int(c.sp.floor/16), 8)
		c.begin(generation{newFilter(room), room, timer})
	}
	g := &c.generations[len(c.generations)-1]
	if g.until = max(g.until, timer); g.add(c.hash(key)) {
		g.room--
	}
}

func (c *coldKeys) begin(g generation) {
	c.generations = append(c.generations, g)
	c.sp.held += g.memory()
}

func (c *coldKeys) mayHave(key []byte) bool {
	hash := c.hash(key)
	return slices.ContainsFunc(c.generations, func(g generation) bool { return g.mayHave(hash) })
}

// expire drops the generations whose timers are all at or before t.
func (c *coldKeys) expire(t windows.Tick) {
	c.generations = slices.DeleteFunc(c.generations, func(g generation) bool {
		if g.until <= t {
			c.sp.held -= g.memory()
		}
		return g.until <= t
	})
}
