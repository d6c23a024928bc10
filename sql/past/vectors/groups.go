package vectors

import (
	"math"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// key is an expression of GROUP BY.
type key struct {
	term
	vector *history.Vector // of the current page
}

// cacheBits gives the cache of groups room for the minutes of a day.
const cacheBits = 12

// grouper is the part of a [Leaf] that cuts rows into runs, which are consecutive rows of one group.
//
// Files are sorted by device and time, so a run of a query by device or by window is long, and its group is
// looked up once. Where runs are short, a cache saves building and hashing the key. The cache is by the codes
// of the keys, which mean something else in the next page.
type grouper struct {
	codes    []int32 // one for each row, which stands for all of its keys; nil if all rows have the same keys
	combined []int32 // the memory of codes for several keys
	times    []int64 // nil if all rows are in the slice below
	lo, hi   int64   // the slice (lo, hi] of the previous run

	runs  []windows.Run
	tuple []byte
	cache *[1 << cacheBits]cachedGroup
	epoch uint64 // of the entries that are valid
}

type cachedGroup struct {
	epoch       uint64
	lo          int64
	code, group int32
}

// loadKeys reads the keys, and adds to unfit the rows whose group it cannot find.
func (l *Leaf) loadKeys(unfit *history.RowSet) (err error) {
	l.codes = nil
	count := int64(1) // of the different codes
	for i := range l.keys {
		k := &l.keys[i]
		if k.vector, err = l.page.vector(k.term); err != nil {
			return err
		}
		if err := l.page.addUnknown(unfit, k.term); err != nil {
			return err
		}
		switch v := k.vector; {
		case v.Codes == nil: // the key is NULL in the other rows
			unfit.Or(&v.Present)
		case count*int64(v.NullCode+1) > math.MaxInt32:
			*unfit = l.page.All
		case l.codes == nil:
			l.codes, count = v.Codes, int64(v.NullCode+1)
		default:
			l.combined = resized(l.combined, len(v.Codes))
			for row, code := range v.Codes {
				l.combined[row] = l.codes[row] + code*int32(count)
			}
			l.codes, count = l.combined, count*int64(v.NullCode+1)
		}
	}
	return nil
}

// beginGroups prepares addRows. It reads the times only if the page has rows of several slices.
func (l *Leaf) beginGroups() error {
	if l.cache == nil {
		l.cache = new([1 << cacheBits]cachedGroup)
	}
	if l.epoch, l.times = l.epoch+1, nil; l.window == nil {
		return nil
	}
	b := l.page.bounds(l.page.clock())
	if l.enter(min(max(b.MinInt, int64(windows.MinTick)), int64(windows.MaxTick))); b.MinInt > l.lo && b.MaxInt <= l.hi {
		return nil
	}
	v, err := l.page.vector(l.page.clock())
	if err == nil {
		l.times = v.Ints
	}
	return err
}

// enter moves to the slice of a time.
func (l *Leaf) enter(t int64) {
	if size := l.hi - l.lo; l.tumbles && size > 0 { // much faster than the general case below
		into := (t - 1 - l.lo) % size
		if into < 0 {
			into += size
		}
		l.lo = t - 1 - into
		l.hi = l.lo + size
		return
	}
	lo, hi := l.window.Slice(windows.Tick(t))
	l.lo, l.hi = int64(lo), int64(hi)
}

// addRows cuts the rows [from, to) into runs.
func (l *Leaf) addRows(from, to int) error {
	for from < to {
		var code int32
		if l.codes != nil {
			code = l.codes[from]
		}
		if l.times != nil && (l.times[from] <= l.lo || l.times[from] > l.hi) {
			l.enter(l.times[from])
		}
		const mix = 0x9e3779b97f4a7c15
		cached := &l.cache[(uint64(l.lo)*mix+uint64(code))*mix>>(64-cacheBits)]
		if cached.epoch != l.epoch || cached.lo != l.lo || cached.code != code {
			group, full, err := l.groups.Find(windows.Tick(l.lo), l.tupleOf(from))
			if err != nil {
				return err
			}
			if *cached = (cachedGroup{l.epoch, l.lo, code, group}); full {
				l.runs = append(l.runs, windows.Run{Group: group, From: int32(from), To: int32(from + 1)})
				l.addRuns()
				if err := l.groups.Flush(); err != nil {
					return err
				}
				from++
				continue
			}
		}
		end := l.runEnd(from+1, to, code)
		l.runs = append(l.runs, windows.Run{Group: cached.group, From: int32(from), To: int32(end)})
		from = end
	}
	return nil
}

// runEnd returns the first of the rows [i, to) that has another code or lies in another slice, or else to.
func (l *Leaf) runEnd(i, to int, code int32) int {
	codes, times := l.codes, l.times
	first, span := l.lo+1, uint64(l.hi-l.lo)
	switch {
	case codes == nil && times == nil:
		return to
	case times == nil:
		for codes = codes[:to]; i < len(codes) && codes[i] == code; {
			i++
		}
	case codes == nil:
		for times = times[:to]; i < len(times) && uint64(times[i]-first) < span; {
			i++
		}
	default:
		for codes, times = codes[:to], times[:to]; i < len(codes) && codes[i] == code && uint64(times[i]-first) < span; {
			i++
		}
	}
	return i
}

// tupleOf returns the key of a row.
func (l *Leaf) tupleOf(row int) []byte {
	l.tuple = l.tuple[:0]
	for _, k := range l.keys {
		var v windows.Value
		if k.vector.Codes != nil {
			v = valueOfCode(k.vector, k.vector.Codes[row], k.origin)
		}
		l.tuple = windows.AppendTuple(l.tuple, v)
	}
	return l.tuple
}

func (l *Leaf) addRuns() {
	if len(l.runs) > 0 {
		l.groups.Add(l.runs, l.numbers)
		l.runs = l.runs[:0]
	}
}
