package geo

import (
	"iter"
	"math"
	"slices"

	"github.com/paulmach/orb"
	sphere "github.com/paulmach/orb/geo"
	"github.com/paulmach/orb/planar"
)

// A Budget is the number of steps that comparisons may still take. A step compares a point or an
// edge with an edge. Once the budget is negative, results mean nothing.
type Budget int

func (b *Budget) spend(steps int) bool {
	*b -= Budget(steps)
	return *b >= 0
}

// tolerance is the distance in degrees, about 0.1 micrometers, up to which a point is on an edge.
// Without it, rounding would decide whether the middle of a slanted edge is on that edge.
const tolerance = 1e-12

// earthRadius is the mean radius in meters. Package orb uses the radius at the equator.
const earthRadius = 6_371_008.8

// A place says where points lie in a shape. Places combine as bits.
type place uint8

const (
	outside  place = 1 << iota
	onBorder       // on a point, a line or the ring of a polygon
	inside         // in the interior of a polygon
)

// rings yields the edges of the shape's polygons.
func (s *Shape) rings(yield func(from, to orb.Point) bool) {
	for _, polygon := range s.polygons {
		for _, ring := range polygon {
			for i := range ring[1:] {
				if !yield(ring[i], ring[i+1]) {
					return
				}
			}
		}
	}
}

// edges yields all edges, and each lone point as an edge without length.
func (s *Shape) edges(yield func(from, to orb.Point) bool) {
	for _, p := range s.points {
		if !yield(p, p) {
			return
		}
	}
	for _, line := range s.lines {
		for i := range line[1:] {
			if !yield(line[i], line[i+1]) {
				return
			}
		}
	}
	s.rings(yield)
}

func onEdge(from, to, p orb.Point) bool {
	return planar.DistanceFromSegmentSquared(from, to, p) <= tolerance*tolerance
}

// locate returns where a point lies in the shape.
func (s *Shape) locate(p orb.Point, b *Budget) place {
	if !s.bound.Pad(tolerance).Contains(p) || !b.spend(2*s.size) {
		return outside
	}
	for from, to := range s.edges {
		if onEdge(from, to, p) {
			return onBorder
		}
	}
	if planar.MultiPolygonContains(s.polygons, p) {
		return inside
	}
	return outside
}

// trace returns where the edges of another shape lie in s: all of their points, and the stretches
// that have a length. It cuts each edge wherever the edge meets the border of s. A piece between two
// cuts lies in one place, which its middle shows.
func (s *Shape) trace(edges iter.Seq2[orb.Point, orb.Point], b *Budget) (points, stretches place) {
	var cuts []float64
	for from, to := range edges {
		if points |= s.locate(from, b); from == to {
			continue
		}
		if points |= s.locate(to, b); !b.spend(s.size) {
			break
		}
		cuts = append(cuts[:0], 0, 1)
		for c, d := range s.edges {
			cuts = appendCuts(cuts, from, to, c, d)
		}
		if slices.Sort(cuts); len(cuts) > 2 {
			points |= onBorder
		}
		length := planar.Distance(from, to)
		for i := range cuts[1:] {
			if (cuts[i+1]-cuts[i])*length > 4*tolerance {
				stretches |= s.locate(along(from, to, (cuts[i]+cuts[i+1])/2), b)
			}
		}
	}
	return points | stretches, stretches
}

// appendCuts appends the fractions of the edge a-b at which the edge c-d meets it.
func appendCuts(cuts []float64, a, b, c, d orb.Point) []float64 {
	n := len(cuts)
	for _, end := range [...]orb.Point{c, d} {
		if onEdge(a, b, end) {
			cuts = append(cuts, fraction(a, b, end))
		}
	}
	fromA, fromB := turn(c, d, a), turn(c, d, b)
	if len(cuts) == n && fromA*fromB < 0 && turn(a, b, c)*turn(a, b, d) < 0 {
		cuts = append(cuts, fromA/(fromA-fromB))
	}
	return cuts
}

// turn is positive if p is to the left of the edge a-b, and negative if p is to its right. The
// conversions keep a processor from fusing the operations, which would round them differently.
func turn(a, b, p orb.Point) float64 {
	return float64((b[0]-a[0])*(p[1]-a[1])) - float64((b[1]-a[1])*(p[0]-a[0]))
}

// fraction returns how far along the edge a-b the point lies that is nearest to p, from 0 to 1.
func fraction(a, b, p orb.Point) float64 {
	x, y := b[0]-a[0], b[1]-a[1]
	if x*x+y*y == 0 {
		return 0
	}
	return min(1, max(0, ((p[0]-a[0])*x+(p[1]-a[1])*y)/(x*x+y*y)))
}

