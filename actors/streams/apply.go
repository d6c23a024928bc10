package streams

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// ErrNoPipeline: there is no pipeline of that name.
var ErrNoPipeline = fmt.Errorf("%w: the pipeline does not exist", device.ErrNoObject)

// ApplyPipelines creates or changes pipelines, all or none. The error is a *syntax.Error or
// wraps pipelines.ErrDefinition when a definition is wrong. The audit records of the
// changes are durable before they are made.
func (rn *Runner) ApplyPipelines(ctx context.Context, a device.Audit, defs ...pipelines.Definition) error {
	return rn.StorePipelines(ctx, a, How{lenient: true}, defs...)
}

// StorePipelines is ApplyPipelines with a say in where the pipelines start. It refuses an edit that
// cannot be made without a gap, where ApplyPipelines restarts the query.
func (rn *Runner) StorePipelines(ctx context.Context, a device.Audit, how How, defs ...pipelines.Definition) error {
	how.rules = map[string]windows.Rules{}
	for i := range defs {
		how.rules[defs[i].Name] = defs[i].Rules
	}
	defs, err := rn.withRules(defs, how)
	if err != nil {
		return err
	}
	if how.lenient && a.Actor == ConfigurationActor {
		defs = rn.withoutActorLosses(defs)
		for _, d := range defs {
			if warning := addedRepairWarning(new(rn.storedPipeline(d.Name)), &d); warning != "" {
				rn.Group.Logger.Warn("a pipeline may not do what you intended", "pipeline", d.Name, "warning", warning)
			}
		}
	}
	all := make([]int, len(defs))
	for i := range defs {
		all[i] = i
		if err := cmp.Or(rn.checkUpgrade(&defs[i]), rn.checkRegistries(ctx, &defs[i])); err != nil {
			return err
		}
	}
	list := make([]prepared, len(defs))
	rn.findTopics(ctx, defs, list, all, true) // before a topic is made for any of them
	if err := firstRefusal(list); err != nil {
		return err
	}
	rn.correctKeys(defs)
	if request := resource.RequestOf(ctx); request.DryRun {
		for i := range defs {
			effect := request.Effect(resource.Pipeline.Named(defs[i].Name))
			for _, text := range pipeline.Texts(list[i].warnings) {
				effect.Warnings = append(effect.Warnings, effect.Title()+": "+text)
			}
		}
		return rn.dryRun(ctx, a, how, defs)
	}
	if err := firstRefusal(rn.prepare(ctx, defs, true)); err != nil {
		return err
	}
	return rn.keepPipelines(ctx, a, how, defs)
}

// Applied is a pipeline that was just applied.
type Applied struct {
	Status
	Starts  []Start  // one for each source
	Changes []string // the settings that differ from those of the replaced definition
	// Corrected names a source in which a start in the past may meet corrected rows, or is "".
	Corrected string
}

// ApplyAs is StorePipelines for a client that goes on to send messages: it returns when all cores
// have switched to the pipelines, or says in Starts that they have not. The result leaves out
// pipelines that were deleted meanwhile, and is empty after a dry run.
func (rn *Runner) ApplyAs(ctx context.Context, a device.Audit, how How, defs ...pipelines.Definition) ([]Applied, error) {
	if err := rn.Settings.CatchUpShared(ctx); err != nil { // the client may have its ETag from another node
		return nil, err
	}
	for i := range defs {
		name := defs[i].Name
		if err := cmp.Or(rn.collection().Check(ctx, name, rn.Settings.Get(settings.Pipeline+name)), rn.checkFormat(&defs[i])); err != nil {
			return nil, err
		}
	}
	stored, _, err := rn.Settings.Pipelines()
	if err != nil {
		return nil, err
	}
	courses, _, err := rn.Settings.Courses()
	if err != nil {
		return nil, err
	}
	before := make(map[string]*pipelines.Definition, len(stored))
	for i := range stored {
		before[stored[i].Name] = &stored[i]
		if course := courses[stored[i].Name]; course != nil {
			stored[i].Run = course.Current.Number
		}
	}
	if err := rn.StorePipelines(ctx, a, how, defs...); err != nil || resource.RequestOf(ctx).DryRun {
		return nil, err
	}
	if defs, err = rn.withRules(defs, how); err != nil {
		return nil, err
	}
	rn.correctKeys(defs)
	var version uint64
	for i := range defs {
		defs[i] = withoutRows(defs[i])
		version = max(version, rn.Settings.Written(settings.Pipeline+defs[i].Name))
	}
	unconfirmed := rn.awaitSwitch(ctx, defs, max(version, rn.awaitDecisions(ctx, defs)))
	rn.awaitCatchUp(ctx, defs)
	var list []Applied
	seen := reports{}
	others := slices.DeleteFunc(slices.Clone(stored), func(o pipelines.Definition) bool {
		return slices.ContainsFunc(defs, func(d pipelines.Definition) bool { return d.Name == o.Name })
	})
	for _, d := range defs {
		if rn.Settings.Get(settings.Pipeline+d.Name) != nil {
			s := rn.pipelineStatus(ctx, d, seen)
			s.Warnings = slices.Concat(s.Warnings, rn.readerWarnings(&d, others), removedActors(before[d.Name], &d))
			one := Applied{Status: s, Starts: rn.starts(ctx, &s, before[d.Name], unconfirmed), Changes: changedSettings(before[d.Name], &d)}
			if how.backfills() {
				one.Warnings, one.Corrected = withWarning(s.Warnings, rn.shortLogWarning(&d, how)), rn.correctedSource(ctx, &d)
			} else {
				one.Warnings = withWarning(s.Warnings, addedRepairWarning(before[d.Name], &d))
			}
			list = append(list, one)
		}
	}
	return list, nil
}

