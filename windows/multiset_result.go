package windows

import (
	"errors"
	"math"
	"slices"
)

// Errors of aggregates over multisets. ErrManyValues and ErrWholeList leave no value, ErrLongList that of the
// first ones.
var (
	ErrManyValues = errors.New("the group has too many distinct values to keep in memory; use a shorter window, smaller groups or an APPROX_ aggregate")
	ErrLongList   = errors.New("the list exceeds 10,000 values or 1 MiB, so the row contains only the first values")
	ErrWholeList  = errors.New("the group has more than 100,000 values or 8 MiB, so the aggregate is NULL; use a shorter window or smaller groups")
)

// MaxListed bounds the values of a list, and MaxWholeList those of a user aggregate.
const (
	MaxListed    = 10_000
	MaxWholeList = 100_000
)

// result evaluates an aggregate. Percentiles count numbers in quotes, too.
func (m *multiset) result(f *finisher) (Value, error) {
	if m.over {
		return Value{}, ErrManyValues
	}
	if m.sketch != nil {
		return m.sketch.result(f), nil
	}
	switch f.kind {
	case CountDistinct, ApproxDistinct:
		return BigintOf(int64(len(m.values) + m.bag.distinct())), nil
	case Lowest, Collect:
		return m.list(f)
	case MostFrequent:
		return m.mostFrequent(f.desc), nil
	}
	values, n := m.numbers(m.form == nil)
	numberAt := func(place uint64) Value { return at(values, place) }
	if m.bag != nil {
		numberAt, n = m.bag.ranked(values)
	}
	if n == 0 {
		return Value{}, nil
	}
	if f.kind != PercentileCont {
		k := placeOf(f.share, n)
		if f.desc {
			k = n - 1 - k
		}
		return numberAt(k), nil
	}
	rank := f.share * float64(n-1)
	if f.desc {
		rank = float64(n-1) - rank
	}
	below := math.Floor(rank)
	low, high := numberAt(uint64(below)), numberAt(min(uint64(below)+1, n-1))
	a, b := floatOf(&low), floatOf(&high)
	if a == b || rank == below {
		return finite(a)
	}
	return finite(a + (b-a)*(rank-below))
}

// placeOf is the place, from 0, of the first of n values by which a share of them is reached.
func placeOf(share float64, n uint64) uint64 {
	k := uint64(math.Ceil(share * float64(n)))
	if k > 1 && float64(k-1)/float64(n) >= share { // the product was rounded up
		k--
	}
	return max(k, 1) - 1
}

// numbers returns those of the values that are numbers, and how many came.
func (m *multiset) numbers(quoted bool) (values []counted, n uint64) {
	begin := func(tag byte) int {
		i, _ := slices.BinarySearchFunc(m.order(), tag, func(v counted, tag byte) int { return int(v.value[0]) - int(tag) })
		return i
	}
	values = m.values[begin(tagBelow):begin(tagNaN)]
	if texts := m.values[begin(tagString):begin(tagRecord)]; quoted && len(texts) > 0 {
		values = slices.Clone(values)
		for i := range texts {
			v := texts[i].decode()
			if v = numberOf(&v); v.kind != String {
				values = append(values, counted{string(AppendTuple(nil, v)), texts[i].times})
			}
		}
		slices.SortFunc(values, compareCounted)
	}
	for _, v := range values {
		n += v.times
	}
	return values, n
}

// at returns the value at a place, from 0, where each stands as often as it came.
func at(values []counted, place uint64) Value {
	for i := range values {
		if place < values[i].times {
			return values[i].decode()
		}
		place -= values[i].times
	}
	return Value{}
}

func (c *counted) decode() Value {
	v, _, _ := decodeKey(c.value, 0, reading{floats: true}) // it is one: AppendTuple wrote it, or readMultiset has looked
	return v
}

// exactFloat returns a bigint as a float if that loses nothing.
func exactFloat(v Value) Value {
	if i := v.Bigint(); v.kind == Bigint && -1<<53 <= i && i <= 1<<53 {
		return FloatOf(float64(i))
	}
	return v
}

func floatOf(v *Value) float64 {
	if v.kind == Bigint {
		return float64(v.Bigint())
	}
	return v.Float()
}

// list gives the lowest values in order.
func (m *multiset) list(f *finisher) (Value, error) {
	list := slices.Grow([]Value(nil), min(len(m.values), max(f.limit, 0)))
	text := 0
	for _, v := range m.order() {
		for range v.times {
			if len(list) == f.limit || f.kind == Collect && text > m.maxText() {
				if f.limit == MaxWholeList {
					return Value{}, ErrWholeList
				}
				if f.kind == Collect {
					return ArrayOf(list), ErrLongList
				}
				return ArrayOf(list), nil
			}
			list = append(list, v.decode())
			text += len(v.value)
		}
	}
	return ArrayOf(list), nil
}
