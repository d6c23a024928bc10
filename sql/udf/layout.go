package udf

import (
	"slices"
	"strings"
	"unsafe"

	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A layout is a list of member names that is common in the rows or states of an actor.
//
// The interpreter describes the members of an object by a shape, which objects with the same members share.
// Building a shape member by member takes longer than a simple handler, and the shape is lost with the
// call's heap. So an actor's snapshot has a shape for each layout, and a call only fills in the values.
// Scripts cannot observe shapes, and the interpreter copies a shared shape before changing it.
type layout struct {
	names []string
	atoms []qjs.TJSAtom
	shape *qjs.TJSShape // nil until the layout is part of the snapshot
}

// layouts are the layouts of one actor on one machine.
type layouts struct {
	all     []layout
	misses  int  // objects without a layout
	pending bool // the snapshot lacks the last layout
}

const (
	maxLayouts       = 12
	maxLayoutMembers = 64
	// sampleEvery selects the misses that become layouts. Each new layout costs a new snapshot, so rare lists
	// of names should get none. The number is a prime, so that each of a call's objects gets its turn.
	sampleEvery = 101
)

// find returns the shape for the names of the fields, or nil.
func (l *layouts) find(fields []windows.Field) *qjs.TJSShape {
	if l == nil {
		return nil
	}
	for i := range l.all {
		if slices.EqualFunc(l.all[i].names, fields, func(name string, f windows.Field) bool { return name == f.Name }) {
			return l.all[i].shape
		}
	}
	l.misses++
	if l.misses%sampleEvery == 0 && len(l.all) < maxLayouts && len(fields) <= maxLayoutMembers {
		l.add(fields)
	}
	return nil
}

func (l *layouts) add(fields []windows.Field) {
	var names []string
	for _, f := range fields {
		if !isSimpleName(f.Name) || slices.Contains(names, f.Name) {
			return
		}
		names = append(names, strings.Clone(f.Name))
	}
	l.all, l.pending = append(l.all, layout{names: names}), true
}

// isSimpleName reports whether a name is short, needs no escapes in JSON, and keeps its place in an
// object. JavaScript moves the names that are numbers to the front.
func isSimpleName(name string) bool {
	special := func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
	return len(name) <= maxName && strings.Trim(name, "0123456789") != "" && !strings.ContainsFunc(name, special)
}

// of returns the layout of an object, or nil if the object has none or a script has changed its members.
func (l *layouts) of(object value) *layout {
	for i := 0; l != nil && i < len(l.all); i++ {
		if l.all[i].shape == shapeOf(object) {
			return &l.all[i]
		}
	}
	return nil
}

// newLayouts makes the shapes of empty objects and of dates. An object that is never freed keeps each
// shape alive.
func (m *machine) newLayouts() *layouts {
	m.newObject()
	m.date(0)
	return &layouts{}
}

// addShapes adds the pending layouts to a program's snapshot. It must not load the script again: that can
// take so long that the watchdog ends the machine, and the next machine would learn the same layout.
func (m *machine) addShapes(p *program, c *sql.UserCall, bounds limits) {
	bounds.repeatable = false // a fault would leave shapes that the snapshot lacks
	m.restore(p.snapshot, c, bounds)
	for i := range p.layouts.all {
		l := &p.layouts.all[i]
		if l.shape != nil {
			continue
		}
		model := m.newObject()
		for _, name := range l.names {
			m.define(model, name, null)
		}
		l.shape = shapeOf(model)
		for _, member := range m.members(model) {
			l.atoms = append(l.atoms, member.Fatom)
		}
	}
	m.cached -= p.snapshot.size
	p.snapshot, p.layouts.pending = m.snapshot(true), false
	m.cached += p.snapshot.size
}

// record converts the fields of a SQL record to an object.
func (m *machine) record(fields []windows.Field) value {
	object, shape := m.newObject(), m.actor.layouts.find(fields)
	if shape == nil {
		for i := range fields {
			m.define(object, fields[i].Name, m.argument(&fields[i].Value))
		}
		return object
	}
	o := at[qjs.TJSObject](pointerOf(object))
	if shape.Fprop_size > shapeOf(object).Fprop_size {
		o.Fprop = qjs.Xjs_realloc(m.tls, m.context, o.Fprop, qjs.Tsize_t(uintptr(shape.Fprop_size)*slotBytes))
	}
	slots := unsafe.Slice(at[value](o.Fprop), len(fields))
	for i := range fields {
		slots[i] = m.argument(&fields[i].Value)
	}
	// The shape comes last, because the collector reads as many slots as the shape has members.
	o.Fshape = addressOf(shape)
	at[qjs.TJSMallocBlockHeader](o.Fshape-unsafe.Sizeof(qjs.TJSMallocBlockHeader{})).Fref_count++
	return object
}
