package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/geo"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// geoStepWork is the work of a step of package geo.
const geoStepWork = 4

// geoFunctions lists the geospatial functions. Those without eval are compiled by compiler.relation.
var geoFunctions = []function{
	{name: "CreatePoint", min: 2, max: 2, numeric: true, eval: func(e *Env, x fmt.Stringer, a []windows.Value) windows.Value {
		latitude, ok := e.number(x, &a[0])
		if !ok {
			return windows.Value{}
		}
		longitude, ok := e.number(x, &a[1])
		if !ok {
			return windows.Value{}
		}
		v, err := geo.Point(latitude, longitude)
		if err != nil {
			return e.failWith(x, a[0], err)
		}
		return v
	}},
	{name: "CreateLineString", min: 2, max: -1, eval: ofPoints(geo.LineString)},
	{name: "CreatePolygon", min: 3, max: -1, eval: ofPoints(geo.Polygon)},
	{name: "ST_DISTANCE", min: 2, max: 2},
	{name: "ST_WITHIN", min: 2, max: 2},
	{name: "ST_INTERSECTS", min: 2, max: 2},
	{name: "ST_OVERLAPS", min: 2, max: 2},
}

// relations are the geospatial functions that hold only if the bounding boxes of their arguments meet.
var relations = map[string]func(x, y *geo.Shape, b *geo.Budget) bool{
	"ST_WITHIN": geo.Within, "ST_INTERSECTS": geo.Intersects, "ST_OVERLAPS": geo.Overlaps,
}

func isGeoFunction(name string) bool {
	return slices.ContainsFunc(geoFunctions, func(f function) bool { return f.name == name })
}

func ofPoints(create func([]*geo.Shape) (windows.Value, error)) func(*Env, fmt.Stringer, []windows.Value) windows.Value {
	return func(e *Env, x fmt.Stringer, a []windows.Value) windows.Value {
		points := make([]*geo.Shape, len(a))
		for i := range a {
			if points[i] = e.shape(x, a[i], plainShapes); points[i] == nil {
				return windows.Value{}
			}
		}
		v, err := create(points)
		if err != nil {
			return e.failWith(x, a[0], err)
		}
		return v
	}
}

// shapeForms says which spellings of shapes a function reads.
type shapeForms int

const (
	plainShapes    shapeForms = iota
	exportedShapes            // also those of geo.FromExtendedWKT and geo.FromLooseGeoJSON
)

// constantShape returns the shape of a constant argument, or nil.
func constantShape(arg code) (s *geo.Shape) {
	if arg.constant() {
		s, _ = (&Env{query: &Query{limits: limits{shares: 1}}}).readShape(arg.value(), exportedShapes)
	}
	return s
}

// shape reads a GeoJSON record, or text in GeoJSON or WKT. It returns nil for NULL, and with a row
// error for any other value that is no geometry.
func (e *Env) shape(x fmt.Stringer, v windows.Value, forms shapeForms) *geo.Shape {
	s, err := e.readShape(v, forms)
	if err != nil {
		e.failWith(x, v, err)
	}
	return s
}

func (e *Env) readShape(v windows.Value, forms shapeForms) (s *geo.Shape, err error) {
	if v.IsNull() || !e.spend(len(v.Str())*parseWork) || !e.copies(&v) {
		return nil, nil
	}

	if text := strings.TrimSpace(v.Str()); strings.HasPrefix(text, "{") {
		t := jsontext.Reader{Data: []byte(text)}
		if t.Value(0, 0, &v) != len(text) {
			return nil, errors.New("the text is not valid GeoJSON")
		}
	}

	switch isText := v.Kind() == windows.String; {
	case isText && forms == exportedShapes:
		s, err = geo.FromExtendedWKT(v.Str())
	case isText:
		s, err = geo.FromWKT(v.Str())
	case forms == exportedShapes:
		s, err = geo.FromLooseGeoJSON(&v)
	default:
		s, err = geo.FromGeoJSON(&v)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// relation compiles a geospatial function of two shapes.
func (c *compiler) relation(x *syntax.Call, name string) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	first, second, holds := c.shapeOf(x, 0, args[0]), c.shapeOf(x, 1, args[1]), relations[name]
	return fold(func(e *Env) windows.Value {
		a, b := first(e), second(e)
		if a == nil || b == nil || !e.spend(nodeWork) {
			return windows.Value{}
		}
		allowed := geo.Budget((MaxWork - e.work) / geoStepWork)
		if e.query == nil {
			allowed = foldWork
		}
		left, v := allowed, windows.BigintOf(0)
		if holds == nil {
			v = windows.FloatOf(geo.Distance(a, b, &left))
		} else if holds(a, b, &left) {
			v = windows.BigintOf(1)
		}
		if !e.spend(int(allowed-left) * geoStepWork) {
			return windows.Value{}
		}
		return v
	}, args...), nil
}

// shapeOf returns the function that reads an argument of a call as a shape. A constant is read only
// once, and a column of reference data once for each version.
func (c *compiler) shapeOf(x *syntax.Call, i int, arg code) func(*Env) *geo.Shape {
	read := func(e *Env) *geo.Shape { return e.shape(x, arg.eval(e), exportedShapes) }
	if s := constantShape(arg); s != nil {
		return func(*Env) *geo.Shape { return s }
	}
	for _, j := range c.tableJoins {
		if c.windowed || !usesOf(x.Args[i], j.number).rowAlone() {
			continue
		}
		at, slot := slices.Index(c.applies, j.number), len(j.shapes)
		j.shapes = append(j.shapes, c.expression(x.Args[i], arg))
		return func(e *Env) *geo.Shape {
			if at < len(e.joins) { // not while a table is being indexed
				if s := &e.joins[at]; s.row >= 0 && s.shapes[slot][s.row] != nil {
					return s.shapes[slot][s.row]
				}
			}
			return read(e)
		}
	}
	return read
}

// shapes returns the value of an expression for each row as a shape, or nil where it is none.
func (t *Table) shapes(at int, x *Expr) []*geo.Shape {
	list := make([]*geo.Shape, len(t.rows))
	t.eachRow(at, func(env *Env, row int) { list[row], _ = env.readShape(x.Eval(env), exportedShapes) })
	return list
}

// nearRows returns the rows whose shapes may meet the shape that x gives for the record.
func (e *Env) nearRows(scratch []int32, tree *geo.Index, x *Expr) []int32 {
	v := x.Eval(e)
	s, err := e.readShape(v, exportedShapes)
	if err != nil {
		e.refuseAs(errkind.Of(err), x.text, err.Error())
	}
	if s == nil {
		return scratch
	}
	return tree.Near(scratch, s)
}

// operandsOfRelation returns the arguments of a condition such as ST_WITHIN(a, b) = 1, or nil.
func operandsOfRelation(x syntax.Expr) (a, b syntax.Expr) {
	if f, g := operandsOfEquality(x); isOne(f) {
		x = g
	} else if isOne(g) {
		x = f
	}
	if f, ok := x.(*syntax.Call); ok && len(f.Args) == 2 && relations[functionName(f.Name)] != nil {
		return f.Args[0], f.Args[1]
	}
	return nil, nil
}

func isOne(x syntax.Expr) bool {
	l, ok := x.(*syntax.Literal)
	return ok && l.Value.Kind() == windows.Bigint && l.Value.Bigint() == 1
}
