package geo

import (
	"errors"
	"fmt"
	"strings"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/wkt"

	"github.com/gemello/gemello/windows"
)

// A Shape is a set of points, lines and polygons. It has at least one position, and never changes.
type Shape struct {
	points   []orb.Point
	lines    []orb.LineString
	polygons []orb.Polygon
	bound    orb.Bound
	size     int
}

// Size returns the number of the shape's positions.
func (s *Shape) Size() int { return s.size }

var errNoShape = errors.New("expected a GeoJSON geometry, such as the result of CreatePoint, or WKT text such as 'POINT (13.4 52.5)'")

// FromWKT reads a shape in the well-known text format.
func FromWKT(text string) (s *Shape, err error) {
	defer func() { // the text may come from a device, and the parser indexes it without checks
		if recover() != nil {
			s, err = nil, errNoShape
		}
	}()
	text = strings.Join(strings.Fields(text), " ")
	if strings.Count(strings.ToUpper(text), "COLLECTION") > 1 {
		return nil, errors.New("geometry collections cannot be nested")
	}
	g, err := wkt.Unmarshal(text)
	if err != nil {
		return nil, errNoShape
	}
	return shapeOf(g)
}

// FromGeoJSON reads a geometry, a feature or a collection of either.
func FromGeoJSON(v *windows.Value) (*Shape, error) {
	g, err := geometry(v)
	if err != nil {
		return nil, err
	}
	return shapeOf(g)
}

func member(v *windows.Value, name string) *windows.Value {
	if v.Kind() == windows.Record {
		fields := v.Record().Fields
		for i := range fields {
			if strings.EqualFold(fields[i].Name, name) {
				return &fields[i].Value
			}
		}
	}
	return &windows.Value{}
}

func geometry(v *windows.Value) (orb.Geometry, error) {
	line := func(v *windows.Value) (orb.LineString, error) { return each(v, position) }
	ring := func(v *windows.Value) (orb.Ring, error) { return each(v, position) }
	polygon := func(v *windows.Value) (orb.Polygon, error) { return each(v, ring) }
	coordinates, kind := member(v, "coordinates"), member(v, "type").Str()
	is := func(name string) bool { return strings.EqualFold(kind, name) }
	switch {
	case is("Point"):
		return position(coordinates)
	case is("LineString"):
		return line(coordinates)
	case is("Polygon"):
		return polygon(coordinates)
	case is("MultiPoint"):
		list, err := each(coordinates, position)
		return orb.MultiPoint(list), err
	case is("MultiLineString"):
		list, err := each(coordinates, line)
		return orb.MultiLineString(list), err
	case is("MultiPolygon"):
		list, err := each(coordinates, polygon)
		return orb.MultiPolygon(list), err
	case is("GeometryCollection"):
		list, err := each(member(v, "geometries"), geometry)
		return orb.Collection(list), err
	case is("FeatureCollection"):
		list, err := each(member(v, "features"), geometry)
		return orb.Collection(list), err
	case is("Feature"):
		return geometry(member(v, "geometry"))
	}
	return nil, errNoShape
}

var errCoordinates = errors.New("the coordinates of the GeoJSON geometry do not fit its type; a position is [longitude, latitude]")

