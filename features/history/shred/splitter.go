package shred

import (
	"math"

	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

const (
	// maxText is the length of the longest string that a column holds, in bytes.
	maxText = 256
	// maxObject is the length from which a payload is not split. Queries limit how many of those they parse at once.
	maxObject = 64 << 10
	// maxExact is the greatest integer up to which a float has all integers.
	maxExact = 1 << 53
	// A splitter remembers this many members of an object, with names of up to maxName bytes.
	maxRecent = 128
	maxName   = 64
)

// Plan says which columns a file gets. With the zero value, it gets none.
type Plan struct {
	Topic bool // the source is not the telemetry of devices
	// Columns are in the order of their paths.
	Columns []history.Field
}

// A Splitter splits the rows of one file, in their order.
type Splitter struct {
	// After Split, Values has a value for each column, which is NULL or has the column's type. Only a
	// Number column has a float. The strings are valid until the next call.
	Values []windows.Value
	Marks  Marks

	plan    Plan
	layout  *Layout
	walker  jsontext.Walker
	objects []object // by node.index
	open    []*object
	row     int64
	seen    uint64 // the columns whose names the row has had
	folded  []byte
}

// object is what a splitter remembers of an object in the payloads.
type object struct {
	*node
	row int64 // that had the object last
	// Devices send their members in a fixed order, so a name is usually that at the same place of the
	// previous row. Comparing it is much faster than folding it and looking it up.
	recent []member
	place  int
}

type member struct {
	name  []byte
	node  *node  // nil if the member has no column
	other uint64 // its bit in Marks.Others
}

// NewSplitter returns a splitter for a plan.
func NewSplitter(plan Plan) *Splitter {
	l := NewLayout(plan.Columns)
	return &Splitter{Values: make([]windows.Value, len(plan.Columns)), plan: plan, layout: l, objects: make([]object, l.objects)}
}

// objectOf returns the text that a query scans first for a row, or nil if the text is too long.
func objectOf(r *history.Row) []byte {
	var e sql.Envelope
	if len(r.Readings) > 0 {
		e.Readings = r.Readings
	}
	if text := payload.Object(&e, r.Body); len(text) < maxObject {
		return text
	}
	return nil
}

// Split sets the values and the marks for a row.
func (s *Splitter) Split(r *history.Row) {
	clear(s.Values)
	s.Marks = Marks{Integers: s.Marks.Integers}
	s.row, s.seen, s.open = s.row+1, 0, s.open[:0]
	s.enter(s.layout.root)
	lag, dated := measured.Lag(r, s.plan.Topic)
	if s.Marks.Lag = int64(lag); !dated || !s.walker.Walk(objectOf(r), s) || s.Marks.Others&Unsplit != 0 {
		clear(s.Values)
		s.Marks = Marks{Integers: s.Marks.Integers, Others: Unsplit}
	}
}

func (s *Splitter) enter(n *node) {
	o := &s.objects[n.index]
	o.node, o.row, o.place = n, s.row, 0
	s.open = append(s.open, o)
}

// Leave implements [jsontext.Visitor].
func (s *Splitter) Leave() { s.open = s.open[:len(s.open)-1] }

// Member implements [jsontext.Visitor]. If a name repeats, even in another case, the member that counts depends on
// the spelling in the query. So no column can have its value.
func (s *Splitter) Member(name string, v windows.Value) (enter bool) {
	switch n, other := s.find(name); {
	case n == nil:
		if !v.IsNull() {
			s.Marks.Others |= other
		}
	case n.children == nil:
		bit := uint64(1) << n.index
		if s.seen&bit != 0 || !s.set(n.index, v) {
			s.Values[n.index], s.Marks.Omitted = windows.Value{}, s.Marks.Omitted|bit
		}
		s.seen |= bit
	case s.objects[n.index].row == s.row:
		s.Marks.Others |= Unsplit
	case v.Kind() == windows.Record:
		s.enter(n)
		return true
	default:
		s.objects[n.index].row = s.row
	}
	return false
}

// find returns the node of the current object's next member, or else the member's bit in Marks.Others.
func (s *Splitter) find(name string) (n *node, other uint64) {
	o := s.open[len(s.open)-1]
	place := o.place
	if o.place++; place < len(o.recent) && string(o.recent[place].name) == name {
		return o.recent[place].node, o.recent[place].other
	}
	s.folded = appendFolded(s.folded[:0], name)
	if n = o.children[string(s.folded)]; n == nil {
		other = otherBit(o.node, s.folded)
	}
	if len(name) <= maxName && place < maxRecent && place <= len(o.recent) {
		if place == len(o.recent) {
			o.recent = append(o.recent, member{})
		}
		o.recent[place] = member{append(o.recent[place].name[:0], name...), n, other}
	}
	return n, other
}

// set gives a column a value, and reports whether the value fits.
func (s *Splitter) set(column int, v windows.Value) bool {
	t := s.plan.Columns[column].Type
	switch {
	case v.IsNull():
		return true
	case !fits(&v, t):
		return false
	case t != history.Number:
	case v.Kind() == windows.Bigint:
		s.Marks.Integers |= 1 << column
		v = windows.FloatOf(float64(v.Bigint()))
	case v.Float() == math.Trunc(v.Float()):
		s.Marks.Integers &^= 1 << column
	}
	s.Values[column] = v
	return true
}

// fits reports whether a column of a type can hold a value exactly.
func fits(v *windows.Value, t history.FieldType) bool {
	switch v.Kind() {
	case windows.Float:
		return t == history.Number
	case windows.Bigint:
		return t == history.Integer || t == history.Number && -maxExact <= v.Bigint() && v.Bigint() <= maxExact
	case windows.String:
		return t == history.Text && len(v.Str()) <= maxText
	case windows.Bit:
		return t == history.Boolean
	}
	return false
}
