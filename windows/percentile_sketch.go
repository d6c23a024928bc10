package windows

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"
)

// percentileSketch estimates percentiles within 1 % of their value (DDSketch): it counts the
// numbers in buckets, each of which reaches 2 % further from zero than the one before.
//
// The buckets farthest from zero are kept, maxBuckets to either side. Smaller numbers count in
// the nearest of them.
type percentileSketch struct {
	zero   uint64
	sides  [2]map[int]uint64 // times by bucket: of negative numbers, and of positive ones
	newest [2]int            // the bucket farthest from zero, where there is one
}

const (
	maxBuckets   = 2048
	bucketGrowth = 1.01 / 0.99
	leastNumber  = 0x1p-1022 // what is nearer to zero counts as zero
)

func newPercentileSketch() *percentileSketch {
	return &percentileSketch{sides: [2]map[int]uint64{{}, {}}}
}

func (s *percentileSketch) add(value []byte, times uint64) {
	v, _, _ := decodeKey(value, 0, reading{})
	if v.kind != Bigint && v.kind != Float || v.isNaN() {
		return
	}
	x, side := floatOf(&v), 1
	if x < 0 {
		x, side = -x, 0
	}
	if x < leastNumber {
		s.zero += times
		return
	}
	s.count(side, int(math.Ceil(math.Log(min(x, math.MaxFloat64))/math.Log(bucketGrowth))), times)
}

func (s *percentileSketch) count(side, bucket int, times uint64) {
	b := s.sides[side]
	if len(b) == 0 || bucket > s.newest[side] {
		s.newest[side] = bucket
		for old, n := range b {
			if least := bucket - maxBuckets + 1; old < least {
				delete(b, old)
				b[least] += n
			}
		}
	}
	b[max(bucket, s.newest[side]-maxBuckets+1)] += times
}

func (s *percentileSketch) merge(other sketch) {
	o, ok := other.(*percentileSketch)
	if !ok {
		return
	}
	s.zero += o.zero
	for side := range o.sides {
		for bucket, n := range o.sides[side] {
			s.count(side, bucket, n)
		}
	}
}

func (s *percentileSketch) clone() sketch {
	c := *s
	for side := range c.sides {
		c.sides[side] = maps.Clone(c.sides[side])
	}
	return &c
}

func (s *percentileSketch) bytes() int { return 200 + 40*(len(s.sides[0])+len(s.sides[1])) }

func (s *percentileSketch) result(f *finisher) Value {
	negative, positive := slices.Sorted(maps.Keys(s.sides[0])), slices.Sorted(maps.Keys(s.sides[1]))
	slices.Reverse(negative) // from the least number on
	n := s.zero
	for side := range s.sides {
		for _, times := range s.sides[side] {
			n += times
		}
	}
	if n == 0 {
		return Value{}
	}
	place := placeOf(f.share, n)
	for _, b := range negative {
		times := s.sides[0][b]
		if place < times {
			return FloatOf(-middle(b))
		}
		place -= times
	}
	if place < s.zero {
		return FloatOf(0)
	}
	place -= s.zero
	for _, b := range positive {
		times := s.sides[1][b]
		if place < times {
			return FloatOf(middle(b))
		}
		place -= times
	}
	return Value{}
}

// middle is as far from one end of a bucket as from the other, in parts of either.
func middle(bucket int) float64 {
	return min(math.Pow(bucketGrowth, float64(bucket))*(2/(bucketGrowth+1)), math.MaxFloat64)
}

// append writes the zeros, then for each side the number of buckets, and of each its distance
// from the one before and how many numbers it has.
func (s *percentileSketch) append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, s.zero)
	for _, side := range s.sides {
		dst = binary.AppendUvarint(dst, uint64(len(side)))
		before := 0
		for _, b := range slices.Sorted(maps.Keys(side)) {
			dst = binary.AppendUvarint(binary.AppendVarint(dst, int64(b-before)), side[b])
			before = b
		}
	}
	return dst
}

func (s *percentileSketch) read(p []byte) (rest []byte, ok bool) {
	r := partialReader{p: p}
	s.zero = r.uvarint()
	for side := range s.sides {
		n := r.uvarint()
		if n > maxBuckets {
			return nil, false
		}
		bucket := 0
		for i := range n {
			step, times := r.varint(), r.uvarint()
			bucket += int(step)
			if step > 1<<17 || step < -1<<17 || i > 0 && step <= 0 || times == 0 || times > maxRecords {
				return nil, false
			}
			s.sides[side][bucket], s.newest[side] = times, bucket
		}
		for bucket := range s.sides[side] {
			if bucket <= s.newest[side]-maxBuckets {
				return nil, false
			}
		}
	}
	return r.p, !r.bad && s.zero <= maxRecords
}
