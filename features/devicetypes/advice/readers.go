package advice

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

const timeColumn = "$time"

// ChangedFields returns the fields whose values or meaning may differ after an edit, and $time if the
// times may differ. old is nil for a new type.
func ChangedFields(old, now *definition.Type) (changed []string) {
	old = cmp.Or(old, &definition.Type{})
	reread := old.Devices != now.Devices || old.Priority != now.Priority ||
		!slices.EqualFunc(old.Drivers, now.Drivers, sameEvents)
	differs := func(of func(definition.Driver) string) bool {
		return reread || !slices.EqualFunc(old.Drivers, now.Drivers, func(a, b definition.Driver) bool { return of(a) == of(b) })
	}
	for _, name := range slices.Concat(now.FieldNames(), old.FieldNames()) {
		if !slices.Contains(changed, name) && (!sameValues(old.Field(name), now.Field(name)) || differs(func(d definition.Driver) string { return d.Select[name] })) {
			changed = append(changed, name)
		}
	}
	timed := slices.ContainsFunc(slices.Concat(old.Drivers, now.Drivers), func(d definition.Driver) bool {
		return d.Time != "" || d.MaxAge != "" || d.Envelope == definition.LoRaWAN || d.Pairs != nil
	})
	if timed && differs(func(d definition.Driver) string { return d.Time + "\x00" + d.Zone + "\x00" + d.MaxAge }) {
		changed = append(changed, timeColumn)
	}
	return changed
}

func sameEvents(a, b definition.Driver) bool {
	return a.When == b.When && a.Payload() == b.Payload() && a.Envelope == b.Envelope && a.Each == b.Each && reflect.DeepEqual(a.Pairs, b.Pairs)
}

func sameValues(a, b *definition.Field) bool {
	return a != nil && b != nil && a.Name == b.Name && a.Kind == b.Kind && a.Unit == b.Unit && reflect.DeepEqual(a.Min, b.Min) && reflect.DeepEqual(a.Max, b.Max)
}

// Readers returns a sentence for each pipeline and rule that reads some of the changed fields.
func Readers(changed []string, running []pipeline.Definition, rules []alarm.Stored) (list []string) {
	if len(changed) == 0 {
		return nil
	}
	add := func(reader string, names []string, queries []*sql.Query) {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return !slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.FromDevices && q.ReadsMember(name) })
		})
		if len(names) > 0 {
			list = append(list, fmt.Sprintf("%s reads %s, which the type changes for new messages", reader, strings.Join(names, ", ")))
		}
	}
	for i := range running {
		d, names := &running[i], changed
		if d.Format != pipeline.JSON { // it gets the bytes that were sent
			names = slices.DeleteFunc(slices.Clone(changed), func(name string) bool { return name != timeColumn })
		}
		queries, _ := pipelines.Compile(d, false) // a pipeline that does not compile does not run
		add("the pipeline "+d.Name, names, sql.Leaves(queries))
	}
	for i := range rules {
		r := &rules[i]
		var queries []*sql.Query
		for _, text := range []string{r.When, r.Clear, r.Key, r.TimestampBy} {
			if x := compile(&r.Rule, text); x != nil {
				queries = append(queries, x.Query)
			}
		}
		add("the alarm rule "+r.Name, changed, queries)
	}
	return list
}

// compile returns nil unless the text is an expression of a rule that reads devices.
func compile(r *alarm.Rule, text string) *sql.Expression {
	if text == "" || !r.ReadsDevices() {
		return nil
	}
	x, _ := sql.CompileExpression(text, sql.DevicesSource, sql.AsReading)
	return x
}
