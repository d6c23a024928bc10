package unwrap

import (
	"bytes"
	"cmp"
	"maps"
	"strconv"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// Join replaces a driver's pairs with events that have one member for each pair, and the other members in
// which their pairs agree. reads has the members that the driver's time and fields read, in lower case.
// Pairs share an event only if they agree in those members, so no pair gets the time or unit of another.
// A repeated name begins a new event, so no value is lost.
func (b *Batch) Join(d *definition.Driver, reads map[string]bool, arrival windows.Tick) *payload.Error {
	type group struct{ values, shared object }
	var groups []*group
	events, open, base, senML := b.Events, map[string]*group{}, object{}, d.IsSenML()
	b.Batch = payload.Batch{Several: true}
	for _, event := range events {
		row := parse(event.JSON)
		if senML && row != nil && !resolveSenML(row, base, arrival) {
			continue
		}
		b.Size += len(event.JSON) + len(base["bn"]) + len(base["bt"]) + len(base["bu"]) + len(base["bv"])
		if b.Size > payload.MaxConverted {
			return &payload.Error{Detail: tooLarge}
		}
		name, value := textOf(row.cut(d.Pairs.Name)), row.cutValue(d.Pairs.Value)
		if name == "" && value != nil {
			event.Err = &payload.Error{Detail: "the value has no name in the member " + d.Pairs.Name}
		}
		if name == "" || value == nil {
			b.Missing = "pair of " + d.Pairs.Name + " and " + strings.Join(d.Pairs.Value, " or ")
			b.Events = append(b.Events, event)
			continue
		}
		read := maps.Clone(row)
		maps.DeleteFunc(read, func(name string, _ []byte) bool { return !reads[strings.ToLower(name)] })
		key := string(read.text())
		if open[key] == nil || open[key].values[name] != nil {
			open[key] = &group{object{}, row}
			groups = append(groups, open[key])
		}
		open[key].values[name] = value
		maps.DeleteFunc(open[key].shared, func(name string, json []byte) bool { return !bytes.Equal(row[name], json) })
	}
	for _, g := range groups {
		maps.Copy(g.shared, g.values)
		b.Events = append(b.Events, payload.Event{JSON: g.shared.text()})
	}
	return nil
}

// cutValue removes the members that can hold the value of a pair, and returns the first value.
func (o object) cutValue(paths []string) (value []byte) {
	for _, path := range paths {
		if json := o.cut(path); json != nil && (value == nil || string(value) == "null") {
			value = json
		}
	}
	if paths[0] == "v" && string(o["q"]) == "false" { // Kepware then sends 0, or an old value
		return []byte(`["bad quality"]`) // fits no field, so the driver counts it
	}
	return value
}

// resolveSenML applies a pack's base fields to a record (RFC 8428), and leaves the record's time in bt. It
// reports false for a record of base fields alone. The base name usually names the device, so it is no prefix.
func resolveSenML(record, base object, arrival windows.Tick) bool {
	const firstAbsolute = 1 << 28 // a smaller time is relative to the present
	for _, name := range []string{"bn", "bt", "bu", "bv", "bver"} {
		if json := record.cut(name); json != nil {
			base[name] = json
		}
	}
	if len(record) == 0 {
		return false
	}
	record["bn"], record["bu"] = base["bn"], base["bu"]
	record["n"], record["u"] = record.first("n", "bn"), record.cutValue([]string{"u", "bu"})
	if v, ok := sum(base["bv"], record["v"]); ok && base.has("bv") && record.has("v") {
		record["v"] = jsontext.AppendFloat(nil, v)
	}
	record["v"] = record.cutValue([]string{"v", "vs", "vb", "vd"})
	offset := record.cut("t")
	switch t, ok := sum(base["bt"], offset); {
	case !ok: // one text may be ISO 8601, and anything else is a bad time
		record["bt"] = jsontext.AppendQuoted(nil, strings.TrimSpace(textOf(base["bt"])+" "+textOf(offset)))
	case t >= firstAbsolute:
		record["bt"] = jsontext.AppendFloat(nil, t)
	case t != 0:
		record["bt"] = jsontext.AppendFloat(nil, t+float64(arrival.Millis())/1000)
	}
	return true
}

// sum adds two members, which may be missing. It reports false unless they are numbers.
func sum(a, b []byte) (float64, bool) {
	x, errA := strconv.ParseFloat(cmp.Or(string(a), "0"), 64)
	y, errB := strconv.ParseFloat(cmp.Or(string(b), "0"), 64)
	return x + y, errA == nil && errB == nil
}
