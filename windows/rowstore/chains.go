package rowstore

import (
	"math"
	"math/bits"

	"github.com/gemello/gemello/windows"
)

// none stands for the number of a row that does not exist.
const none = math.MaxUint64

const (
	linkBytes  = 32
	slotBytes  = 8
	leastLinks = 16
	leastSlots = 16
)

// chains is the index of the newest rows of a log. It has no pointers.
//
// The rows with the same hash form a doubly linked list, and a hash table has the newest row of
// each list. To find a time in a long list, each link also has a jump: the d-th link of a list jumps
// back by the lowest set bit of d, as in a Fenwick tree. A search then takes O(log² n) steps.
//
// To expire rows is only to move head. A link or a slot that refers to a row before head counts
// as empty, and such slots are dropped when the table fills up. Removing each slot at once would
// cost a cache miss for each row.
type chains struct {
	sp        *space
	head, end uint64 // the rows from head to end-1 are indexed
	links     []link // a ring, indexed by the row's number
	slots     []slot // open addressing
	used      int    // slots
	base      uint64 // what the slots count from
	held      int64
}

type link struct {
	time             windows.Tick
	place            place
	prev, next, jump uint32 // distances in rows; 0 means that there is no such row
	depth            uint32
}

type slot struct {
	hash uint32
	last uint32 // the newest row minus base, plus 1; 0 in a free slot
}

func (c *chains) link(n uint64) *link { return &c.links[n&uint64(len(c.links)-1)] }

// back returns the row at a distance before n, or none if that row is not indexed.
func (c *chains) back(n uint64, distance uint32) uint64 {
	if distance == 0 || uint64(distance) > n-c.head {
		return none
	}
	return n - uint64(distance)
}

func (c *chains) next(n uint64) uint64 {
	if d := c.link(n).next; d != 0 {
		return n + uint64(d)
	}
	return none
}

// slot returns the slot of a hash, or the free slot where it belongs.
func (c *chains) slot(hash uint32) *slot {
	mask := uint32(len(c.slots) - 1)
	for i := hash & mask; ; i = (i + 1) & mask {
		if s := &c.slots[i]; s.last == 0 || s.hash == hash {
			return s
		}
	}
}

// last returns the newest row of a slot, or none.
func (c *chains) last(s slot) uint64 {
	if n := c.base + uint64(s.last) - 1; s.last != 0 && n >= c.head {
		return n
	}
	return none
}

// add indexes the row numbered end.
func (c *chains) add(hash uint32, t windows.Tick, at place) {
	if c.end-c.head == uint64(len(c.links)) {
		c.resizeLinks(max(leastLinks, 2*len(c.links)))
	}
	if 4*c.used >= 3*len(c.slots) || c.end-c.base >= math.MaxInt32 {
		c.rehash()
	}
	n, s := c.end, c.slot(hash)
	l := link{time: t, place: at, depth: 1}
	if prev := c.last(*s); prev != none {
		p := c.link(prev)
		l.prev, l.depth = uint32(n-prev), p.depth+1
		p.next = l.prev
		target := prev
		for i := bits.TrailingZeros32(l.depth); i > 0 && target != none; i-- {
			target = c.back(target, c.link(target).jump)
		}
		if target != none {
			l.jump = uint32(n - target)
		}
	} else if s.last == 0 {
		c.used++
	}
	*c.link(n) = l
	*s = slot{hash, uint32(n-c.base) + 1}
	c.end++
}

// newest returns the last row with a hash, or none.
func (c *chains) newest(hash uint32) uint64 {
	if c.head == c.end {
		return none
	}
	return c.last(*c.slot(hash))
}

// firstFrom returns the first row with a hash whose time is t or later, or none.
func (c *chains) firstFrom(hash uint32, t windows.Tick) uint64 {
	n := c.newest(hash)
	if n == none || c.link(n).time < t {
		return none
	}
	return c.rewind(n, t)
}

// lastUpTo returns the last row with a hash whose time is t or earlier, or none.
func (c *chains) lastUpTo(hash uint32, t windows.Tick) uint64 {
	n := c.newest(hash)
	if n == none || c.link(n).time <= t {
		return n
	}
	n = c.rewind(n, t+1)
	return c.back(n, c.link(n).prev)
}

// rewind goes back from row n to the first row of its list whose time is t or later.
func (c *chains) rewind(n uint64, t windows.Tick) uint64 {
	for {
		l := c.link(n)
		to := c.back(n, l.jump)
		if to == none || c.link(to).time < t {
			if to = c.back(n, l.prev); to == none || c.link(to).time < t {
				return n
			}
		}
		n = to
	}
}

// expire forgets the rows before head.
func (c *chains) expire(head uint64) {
	c.head = max(c.head, head)
	if n := int(c.end - c.head); len(c.links) > 16*leastLinks && n < len(c.links)/4 {
		c.resizeLinks(max(16*leastLinks, 1<<bits.Len(uint(n+n/2))))
		c.rehash()
	}
}

func (c *chains) resizeLinks(size int) {
	links := make([]link, size)
	for n := c.head; n < c.end; n++ {
		links[n&uint64(size-1)] = *c.link(n)
	}
	c.links = links
	c.account()
}

// rehash drops the slots of expired lists, and leaves the table at most half full.
func (c *chains) rehash() {
	live := c.liveSlots()
	c.slots, c.used = make([]slot, max(leastSlots, 1<<bits.Len(uint(2*len(live))))), len(live)
	for _, s := range live {
		s.last -= uint32(c.head - c.base)
		*c.slot(s.hash) = s
	}
	c.base = c.head
	c.account()
}

// liveSlots moves the slots that have rows to the start of the table and returns them. The table
// must be replaced afterwards.
func (c *chains) liveSlots() []slot {
	live := c.slots[:0]
	for _, s := range c.slots {
		if c.last(s) != none {
			live = append(live, s)
		}
	}
	return live
}

// reset forgets all rows and frees the memory.
func (c *chains) reset() {
	c.head, c.base, c.links, c.slots, c.used = c.end, c.end, nil, nil, 0
	c.account()
}

func (c *chains) account() {
	held := int64(linkBytes*len(c.links) + slotBytes*len(c.slots))
	c.sp.held += held - c.held
	c.held = held
}
