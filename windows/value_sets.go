package windows

import (
	"errors"
	"slices"
)

// maxValueSets bounds a ValueSets, at about 100,000 numbers. It is lower than maxMultiset because
// a sliding window evaluates its values for every record.
const maxValueSets = 8 << 20

// ErrManySlidingValues is the error of the aggregates that need a [ValueSets] which is full.
var ErrManySlidingValues = errors.New("the sliding window of the group has had more than 8 MiB of distinct values, or a list of more than 10,000 values or 1 MiB; " +
	"use a shorter window, smaller groups or HoppingWindow")

// ValueSets has the values in a sliding window that distinct counts, percentiles and long lists
// need. Each set is a sorted multiset that partials enter and leave.
type ValueSets struct {
	sets []multiset // by Aggregator.held
}

// NeedsValueSets reports whether FinishMerged needs a ValueSets.
func (a *Aggregator) NeedsValueSets() bool { return len(a.held) > 0 }

// NewValueSets returns empty sets.
func (a *Aggregator) NewValueSets() *ValueSets {
	v := &ValueSets{sets: make([]multiset, len(a.held))}
	for i := range v.sets {
		v.sets[i].sorted = true
	}
	return v
}

// Full reports whether the sets have given up their values. They then stay full.
func (v *ValueSets) Full() bool { return v.sets[0].over }

// SetFull gives up the values.
func (v *ValueSets) SetFull() {
	for i := range v.sets {
		v.sets[i] = multiset{over: true}
	}
}

// Bytes returns about how much memory the sets take.
func (v *ValueSets) Bytes() (bytes int) {
	for i := range v.sets {
		bytes += v.sets[i].bytes
	}
	return bytes
}

// Enter adds the values of the i-th partial of p, which is sealed. Merges do not change those values.
func (a *Aggregator) Enter(v *ValueSets, p *Partials, i int) {
	for n, column := range a.held {
		from, m := a.values(p, i, column), &v.sets[n]
		if from == nil || v.Full() {
			continue
		}
		for _, x := range from.values {
			if at, found := slices.BinarySearchFunc(m.values, x, compareCounted); found {
				m.values[at].times += x.times
			} else if m.bytes += len(x.value) + countedBytes; m.bytes <= maxValueSets {
				m.values = slices.Insert(m.values, at, x)
			}
		}
		long := a.sh.cols[column].limit == MaxListed+1 && (len(m.values) > MaxListed || m.bytes-len(m.values)*countedBytes > maxList)
		if from.over || long || v.Bytes() > maxValueSets {
			v.SetFull()
		}
	}
}

// Leave takes out the values that Enter has added.
func (a *Aggregator) Leave(v *ValueSets, p *Partials, i int) {
	for n, column := range a.held {
		from, m := a.values(p, i, column), &v.sets[n]
		if from == nil {
			continue
		}
		for _, x := range from.values {
			at, found := slices.BinarySearchFunc(m.values, x, compareCounted)
			if !found { // the sets are full
				break
			}
			if m.values[at].times -= x.times; m.values[at].times > 0 {
				continue
			}
			if m.bytes -= len(x.value) + countedBytes; at == 0 { // as in every list by time
				m.values[0], m.values = counted{}, m.values[1:]
			} else {
				m.values = slices.Delete(m.values, at, at+1)
			}
		}
	}
}