func each[T any](v *windows.Value, read func(*windows.Value) (T, error)) (list []T, err error) {
	if v.Kind() != windows.Array {
		return nil, errCoordinates
	}
	elements := v.Array()
	list = make([]T, len(elements))
	for i := range elements {
		if list[i], err = read(&elements[i]); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func position(v *windows.Value) (p orb.Point, err error) {
	if v.Kind() != windows.Array || len(v.Array()) < 2 {
		return p, errCoordinates
	}
	for i := range p {
		switch n := &v.Array()[i]; n.Kind() {
		case windows.Float:
			p[i] = n.Float()
		case windows.Bigint:
			p[i] = float64(n.Bigint())
		default:
			return p, errCoordinates
		}
	}
	return p, nil
}

func shapeOf(g orb.Geometry) (*Shape, error) {
	s := &Shape{}
	if err := s.add(g); err != nil {
		return nil, err
	}
	if s.size == 0 {
		return nil, errors.New("the geometry is empty")
	}
	return s, nil
}

// add adds the parts of a geometry. It closes the rings that are open.
func (s *Shape) add(g orb.Geometry) error {
	switch g := g.(type) {
	case orb.Point:
		s.points = append(s.points, g)
		return s.cover(g)
	case orb.LineString:
		if len(g) < 2 {
			return errors.New("a line needs at least 2 points")
		}
		s.lines = append(s.lines, g)
		return s.cover(g...)
	case orb.Polygon:
		for i := range g {
			if n := len(g[i]); n > 0 && g[i][0] != g[i][n-1] {
				g[i] = append(g[i], g[i][0])
			}
			if len(g[i]) < 4 {
				return errors.New("a polygon needs at least 3 corners")
			}
			if err := s.cover(g[i]...); err != nil {
				return err
			}
		}
		if len(g) > 0 {
			s.polygons = append(s.polygons, g)
		}
	case orb.MultiPoint:
		return addAll(s, g)
	case orb.MultiLineString:
		return addAll(s, g)
	case orb.MultiPolygon:
		return addAll(s, g)
	case orb.Collection:
		return addAll(s, g)
	}
	return nil
}

func addAll[T orb.Geometry](s *Shape, parts []T) error {
	for _, part := range parts {
		if err := s.add(part); err != nil {
			return err
		}
	}
	return nil
}

// cover checks positions and extends the bounding box to them.
func (s *Shape) cover(positions ...orb.Point) error {
	for _, p := range positions {
		if err := check(p); err != nil {
			return err
		}
		if s.size++; s.size == 1 {
			s.bound = p.Bound()
		}
		s.bound = s.bound.Extend(p)
	}
	return nil
}

// check refuses a position that is not on the earth. A longitude may go beyond 180 degrees, which
// is how a shape crosses the antimeridian.
func check(p orb.Point) error {
	if p.Lat() >= -90 && p.Lat() <= 90 && p.Lon() >= -360 && p.Lon() <= 360 {
		return nil
	}
	return fmt.Errorf("latitude %g and longitude %g are not on the earth; CreatePoint takes the latitude first, while GeoJSON and WKT have the longitude first", p.Lat(), p.Lon())
}

// Point returns the GeoJSON record of a point.
func Point(latitude, longitude float64) (windows.Value, error) {
	p := orb.Point{longitude, latitude}
	return record("Point", positionValue(p)), check(p)
}

// LineString returns the GeoJSON record of the line through some points.
func LineString(points []*Shape) (windows.Value, error) {
	positions, err := positionsOf(points)
	return record("LineString", windows.ArrayOf(positions)), err
}

// Polygon returns the GeoJSON record of the polygon with some corners. It repeats the first corner
// at the end, unless the caller has.
func Polygon(corners []*Shape) (windows.Value, error) {
	ring, err := positionsOf(corners)
	if err != nil {
		return windows.Value{}, err
	}
	if corners[0].points[0] != corners[len(corners)-1].points[0] {
		ring = append(ring, ring[0])
	}
	if len(ring) < 4 {
		return windows.Value{}, errors.New("a polygon needs at least 3 corners")
	}
	return record("Polygon", windows.ArrayOf([]windows.Value{windows.ArrayOf(ring)})), nil
}

func positionsOf(points []*Shape) (positions []windows.Value, err error) {
	for i, s := range points {
		if s.size != 1 {
			return nil, fmt.Errorf("argument %d is not a point geometry", i+1)
		}
		positions = append(positions, positionValue(s.points[0]))
	}
	return positions, nil
}

func positionValue(p orb.Point) windows.Value {
	return windows.ArrayOf([]windows.Value{windows.FloatOf(p.Lon()), windows.FloatOf(p.Lat())})
}

func record(kind string, coordinates windows.Value) windows.Value {
	return windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "type", Value: windows.StringOf(kind)}, {Name: "coordinates", Value: coordinates}}})
}
