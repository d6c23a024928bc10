package unwrap

import (
	"bytes"
	"cmp"
	"maps"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/ingest/mapping/batch"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// Join replaces a driver's pairs with events that have one member for each pair, and the other members in
// which their pairs agree. reads has the members that the driver's time and fields read, in lower case.
// Pairs share an event only if they agree in those members, so no pair gets the time or unit of another.
// A repeated name begins a new event, so no value is lost.
//
// topic is the name of the pairs that lack a member for it, or "".
func (b *Batch) Join(d *definition.Driver, reads map[string]bool, arrival windows.Tick, topic string) *payload.Error {
	type group struct {
		values, shared object
		hidden         []int
	}
	var groups []*group
	var base batch.Base
	pairs, open, senML, cost := *b, map[string]*group{}, d.IsSenML(), 0
	*b = Batch{Batch: payload.Batch{Several: true}, Missing: b.Missing}

	for i, event := range pairs.Events {
		row, hidden := pairs.members(i), pairs.Hidden(i)
		if senML && row != nil && !resolveSenML(row, &base, arrival) {
			continue
		}

		for name, json := range row {
			b.Size += len(name) + len(json)
			cost += memberCost
		}
		if b.Size+cost > device.MaxExpandedReadings {
			return &payload.Error{Detail: tooLarge, TooLarge: true}
		}

		name := afterLevels(cmp.Or(textOf(row.cut(d.Pairs.Name)), topic), d.Pairs.Skip)
		value := row.cutValue(d.Pairs.Value)
		if name == "" && value != nil {
			event.Err = &payload.Error{Detail: noName(d.Pairs)}
		}
		if hidden != nil && value == nil { // a present value is the newest, so it follows the pairs
			groups = append(groups, &group{object{}, pairs.members(i), hidden})
			continue
		}
		if name == "" || value == nil {
			b.Missing = "pair of " + d.Pairs.Name + " and " + strings.Join(d.Pairs.Value, " or ")
			b.add(event, pairs.contextOf(i))
			continue
		}

		read := maps.Clone(row)
		maps.DeleteFunc(read, func(name string, _ []byte) bool { return !reads[strings.ToLower(name)] })
		key := string(read.text())
		if open[key] == nil || open[key].values[name] != nil {
			open[key] = &group{object{}, row, hidden}
			groups = append(groups, open[key])
		}
		if hidden == nil { // a group with an element is a reading in any case
			open[key].hidden = nil
		}
		open[key].values[name] = value
		maps.DeleteFunc(open[key].shared, func(name string, json []byte) bool { return !bytes.Equal(row[name], json) })
	}

	for _, g := range groups {
		b.add(payload.Event{JSON: g.values.text()}, context{g.shared, g.hidden})
	}
	return nil
}

// afterLevels returns a topic without its first n levels.
func afterLevels(topic string, n int) string {
	for ; n > 0 && topic != ""; n-- {
		_, topic, _ = strings.Cut(topic, "/")
	}
	return topic
}

func noName(p *definition.Pairs) string {
	if p.Name == definition.TopicName {
		return "the value has no name, because the message has no topic, or no level after those of 'skip'"
	}
	return "the value has no name in the member " + p.Name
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
func resolveSenML(record object, base *batch.Base, arrival windows.Tick) bool {
	const firstAbsolute = 1 << 28 // a smaller time is relative to the present
	base.Take(record.cut)
	if len(record) == 0 {
		return false
	}
	record["bn"], record["bu"] = base.Get("bn"), base.Get("bu")
	record["n"], record["u"] = record.first("n", "bn"), record.cutValue([]string{"u", "bu"})
	for _, label := range []string{"v", "s"} { // the value and the sum
		offset := base.Get("b" + label)
		if offset == nil || !record.has(label) {
			continue
		}
		if total, ok := sum(offset, record[label]); ok {
			record[label] = jsontext.AppendFloat(nil, total)
		}
	}
	record["v"] = record.cutValue([]string{"v", "vs", "vb", "vd"})
	offset := record.cut("t")
	switch t, ok := sum(base.Get("bt"), offset); {
	case !ok: // one text may be ISO 8601, and anything else is a bad time
		record["bt"] = jsontext.AppendQuoted(nil, strings.TrimSpace(textOf(base.Get("bt"))+" "+textOf(offset)))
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
