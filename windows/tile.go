package windows

import "math/bits"

// tile merges the sorted slices of a window for a range of consecutive key ranks.
//
// Each slice in turn merges its rows of that range into the tile, at the place that the key's
// rank gives. The tile has two halves, because the slices before the flip are merged from the
// last to the first, and the others from the first to the last (see fold). The tile then emits
// its keys in rank order, and moves on to the lowest rank that any slice has left.
//
// The cost is one merge for each row of the window's slices, and the tile stays in the
// processor's cache. Comparing the next key of all slices for each result row would cost as much
// for a slice that lacks the key, and most slices of a large fleet lack most keys.
type tile struct {
	lay         *layout
	width       int // number of ranks
	front, back tileHalf
	texts       texts
	merged      []uint64 // scratch space for one row
}

// tileHalf has a row for each rank of a tile. A row is valid if its bit in filled is set.
type tileHalf struct {
	words  []uint64
	filled [tileRanks / 64]uint64
}

// A half of a tile has at most tileRanks rows and, unless one row is longer, tileWords words.
const (
	tileRanks = 256
	tileWords = 2048
)

// noRank is greater than the rank of any key.
const noRank = 1<<32 - 1

// fireDirect merges the slices of a window tile by tile, and keeps nothing for later windows.
func (o *Operator) fireDirect(last Tick, ws []*slice, emit func(*Result) error) error {
	t := &o.tile
	t.begin(o.sh, o.layoutOf(ws), len(o.keys.order))
	defer t.texts.reset()
	flip, fronts := o.edges.flip(last), 0
	cs := o.cursors[:0]
	for _, s := range ws {
		cs = append(cs, cursor{rows: s.rows})
		fronts += bit(s.lo < flip)
	}
	o.cursors = cs
	defer clear(cs)
	for from := uint32(0); from != noRank; {
		next := uint32(noRank)
		for i := fronts - 1; i >= 0; i-- {
			next = min(next, t.take(o.sh, &t.front, &cs[i], o.keys.rank, from))
		}
		for i := fronts; i < len(cs); i++ {
			next = min(next, t.take(o.sh, &t.back, &cs[i], o.keys.rank, from))
		}
		if err := o.fireTile(last, from, emit); err != nil {
			return err
		}
		from = next
	}
	return nil
}

// begin prepares an empty tile for rows of a layout, and for a table with a number of keys.
func (t *tile) begin(sh *shape, l *layout, keys int) {
	t.lay, t.width = l, max(1, min(keys, tileRanks, tileWords/l.stride))
	if sh.version == multisetVersion {
		t.width = 1 // each merge makes a multiset, which can be large and lives as long as the tile
	}
	if n := t.width * l.stride; len(t.front.words) < n {
		t.front.words, t.back.words = make([]uint64, n), make([]uint64, n)
	}
	if len(t.merged) != l.stride {
		t.merged = make([]uint64, l.stride)
	}
}

// take merges a slice's rows into a half of the tile that begins at the rank from. It returns the
// rank of the slice's first row after the tile, or noRank.
func (t *tile) take(sh *shape, h *tileHalf, c *cursor, rank []uint32, from uint32) uint32 {
	l, r, s := t.lay, c.rows, t.lay.stride
	for i := c.at; i < len(r.keys); i++ {
		at := int(rank[r.keys[i]] - from)
		if at >= t.width {
			c.at = i
			return from + uint32(at)
		}
		dst, src := h.words[at*s:at*s+s], r.words[i*s:i*s+s]
		if filled, b := &h.filled[at>>6], uint64(1)<<(at&63); *filled&b == 0 {
			*filled |= b
			sh.copyRow(l, dst, &t.texts, src, &r.texts)
			continue
		}
		to := dst
		if l.wide {
			to = t.merged
		}
		if h == &t.front {
			sh.mergeRow(l, to, &t.texts, src, &r.texts, dst, &t.texts)
		} else {
			sh.mergeRow(l, to, &t.texts, dst, &t.texts, src, &r.texts)
		}
		if l.wide {
			copy(dst, to)
		}
	}
	c.at = len(r.keys)
	return noRank
}

// fireTile emits the rows of the tile that begins at the rank from, and empties the tile.
func (o *Operator) fireTile(last Tick, from uint32, emit func(*Result) error) error {
	t := &o.tile
	l, s, keys := t.lay, t.lay.stride, o.keys.order[from:]
	for word := 0; word*64 < t.width; word++ {
		front, back := t.front.filled[word], t.back.filled[word]
		t.front.filled[word], t.back.filled[word] = 0, 0
		if front|back != 0 {
			o.keys.readSome(keys[word*64:], front|back)
		}
		for left := front | back; left != 0; left &= left - 1 {
			at, b := word*64+bits.TrailingZeros64(left), left&-left
			row := t.front.words[at*s : at*s+s]
			if front&b == 0 {
				row = t.back.words[at*s : at*s+s]
			} else if back&b != 0 {
				o.sh.mergeRow(l, t.merged, &t.texts, row, &t.texts, t.back.words[at*s:at*s+s], &t.texts)
				row = t.merged
			}
			if err := o.emit(last, o.keys.name(keys[at]), l, row, &t.texts, Final, 0, emit); err != nil {
				return err
			}
		}
	}
	t.texts.reset()
	return nil
}

func (t *tile) bytes() int64 { return int64(len(t.front.words)+len(t.back.words)) * 8 }
