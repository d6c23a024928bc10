package geo

import (
	"cmp"
	"slices"

	"github.com/paulmach/orb"
)

// An Index is an R-tree over the bounding boxes of a fixed list of shapes.
//
// The tree is packed into an array: a range of entries is sorted along the longer side of its box
// and halved, until the ranges are small. Node n has the children 2n+1 and 2n+2.
type Index struct {
	entries []entry
	boxes   []orb.Bound // by node
}

type entry struct {
	box   orb.Bound
	place int32
}

const leafEntries = 8

// NewIndex indexes shapes by their place in the list, and leaves out those that are nil.
func NewIndex(shapes []*Shape) *Index {
	x := &Index{}
	for i, s := range shapes {
		if s != nil {
			x.entries = append(x.entries, entry{s.bound, int32(i)})
		}
	}
	if len(x.entries) > 0 {
		x.pack(0, x.entries)
	}
	return x
}

func (x *Index) pack(node int, entries []entry) {
	box := entries[0].box
	for _, e := range entries {
		box = box.Union(e.box)
	}
	x.boxes = append(x.boxes, make([]orb.Bound, max(0, node+1-len(x.boxes)))...)
	if x.boxes[node] = box; len(entries) <= leafEntries {
		return
	}
	axis := 0
	if box.Max[1]-box.Min[1] > box.Max[0]-box.Min[0] {
		axis = 1
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.box.Center()[axis], b.box.Center()[axis]) })
	x.pack(2*node+1, entries[:len(entries)/2])
	x.pack(2*node+2, entries[len(entries)/2:])
}

// Near returns the places of the shapes whose boxes meet the box of s, in ascending order. It
// reuses the memory of scratch.
func (x *Index) Near(scratch []int32, s *Shape) []int32 {
	if len(x.entries) == 0 {
		return scratch[:0]
	}
	found := x.search(scratch[:0], 0, x.entries, s.bound.Pad(tolerance))
	slices.Sort(found)
	return found
}

func (x *Index) search(found []int32, node int, entries []entry, box orb.Bound) []int32 {
	switch {
	case !box.Intersects(x.boxes[node]):
	case len(entries) > leafEntries:
		found = x.search(found, 2*node+1, entries[:len(entries)/2], box)
		found = x.search(found, 2*node+2, entries[len(entries)/2:], box)
	default:
		for _, e := range entries {
			if box.Intersects(e.box) {
				found = append(found, e.place)
			}
		}
	}
	return found
}
