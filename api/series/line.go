package series

import (
	"cmp"
	"math"
	"slices"
)

// Summary describes a set of values.
type Summary struct {
	Count int64   `json:"count"`
	Min   float64 `json:"min"`
	Max   float64 `json:"max"`
	// Sum stops at the largest double, because JSON cannot hold an infinite number.
	Sum float64 `json:"sum"`
}

func (s *Summary) merge(o Summary) {
	if s.Count == 0 {
		*s = o
		return
	}
	s.Count += o.Count
	s.Min, s.Max = min(s.Min, o.Min), max(s.Max, o.Max)
	s.Sum = max(-math.MaxFloat64, min(s.Sum+o.Sum, math.MaxFloat64))
}

// Point describes the values in one interval of time.
type Point struct {
	// First and Last are the times of the oldest and the newest row, in milliseconds since 1970.
	First int64 `json:"first"`
	Last  int64 `json:"last"`
	Summary
}

// line holds the points of one group by the number of their interval.
type line map[int64]*Point

func (l line) add(p Point, step int64) {
	n := interval(p.First, step)
	if old := l[n]; old != nil {
		old.First, old.Last = min(old.First, p.First), max(old.Last, p.Last)
		old.merge(p.Summary)
		return
	}
	added := p // copied here, so that only a new point allocates
	l[n] = &added
}

// widen merges the points into longer intervals. The new step must be a multiple of the old step.
func (l line) widen(step int64) {
	points := l.points()
	clear(l)
	for _, p := range points {
		l.add(p, step)
	}
}

// points returns the points in the order of time.
func (l line) points() []Point {
	points := make([]Point, 0, len(l))
	for _, p := range l {
		points = append(points, *p)
	}
	slices.SortFunc(points, func(a, b Point) int { return cmp.Compare(a.First, b.First) })
	return points
}

// interval returns the number of the interval that contains a time. Interval 0 starts in 1970.
func interval(t, step int64) int64 {
	if t < 0 {
		return (t+1)/step - 1
	}
	return t / step
}

// nextStep returns the next longer interval in milliseconds, which is a multiple of step.
func nextStep(step int64) int64 {
	const second, minute, hour = 1000, 60_000, 3_600_000
	for _, round := range []int64{10, 100, second, 5 * second, 10 * second, 30 * second, minute, 5 * minute, 10 * minute, 30 * minute, hour, 3 * hour} {
		if round > step {
			return round
		}
	}
	return 2 * step
}
