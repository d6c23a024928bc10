package windows

import (
	"cmp"
	"slices"
)

// mostFrequent returns the value that came most often. Of several such values, it returns the lowest, or with desc the
// highest.
func (m *multiset) mostFrequent(desc bool) Value {
	var best counted
	consider := func(c counted) {
		winsTie := c.times == best.times && (c.value > best.value) == desc
		if c.times > best.times || winsTie {
			best = c
		}
	}

	for _, c := range m.values {
		consider(c)
	}
	if m.bag != nil && m.bag.size > 0 {
		number := m.bag.mostFrequent(desc)
		consider(counted{string(AppendTuple(nil, FloatOf(floatOfOrdered(number.word)))), number.times})
	}

	if best.times == 0 {
		return Value{}
	}
	return best.decode()
}

// mostFrequent is that of a multiset for a bag that is not empty.
func (b *numberBag) mostFrequent(desc bool) (best repeatedNumber) {
	for _, n := range b.tally() {
		winsTie := n.times == best.times && (n.word > best.word) == desc
		if n.times > best.times || winsTie {
			best = n
		}
	}
	return best
}

// tally returns each different number of a bag with its count, in any order.
func (b *numberBag) tally() []repeatedNumber {
	condensed := *b
	if condensed.condense(b.size) {
		return condensed.repeated
	}

	numbers := make([]repeatedNumber, 0, b.size)
	for word, times := range b.all {
		numbers = append(numbers, repeatedNumber{word, times})
	}
	slices.SortFunc(numbers, func(x, y repeatedNumber) int { return cmp.Compare(x.word, y.word) })

	different := numbers[:1]
	for _, n := range numbers[1:] {
		if last := &different[len(different)-1]; last.word == n.word {
			last.times += n.times
		} else {
			different = append(different, n)
		}
	}
	return different
}

// countCodes is addCodes for a column that must know how often each value came. A value is looked up in its group's
// multiset only when it enters and leaves a small table, which counts the repeats in between.
func (c *column) countCodes(words []uint64, stride int, runs []Run, n *Numbers, t *texts) {
	type tally struct {
		pair    uint64 // see Numbers.pair
		record  int32  // the first with that pair
		group   int32
		repeats uint64
	}
	var recent [256]tally

	leave := func(seen *tally) {
		if seen.repeats > 0 {
			v := n.at(seen.record)
			c.keepRepeats(words[int(seen.group)*stride:], &v, seen.repeats, t)
		}
	}

	for _, r := range runs {
		for i := r.From; i < r.To; i++ {
			if !n.has(i) {
				continue
			}

			pair := n.pair(r.Group, i)
			seen := &recent[uint8(pair)+uint8(r.Group)*17]
			if seen.pair == pair {
				seen.repeats++
				continue
			}

			leave(seen)
			*seen = tally{pair: pair, record: i, group: r.Group}
			v := n.at(i)
			c.addWide(words[int(r.Group)*stride:], &v, t)
		}
	}

	for i := range recent {
		leave(&recent[i])
	}
}

// keepRepeats counts a value that a row already has some more times.
func (c *column) keepRepeats(w []uint64, v *Value, times uint64, t *texts) {
	w[0] += times

	m := c.ownMultiset(w, t)
	before := m.memory()
	if word, fits := bagged(v); fits && c.bags {
		m.bag.repeated = append(m.bag.repeated, repeatedNumber{word, times})
		m.bag.grow(1)
	} else {
		t.tuple = appendKey(t.tuple[:0], v, c.keepsFloats())
		m.add(alias(t.tuple), times)
	}
	t.bytes += m.memory() - before
}
