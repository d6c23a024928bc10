package change

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql/fields"
)

// FieldsRead returns the top-level payload fields that a pipeline names, in lower case, by source.
func (ed *Editor) FieldsRead(d *pipelines.Definition) map[string][]string {
	t, _ := ed.catalog.Compile(d) // a definition that does not compile reads nothing
	all := map[string][]string{}
	for _, l := range fields.Links(d.Query, t.Plan, resource.Link{}) {
		if l.Field != "" && l.Field != resource.AnyField {
			all[l.Name] = append(all[l.Name], strings.ToLower(l.Field))
		}
	}
	return all
}

func fieldsExcept(all, others []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(f string) bool { return slices.Contains(others, f) })
}

// fieldEntries notes which fields an edit replaces. If a type keeps the old name, nothing else shows a rename.
func (ed *Editor) fieldEntries(d *pipelines.Definition, values map[string][]byte) []settings.Entry {
	const maxReplaced = 200
	before, after := ed.FieldsRead(new(ed.catalog.Stored(d.Name)))[resource.Devices], ed.FieldsRead(d)[resource.Devices]
	if slices.Equal(before, after) {
		return nil
	}
	edits, dropped := settings.FieldEditsOf(values, d.Name), fieldsExcept(before, after)
	for _, field := range slices.Clone(dropped) { // a field can be renamed twice
		dropped = append(dropped, fieldsExcept(edits.Replaced[field], dropped)...)
		delete(edits.Replaced, field)
	}
	for _, field := range after {
		if former, added := edits.Replaced[field]; added || !slices.Contains(before, field) {
			former = append(fieldsExcept(former, dropped), dropped...)
			edits.Replaced[field] = former[max(len(former)-maxReplaced, 0):]
		}
	}
	value, _ := json.Marshal(edits) // strings always have a JSON form
	return []settings.Entry{{Key: settings.PipelineFields + d.Name, Value: value}}
}

// renameWarnings warns if an edit replaces a field by another that the oldest records of the open windows lack.
// [Runner.UnknownFields] misses that, because the newest records already have a renamed field.
func (ed *Editor) renameWarnings(ctx context.Context, d *pipelines.Definition, cores []streams.CommittedCore) (list []string) {
	ctx, cancel := context.WithTimeout(ctx, inspect.FieldTimeout)
	defer cancel()
	stored := ed.catalog.Stored(d.Name)
	before, after := ed.FieldsRead(&stored), ed.FieldsRead(d)
	for _, source := range slices.Sorted(maps.Keys(after)) {
		dropped, added := fieldsExcept(before[source], after[source]), fieldsExcept(after[source], before[source])
		if len(dropped) == 0 || len(added) == 0 || !hasWindows(ed.catalog.Plan(&stored)) {
			continue
		}
		topic, remedy := source, "repair the topic's writer"
		if source == resource.Devices {
			topic, remedy = ed.Topics.DeviceLog, "reread the type"
		}
		starts := map[int32]int64{}
		for _, core := range cores {
			if core.Topic == topic {
				starts[core.Partition] = core.Offset
				for _, at := range core.Entries(d.Name) {
					starts[core.Partition] = min(starts[core.Partition], at.Rewind)
				}
			}
		}
		sample, err := ed.inspector.SampleFields(ctx, topic, starts, d.Payload(), nil)
		if err != nil {
			continue // a warning is not worth failing the request
		}
		for _, field := range added {
			if i := slices.IndexFunc(dropped, func(old string) bool { return sample.HasWithout(old, field) }); i >= 0 {
				list = append(list, fmt.Sprintf("the open windows of the pipeline %s have records with the field %s and without %s, so their rows can be incomplete; "+
					"if you have renamed the field, read both names with COALESCE, or %s and then repair the pipeline", d.Name, dropped[i], field, remedy))
			}
		}
	}
	return list
}
