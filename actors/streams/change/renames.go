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
	all := map[string][]string{}
	for _, l := range fields.Links(d.Query, ed.catalog.Plan(d), resource.Link{}) {
		if l.Field != "" && l.Field != resource.AnyField {
			all[l.Name] = append(all[l.Name], strings.ToLower(l.Field))
		}
	}
	return all
}

func fieldsExcept(all, others []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(f string) bool { return slices.Contains(others, f) })
}

// maxReplaced bounds the former names that the hub keeps for one field.
const maxReplaced = 200

// fieldEntries notes which fields an edit replaces. If a type keeps the old name, nothing else shows a rename.
func (ed *Editor) fieldEntries(d *pipelines.Definition, values map[string][]byte) []settings.Entry {
	stored := ed.catalog.Stored(d.Name)
	before := ed.FieldsRead(&stored)[resource.Devices]
	after := ed.FieldsRead(d)[resource.Devices]
	if slices.Equal(before, after) {
		return nil
	}

	// A field can be renamed twice, so a dropped field passes on the names that it had replaced.
	edits := settings.FieldEditsOf(values, d.Name)
	dropped := fieldsExcept(before, after)
	for _, field := range slices.Clone(dropped) {
		dropped = append(dropped, fieldsExcept(edits.Replaced[field], dropped)...)
		delete(edits.Replaced, field)
	}

	// One edit can add the new name, and a later edit drop the old name.
	for _, field := range after {
		former, addedEarlier := edits.Replaced[field]
		if addedEarlier || !slices.Contains(before, field) {
			former = append(fieldsExcept(former, dropped), dropped...)
			edits.Replaced[field] = former[max(len(former)-maxReplaced, 0):]
		}
	}

	value, _ := json.Marshal(edits) // strings always have a JSON form
	return []settings.Entry{{Key: settings.PipelineFields + d.Name, Value: value}}
}

// renameWarnings warns if an edit replaces a field by another that the oldest records of the open windows lack.
// [inspect.Inspector.UnknownFields] misses that, because the newest records already have a renamed field.
func (ed *Editor) renameWarnings(ctx context.Context, d *pipelines.Definition, cores []streams.CommittedCore) (list []string) {
	stored := ed.catalog.Stored(d.Name)
	if !hasWindows(ed.catalog.Plan(&stored)) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, inspect.FieldTimeout)
	defer cancel()

	before, after := ed.FieldsRead(&stored), ed.FieldsRead(d)
	for _, source := range slices.Sorted(maps.Keys(after)) {
		dropped := fieldsExcept(before[source], after[source])
		added := fieldsExcept(after[source], before[source])
		if len(dropped) == 0 || len(added) == 0 {
			continue // a rename does both
		}

		topic := source
		remedy := "repair the topic's writer"
		if source == resource.Devices {
			topic = ed.Topics.DeviceLog
			remedy = "reread the type"
		}
		sample, err := ed.inspector.SampleFields(ctx, topic, rewindOffsets(cores, d.Name, topic), d.Payload(), nil)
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

// rewindOffsets returns where the records of a pipeline's open windows begin in each partition of a topic.
func rewindOffsets(cores []streams.CommittedCore, name, topic string) map[int32]int64 {
	offsets := map[int32]int64{}
	for _, core := range cores {
		if core.Topic != topic {
			continue
		}

		oldest := core.Offset
		for _, at := range core.Entries(name) {
			oldest = min(oldest, at.Rewind)
		}
		offsets[core.Partition] = oldest
	}
	return offsets
}
