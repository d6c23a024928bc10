package change

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// errStateReplaced: another apply has given an actor its state since this apply has looked. The nodes of a
// cluster cause that when they start together with the same configuration file.
var errStateReplaced = fmt.Errorf("a pipeline was changed at the same time by another request; try again%.0w", device.ErrUnavailable)

// retryEvery is the pause before an apply tries again.
const retryEvery = 500 * time.Millisecond

func (ed *Editor) keepPipelines(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	for waited := retryEvery; ; waited += retryEvery {
		err := ed.keepOnce(ctx, a, how, slices.Clone(defs))
		if !errors.Is(err, errStateReplaced) && !errors.Is(err, errSwitching) || waited > streams.SwitchTimeout || !pause.For(ctx, retryEvery) {
			return err
		}
	}
}

func (ed *Editor) keepOnce(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	dryRun := resource.RequestOf(ctx).DryRun
	if !dryRun {
		if err := ed.assignShuffles(ctx, defs); err != nil {
			return err
		}
	}
	var stateTopics []eventlog.TopicSpec
	states := make([]pipeline.Names, len(defs))
	for i := range defs {
		states[i] = ed.catalog.Stored(defs[i].Name).Actors
		missing, err := ed.assignActors(&defs[i], how.Restart)
		if err != nil {
			return err
		}
		stateTopics = append(stateTopics, missing...)
	}
	changes, err := ed.studyChanges(ctx, how, defs) // before anything is stored, because it may refuse
	if err == nil && !dryRun {
		err = ed.createActorTopics(ctx, stateTopics)
	}
	if err != nil {
		return err
	}
	uploads, err := ed.takeUploads(ctx, a, defs)
	if err != nil {
		return err
	}
	entries := make([]settings.Entry, len(defs))
	overDevices := make([]bool, len(defs))
	for i := range defs {
		overDevices[i] = ed.catalog.Reads(&defs[i], ed.Topics.DeviceLog)
	}
	done, err := ed.catalog.StartTwinHistory(ctx, defs)
	if err != nil {
		return err
	}
	defer done()
	var ends []int64
	if slices.Contains(overDevices, true) {
		if ends, err = ed.catalog.DeviceLogEnds(ctx); err != nil {
			return err
		}
	}
	for i := range changes {
		ed.studyStamps(ctx, &changes[i])
	}
	unwritten := make([][]marks.Mark, len(defs))
	err = ed.Tables.PutWith(ctx, &a, uploads, func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error) {
		var starts []settings.Entry  // they come first: a node that sees a pipeline must see its start
		var resumed []settings.Entry // they come last, so that the state of an actor is never unused
		for i := range entries {
			if err := ed.catalog.RefuseAlarmTopic(&defs[i]); err != nil { // the hub may have claimed it just now
				return nil, err
			}
			e := &entries[i]
			if *e, err = ed.definitionEntry(&changes[i], defs[i], values); err != nil {
				return nil, err
			}
			effect, origin, err := ed.admit(ctx, values, changes[i].def, digests)
			if err != nil {
				return nil, err
			}
			if ed.catalog.Stored(defs[i].Name).Actors != states[i] {
				return nil, errStateReplaced
			}
			old, found := values[e.Key]
			course, err := ed.courseEntries(&changes[i], values)
			if err != nil {
				return nil, err
			}
			stamps, err := ed.stampEntries(&changes[i], values, course)
			if err != nil {
				return nil, err
			}
			effect.Costs, effect.Losses = ed.editCosts(&changes[i])
			if changes[i].switches {
				effect.Warnings = changes[i].renames
			}
			starts = append(starts, slices.Concat(origin, stamps, course)...)
			if key := settings.StoppedPipeline + defs[i].Name; values[key] != nil {
				resumed = append(resumed, settings.Entry{Key: key})
			}
			if !found {
				e.Audit = catalog.PipelineAudit("create", defs[i].Name, a)
				missing, warnings := ed.absenceOf(&changes[i])
				unwritten[i], effect.Warnings = missing, append(effect.Warnings, warnings...)
			} else if !bytes.Equal(old, e.Value) || course != nil {
				e.Audit = catalog.PipelineAudit("change", defs[i].Name, a)
				starts = append(starts, ed.fieldEntries(&changes[i].def, values)...)
			}
			if overDevices[i] && e.Audit != nil && !ed.storedOverDevices(old) {
				start, err := settings.PipelineStartEntry(defs[i].Name, ends)
				if err != nil {
					return nil, err
				}
				starts = append(starts, start)
			}
		}
		return slices.Concat(starts, entries, resumed), nil
	})
	// The marks come last, because the leader drops those of an unknown pipeline.
	if list := slices.Concat(unwritten...); err == nil && !dryRun && len(list) > 0 {
		if err := ed.catalog.AppendMarks(ctx, list); err != nil {
			return fmt.Errorf(`the pipeline is stored, but lacks the rows since its deletion; run "gemello pipeline repair": %w`, err)
		}
	}
	return err
}

// definitionEntry returns the setting for a definition within a transaction. It decides the version
// of the rules and the shuffle topic again, because another node may have changed the pipeline in the
// meantime.
func (ed *Editor) definitionEntry(c *pending, d pipelines.Definition, values map[string][]byte) (e settings.Entry, err error) {
	if c.how.replaces != nil && !bytes.Equal(c.how.replaces, values[settings.Pipeline+d.Name]) {
		return e, fmt.Errorf("the pipeline %q was changed at the same time by another request; try again%.0w", d.Name, device.ErrUnavailable)
	}
	stored := ed.catalog.Stored(d.Name)
	d.Rules = c.how.rules[d.Name]
	if d.Rules, err = ed.rulesFor(d, stored, c.how); err != nil {
		return e, err
	}
	if stored.Query == d.Query {
		d.Shuffle = stored.Shuffle
	}
	c.def.Rules, c.def.Shuffle = d.Rules, d.Shuffle
	e, err = settings.PipelineEntry(d)
	var read pipelines.Definition
	if ed.Settings.ParsePipeline(e.Value, &read) == nil && read.Rules != d.Rules { // this hub does not imply the version
		e.Value, err = json.Marshal(&d)
	}
	return e, err
}

// storedOverDevices reports whether a stored definition, which may be nil, reads the devices. A
// change of such a pipeline continues at its position, so that no message falls between the old
// query and the new one.
func (ed *Editor) storedOverDevices(value []byte) bool {
	var d pipelines.Definition
	return ed.Settings.ParsePipeline(value, &d) == nil && ed.catalog.Reads(&d, ed.Topics.DeviceLog)
}
