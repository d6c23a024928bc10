package bench

import (
	"math"
	"math/bits"
	"slices"
	"time"
)

// latencies counts durations in buckets that are 1/32 of their value wide, in a
// fixed space.
type latencies struct {
	counts [64 * 32]int64
	n      int64
}

func (l *latencies) add(d time.Duration) {
	l.counts[bucketOf(d)]++
	l.n++
}

func bucketOf(d time.Duration) int {
	v := uint64(max(0, d))
	if v < 32 {
		return int(v)
	}
	e := bits.Len64(v) - 6 // v>>e has six bits
	return (e+1)*32 + int(v>>e&31)
}

// quantile returns the middle of the bucket that the q-th part falls into, 0
// without measurements.
func (l *latencies) quantile(q float64) time.Duration {
	rank := min(int64(q*float64(l.n)), l.n-1)
	for i, c := range l.counts {
		if rank -= c; rank < 0 && c > 0 {
			if i < 32 {
				return time.Duration(i)
			}
			e := i/32 - 1
			return time.Duration(uint64(32+i%32)<<e + 1<<e/2)
		}
	}
	return 0
}

func (l *latencies) merge(o *latencies) {
	for i, c := range o.counts {
		l.counts[i] += c
	}
	l.n += o.n
}

// Latencies is a histogram for the workloads in the packages below this one. The zero value is empty.
type Latencies struct{ l latencies }

// Add counts a duration. A negative duration counts as 0.
func (l *Latencies) Add(d time.Duration) { l.l.add(d) }

// Quantile returns a quantile to within 2 percent, or 0 if the histogram is empty.
func (l *Latencies) Quantile(q float64) time.Duration { return l.l.quantile(q) }

// times are so few that each is kept.
type times []time.Duration

func (t times) String() string {
	b := []byte{'['}
	for i, d := range t {
		if i > 0 {
			b = append(b, ' ')
		}
		b = append(b, d.Round(time.Millisecond).String()...)
	}
	return string(append(b, ']'))
}

// quantile returns the smallest time that the q-th part does not exceed, 0 without any.
func (t times) quantile(q float64) time.Duration {
	if len(t) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(t))
	return sorted[max(0, int(math.Ceil(q*float64(len(t))))-1)]
}

// Median returns the middle value, the upper of two, or 0 if there are no values.
func Median(v []float64) float64 {
	if len(v) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(v))
	return s[len(s)/2]
}

func micros(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 }