// checkFormat refuses CSV and CBOR during a rolling upgrade, because a node with an earlier build
// would ignore the setting and read JSON.
func (rn *Runner) checkFormat(d *pipelines.Definition) error {
	version, err := rn.Settings.Rules()
	if err != nil || d.Format == pipeline.JSON || partition.Rules(version) >= partition.Rules3 {
		return err
	}
	return fmt.Errorf("pipeline %q: the format %s cannot be used until all nodes are upgraded; finish the upgrade, then apply the pipeline again%.0w", d.Name, d.Format, pipelines.ErrDefinition)
}

// firstRefusal returns why pipelines can't be applied. One whose source is not there yet can.
func firstRefusal(list []prepared) error {
	for i := range list {
		if err := list[i].err; err != nil && !errors.Is(err, errNoSource) {
			return err
		}
	}
	return nil
}

// KeepPipelines stores pipelines in the settings without a check. A pipeline that can't run
// is listed with the cause.
func (rn *Runner) KeepPipelines(ctx context.Context, a device.Audit, defs ...pipelines.Definition) error {
	defs, err := rn.withRules(defs, How{})
	if err != nil {
		return err
	}
	return rn.keepPipelines(ctx, a, How{lenient: true}, defs)
}

// errStateReplaced: another apply has given an actor its state since this apply has looked. The nodes of a
// cluster cause that when they start together with the same configuration file.
var errStateReplaced = fmt.Errorf("a pipeline was changed at the same time by another request; try again%.0w", device.ErrUnavailable)

func (rn *Runner) keepPipelines(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	for waited := settleEvery; ; waited += settleEvery {
		err := rn.keepOnce(ctx, a, how, slices.Clone(defs))
		if !errors.Is(err, errStateReplaced) && !errors.Is(err, errSwitching) || waited > switchTimeout || !pause.For(ctx, settleEvery) {
			return err
		}
	}
}

