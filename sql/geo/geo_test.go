package geo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

func shape(t *testing.T, text string) *Shape {
	t.Helper()
	s, err := FromWKT(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return s
}

// relationsOf returns the first letters of the relations that hold: Within, Intersects, Overlaps.
func relationsOf(x, y *Shape) (letters string) {
	for i, holds := range []func(x, y *Shape, b *Budget) bool{Within, Intersects, Overlaps} {
		if b := Budget(1 << 20); holds(x, y, &b) {
			letters += "WIO"[i : i+1]
		}
	}
	return letters
}

func TestRelations(t *testing.T) {
	const (
		square = "POLYGON((0 0,10 0,10 10,0 10,0 0))"
		frame  = "POLYGON((0 0,10 0,10 10,0 10,0 0),(4 4,6 4,6 6,4 6,4 4))"
		cup    = "POLYGON((0 0,9 0,9 9,6 9,6 3,3 3,3 9,0 9))"
	)
	for _, c := range [][3]string{
		{"POINT(5 5)", square, "WI"},
		{"point ( 10   5 )", square, "WI"},
		{"POINT(5 5)", frame, ""},
		{"POINT(4 5)", frame, "WI"},
		{"POINT(0.1 0.3)", "LINESTRING(0 0,1 3)", "WI"},
		{"POINT(1 1)", "POINT(1 1)", "WI"},
		{"MULTIPOINT((1 1),(2 2))", "MULTIPOINT((1 1),(3 3))", "IO"},
		{"LINESTRING(1 8,8 8)", cup, "I"},
		{"LINESTRING(0 9,9 9)", cup, "I"},
		{"LINESTRING(1 3,8 3)", cup, "WI"},
		{"LINESTRING(-1 5,11 6)", square, "I"},
		{"LINESTRING(0 0,2 2)", "LINESTRING(0 2,2 0)", "I"},
		{"LINESTRING(0 0,2 2)", "LINESTRING(1 1,3 3)", "IO"},
		{"LINESTRING(0 0,2 2)", "LINESTRING(0 1,2 3)", ""},
		{square, square, "WI"},
		{square, "POINT(5 5)", "I"},
		{square, frame, "I"},
		{frame, square, "WI"},
		{"POLYGON((4 4,6 4,6 6,4 6))", frame, "I"},
		{"POLYGON((3 3,7 3,7 7,3 7))", frame, "IO"},
		{"POLYGON((10 0,20 0,20 10,10 10))", square, "I"},
		{"POLYGON((-1 4,11 4,11 6,-1 6))", square, "IO"},
		{"POINT(29 1)", "MULTIPOLYGON(((0 0,1 0,1 1)),((20 0,30 0,30 9)))", "WI"},
	} {
		if got := relationsOf(shape(t, c[0]), shape(t, c[1])); got != c[2] {
			t.Errorf("%s and %s: %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestRelationsOfRectanglesFollowFromTheirSides(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 7))
	rectangle := func() (r [4]int, s *Shape) {
		r[0], r[1] = rnd.IntN(5), rnd.IntN(5)
		r[2], r[3] = r[0]+1+rnd.IntN(4), r[1]+1+rnd.IntN(4)
		corner := func(x, y int) string { // sheared, so that edges are slanted and numbers are inexact
			return fmt.Sprint(13+0.01*float64(x)+0.003*float64(y), 52+0.007*float64(y)+0.001*float64(x))
		}
		return r, shape(t, "POLYGON(("+corner(r[0], r[1])+","+corner(r[2], r[1])+","+corner(r[2], r[3])+","+corner(r[0], r[3])+"))")
	}
	within := func(a, b [4]int) bool { return a[0] >= b[0] && a[1] >= b[1] && a[2] <= b[2] && a[3] <= b[3] }
	for range 2000 {
		a, x := rectangle()
		b, y := rectangle()
		shared, want := min(min(a[2], b[2])-max(a[0], b[0]), min(a[3], b[3])-max(a[1], b[1])), ""
		switch {
		case within(a, b):
			want = "WI"
		case shared > 0 && !within(b, a):
			want = "IO"
		case shared >= 0:
			want = "I"
		}
		if got := relationsOf(x, y); got != want {
			t.Fatalf("%v and %v: %q, want %q", a, b, got, want)
		}
	}
}

func TestDistances(t *testing.T) {
	const degree = earthRadius * math.Pi / 180
	for _, c := range []struct {
		x, y string
		want float64
	}{
		{"POINT(0 0)", "POINT(0 1)", degree},
		{"POINT(179.5 0)", "POINT(-179.5 0)", degree},
		{"POINT(0 0)", "POINT(180 0)", 180 * degree},
		{"POINT(5 12)", "POLYGON((0 0,10 0,10 10,0 10))", 2 * degree},
		{"POINT(5 5)", "POLYGON((0 0,10 0,10 10,0 10))", 0},
		{"LINESTRING(0 0,10 0)", "LINESTRING(5 3,5 9)", 3 * degree},
	} {
		b := Budget(1 << 20)
		if got := Distance(shape(t, c.x), shape(t, c.y), &b); math.Abs(got-c.want) > 0.01 {
			t.Errorf("%s to %s: %v, want %v", c.x, c.y, got, c.want)
		}
	}
}

func FuzzShapes(f *testing.F) {
	for _, text := range []string{"POINT(1 2)", "POLYGON((0 0,1 0,1 1),(0 0,0 0,0 0,0 0))", "GEOMETRYCOLLECTION(POINT(1 2),LINESTRING(0 0,0 0))", "POINT(NaN 1)", "POLYGON EMPTY", "SRID=4326;POINT ZM (1 2 3 4)"} {
		f.Add(text, "LINESTRING(0 0,3 3)")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		x, errX := FromExtendedWKT(a)
		y, errY := FromWKT(b)
		if errX != nil || errY != nil {
			return
		}
		relationsOf(x, y)
		budget := Budget(1 << 20)
		if d := Distance(x, y, &budget); budget >= 0 && !(d >= 0 && d <= 1.001*math.Pi*earthRadius) {
			t.Errorf("%s to %s: %v", a, b, d)
		}
	})
}