func along(a, b orb.Point, fraction float64) orb.Point {
	return orb.Point{a[0] + fraction*(b[0]-a[0]), a[1] + fraction*(b[1]-a[1])}
}

// Within reports whether every point of x belongs to y.
func Within(x, y *Shape, b *Budget) bool {
	if box := y.bound.Pad(tolerance); !box.Contains(x.bound.Min) || !box.Contains(x.bound.Max) {
		return false
	}
	if points, _ := y.trace(x.edges, b); points&outside != 0 {
		return false
	}
	if len(x.polygons) == 0 {
		return true
	}
	// The border of x is in y, but x may surround a hole of y, or be that hole.
	if _, stretches := x.trace(y.rings, b); stretches&inside != 0 {
		return false
	}
	return !slices.ContainsFunc(x.polygons, func(p orb.Polygon) bool { return y.locate(interiorPoint(p), b) == outside })
}

// interiorPoint returns a point inside a polygon: the middle of the first stretch that a horizontal
// line has in the polygon. The line runs between the two lowest corners, so that it meets no corner.
func interiorPoint(polygon orb.Polygon) orb.Point {
	s := Shape{polygons: []orb.Polygon{polygon}}
	lowest, next := polygon[0].Bound().Bottom(), math.Inf(1)
	for from := range s.rings {
		if from[1] > lowest {
			next = min(next, from[1])
		}
	}
	y := (lowest + next) / 2
	var xs []float64
	for from, to := range s.rings {
		if (from[1] < y) != (to[1] < y) {
			xs = append(xs, along(from, to, (y-from[1])/(to[1]-from[1]))[0])
		}
	}
	if slices.Sort(xs); len(xs) < 2 { // the polygon has no area
		return polygon[0][0]
	}
	return orb.Point{(xs[0] + xs[1]) / 2, y}
}

// Intersects reports whether x and y have a point in common.
func Intersects(x, y *Shape, b *Budget) bool {
	if !x.bound.Pad(tolerance).Intersects(y.bound) {
		return false
	}
	if points, _ := y.trace(x.edges, b); points != outside {
		return true
	}
	if len(x.polygons) == 0 {
		return false
	}
	for from := range y.edges { // no borders meet, but a part of y may lie inside x
		if x.locate(from, b) != outside {
			return true
		}
	}
	return false
}

func (s *Shape) dimension() int {
	switch {
	case len(s.polygons) > 0:
		return 2
	case len(s.lines) > 0:
		return 1
	}
	return 0
}

// Overlaps reports whether two polygons share an area, two lines a stretch, or two sets of points a
// point, while neither is within the other.
func Overlaps(x, y *Shape, b *Budget) bool {
	if x.dimension() != y.dimension() || !x.bound.Pad(tolerance).Intersects(y.bound) {
		return false
	}
	var share bool
	switch points, stretches := y.trace(x.edges, b); x.dimension() {
	case 0:
		share = points&onBorder != 0
	case 1:
		share = stretches&onBorder != 0
	default:
		_, back := x.trace(y.rings, b)
		share = (stretches|back)&inside != 0 ||
			slices.ContainsFunc(x.polygons, func(p orb.Polygon) bool { return y.locate(interiorPoint(p), b) == inside })
	}
	return share && !Within(x, y, b) && !Within(y, x, b)
}

// Distance returns the meters between the nearest points of x and y, and 0 if they intersect.
func Distance(x, y *Shape, b *Budget) float64 {
	if x.size+y.size == 2 {
		return meters(x.points[0], y.points[0])
	}
	if Intersects(x, y, b) {
		return 0
	}
	return min(cornersToEdges(x, y, b), cornersToEdges(y, x, b))
}

// haversineSteps is the cost of one distance on the sphere.
const haversineSteps = 10

// cornersToEdges returns the least distance from a corner of x to an edge of y. The nearest point of
// an edge is found on a flat map that is true to scale at the corner.
func cornersToEdges(x, y *Shape, b *Budget) float64 {
	least := math.Inf(1)
	for from, to := range x.edges {
		if !b.spend(2 * haversineSteps * y.size) {
			break
		}
		for _, p := range [...]orb.Point{from, to} {
			scale := math.Cos(p.Lat() * math.Pi / 180)
			flat := func(q orb.Point) orb.Point { return orb.Point{q[0] * scale, q[1]} }
			for c, d := range y.edges {
				least = min(least, meters(p, along(c, d, fraction(flat(c), flat(d), flat(p)))))
			}
		}
	}
	return least
}

func meters(p, q orb.Point) float64 {
	d := sphere.DistanceHaversine(p, q) / orb.EarthRadius * earthRadius
	if math.IsNaN(d) { // rounding has taken the square root of a negative number
		return math.Pi * earthRadius
	}
	return d
}