func (rn *Runner) keepOnce(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	dryRun := resource.RequestOf(ctx).DryRun
	if !dryRun {
		if err := rn.assignShuffles(ctx, defs); err != nil {
			return err
		}
	}
	var stateTopics []eventlog.TopicSpec
	states := make([]pipeline.Names, len(defs))
	for i := range defs {
		states[i] = rn.storedPipeline(defs[i].Name).Actors
		missing, err := rn.assignActors(&defs[i], how.Restart)
		if err != nil {
			return err
		}
		stateTopics = append(stateTopics, missing...)
	}
	changes, err := rn.studyChanges(ctx, how, defs) // before anything is stored, because it may refuse
	if err == nil && !dryRun {
		err = rn.createActorTopics(ctx, stateTopics)
	}
	if err != nil {
		return err
	}
	uploads, err := rn.takeUploads(ctx, a, defs)
	if err != nil {
		return err
	}
	entries := make([]settings.Entry, len(defs))
	overDevices := make([]bool, len(defs))
	for i := range defs {
		overDevices[i] = rn.reads(&defs[i], rn.topics.DeviceLog)
	}
	done, err := rn.startTwinHistory(ctx, defs)
	if err != nil {
		return err
	}
	defer done()
	var ends []int64
	if slices.Contains(overDevices, true) {
		if ends, err = rn.deviceLogEnds(ctx); err != nil {
			return err
		}
	}
	for i := range changes {
		rn.studyStamps(ctx, &changes[i])
	}
	unwritten := make([][]marks.Mark, len(defs))
	err = rn.references.PutWith(ctx, &a, uploads, func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error) {
		var starts []settings.Entry  // they come first: a node that sees a pipeline must see its start
		var resumed []settings.Entry // they come last, so that the state of an actor is never unused
		for i := range entries {
			if err := rn.refuseAlarmTopic(&defs[i]); err != nil { // the hub may have claimed it just now
				return nil, err
			}
			e := &entries[i]
			if *e, err = rn.definitionEntry(&changes[i], defs[i], values); err != nil {
				return nil, err
			}
			effect, origin, err := rn.admit(ctx, values, changes[i].def, digests)
			if err != nil {
				return nil, err
			}
			if rn.storedPipeline(defs[i].Name).Actors != states[i] {
				return nil, errStateReplaced
			}
			old, found := values[e.Key]
			course, err := rn.courseEntries(&changes[i], values)
			if err != nil {
				return nil, err
			}
			stamps, err := rn.stampEntries(&changes[i], values, course)
			if err != nil {
				return nil, err
			}
			effect.Costs, effect.Losses = rn.editCosts(&changes[i])
			if changes[i].switches {
				effect.Warnings = changes[i].renames
			}
			starts = append(starts, slices.Concat(origin, stamps, course)...)
			if key := settings.StoppedPipeline + defs[i].Name; values[key] != nil {
				resumed = append(resumed, settings.Entry{Key: key})
			}
			if !found {
				e.Audit = pipelineAudit("create", defs[i].Name, a)
				missing, warnings := rn.absenceOf(&changes[i])
				unwritten[i], effect.Warnings = missing, append(effect.Warnings, warnings...)
			} else if !bytes.Equal(old, e.Value) || course != nil {
				e.Audit = pipelineAudit("change", defs[i].Name, a)
				starts = append(starts, rn.fieldEntries(&changes[i].def, values)...)
			}
			if overDevices[i] && e.Audit != nil && !rn.storedOverDevices(old) {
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
		if err := rn.AppendMarks(ctx, list); err != nil {
			return fmt.Errorf(`the pipeline is stored, but lacks the rows since its deletion; run "gemello pipeline repair": %w`, err)
		}
	}
	return err
}

// definitionEntry returns the setting for a definition within a transaction. It decides the version
// of the rules and the shuffle topic again, because another node may have changed the pipeline in the
// meantime.
func (rn *Runner) definitionEntry(c *change, d pipelines.Definition, values map[string][]byte) (e settings.Entry, err error) {
	if c.how.replaces != nil && !bytes.Equal(c.how.replaces, values[settings.Pipeline+d.Name]) {
		return e, fmt.Errorf("the pipeline %q was changed at the same time by another request; try again%.0w", d.Name, device.ErrUnavailable)
	}
	stored := rn.storedPipeline(d.Name)
	d.Rules = c.how.rules[d.Name]
	if d.Rules, err = rn.rulesFor(d, stored, c.how); err != nil {
		return e, err
	}
	if stored.Query == d.Query {
		d.Shuffle = stored.Shuffle
	}
	c.def.Rules, c.def.Shuffle = d.Rules, d.Shuffle
	e, err = settings.PipelineEntry(d)
	var read pipelines.Definition
	if rn.Settings.ParsePipeline(e.Value, &read) == nil && read.Rules != d.Rules { // this hub does not imply the version
		e.Value, err = json.Marshal(&d)
	}
	return e, err
}

// storedOverDevices reports whether a stored definition, which may be nil, reads the devices. A
// change of such a pipeline continues at its position, so that no message falls between the old
// query and the new one.
func (rn *Runner) storedOverDevices(value []byte) bool {
	var d pipelines.Definition
	return rn.Settings.ParsePipeline(value, &d) == nil && rn.reads(&d, rn.topics.DeviceLog)
}

func pipelineAudit(action, name string, a device.Audit) *device.SettingChange {
	return &device.SettingChange{Setting: settings.Pipeline + name, Action: action, Object: "pipelines/" + name, Audit: a}
}

// DeletePipeline removes a pipeline and its open windows. The audit record is durable
// before.
func (rn *Runner) DeletePipeline(ctx context.Context, name string, a device.Audit) error {
	return rn.removePipeline(ctx, name, a, false)
}

// StopPipeline is DeletePipeline, except that the actors keep their state until the pipeline is applied
// again or deleted.
func (rn *Runner) StopPipeline(ctx context.Context, name string, a device.Audit) error {
	return rn.removePipeline(ctx, name, a, true)
}

func (rn *Runner) removePipeline(ctx context.Context, name string, a device.Audit, keepActors bool) error {
	earlier := rn.studyEarlierRuns(ctx, name)
	err := rn.Settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		definition, stopped := values[settings.Pipeline+name], settings.StoppedPipeline+name
		switch {
		case !keepActors && values[stopped] != nil:
			entries = append(entries, settings.Entry{Key: stopped})
		case definition == nil:
			return nil, fmt.Errorf("%w: %q", ErrNoPipeline, name)
		case keepActors && rn.storedPipeline(name).Actors != "":
			entries = append(entries, settings.Entry{Key: stopped, Value: definition})
		}
		if definition == nil { // it was stopped
			entries = append(entries, settings.Entry{Key: settings.Pipeline + name, Audit: pipelineAudit("delete", name, a)})
		} else {
			effect, deleted, err := rn.collection().Delete(ctx, values, name, a)
			if err != nil {
				return nil, err
			}
			effect.Losses = rn.deletionLosses(rn.storedPipeline(name))
			entries = append(entries, deleted...)
		}
		for _, key := range []string{settings.PipelineStart + name, settings.PipelineCourse + name, settings.PipelineFields + name} {
			if values[key] != nil {
				entries = append(entries, settings.Entry{Key: key})
			}
		}
		stamps, err := rn.deletedStamps(name, earlier, values)
		if err != nil {
			return nil, err
		}
		notes, err := rn.noteDeletedWriter(name, values)
		return slices.Concat(entries, stamps, notes), err
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return err
	}
	rn.metrics.forget(name)
	return nil
}
