package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// twinColumns are members of twins that messages hardly have, so that a join needs no alias for them.
var twinColumns = []Column{{Name: "deviceId", Type: syntax.TypeText}, {Name: "tags"}, {Name: "latest"}, {Name: "connectionState"}, {Name: "lastActivityTime"}}

// scan returns the relation of a source.
func (b *binder) scan(item *syntax.SourceItem) *relation {
	at, source := item.Pos, b.sourceTables[item].Source
	r := &relation{block: b.readsSource(at, source)}
	r.block.scans = true
	add := func(c Column, hidden bool) {
		if c.Path == nil {
			c.Path = []string{c.Name}
		}
		x := ownField(at, c.Path)
		if c.AlsoFlat {
			x, c.Path = firstOfAll(x, ownField(at, []string{c.Name})), nil
		}
		switch {
		case c.isClock && source != DevicesSource:
			x, c.Path = &syntax.Call{Pos: at, Name: "System.Timestamp", OfRecord: true}, nil
		case c.isClock:
			x, c.Path = ownField(at, []string{syntax.MeasuredColumn}), nil
		case c.isPeriodBound(): // needs no conversion
		case !hidden && (c.Type != syntax.TypeText || !syntax.EqualNames(c.Name, builtinNames[builtinDevice])):
			x = b.listedField(x, c.Type)
			if c.HasNumbers {
				b.numberTexts[x] = c.Name
			}
		}
		r.columns = append(r.columns, column{name: c.Name, x: b.typed(x, c.Type), path: c.Path, hidden: hidden})
	}
	for _, c := range b.sourceTables[item].Columns {
		add(c, !b.postgres)
	}
	b.charge(at, len(r.columns))
	fields := wholeRecord(at)
	fields.ofTwins = source == syntax.TwinsSource
	if fields.ofTwins {
		for _, c := range twinColumns {
			add(c, true)
		}
	} else {
		for _, c := range Builtins(source == DevicesSource) {
			if len(c.Path) == 1 && c.Type != windows.Record {
				add(Column{Name: c.Path[0], Type: syntax.TypeOf(c.Type)}, true)
			}
		}
		add(Column{Name: syntax.MeasuredText, Type: syntax.TypeTimestamp, Path: []string{syntax.MeasuredColumn}}, true)
		if source != DevicesSource {
			for _, c := range LabelColumns() {
				add(c, true)
			}
		}
	}
	if b.postgres {
		fields.x, fields.hidden = nil, true
		fields.open = func(at syntax.Pos, path []string) syntax.Expr {
			if len(path) > 1 && syntax.EqualNames(path[0], "payload") && source != DevicesSource {
				path = path[1:] // as for the devices, this reaches a field that a column hides
			}
			return ownField(at, path)
		}
	} else if source == DevicesSource {
		fields.open = func(at syntax.Pos, path []string) syntax.Expr {
			if len(path) == 1 && syntax.EqualNames(path[0], "time") {
				b.warnOnce(at, "time is a field of the payload here, and NULL in messages without that field; "+
					"write $time for the time of measurement, or payload.time for the field, or run a query for PostgreSQL with --dialect postgres")
			}
			return ownField(at, path)
		}
	}
	r.columns = append(r.columns, fields)
	return r
}
