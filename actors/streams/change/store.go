package change

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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

// keepPipelines stores definitions, all or none. It tries again for a while if another change is in the way.
func (ed *Editor) keepPipelines(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	for waited := retryEvery; ; waited += retryEvery {
		err := ed.keepOnce(ctx, a, how, slices.Clone(defs))
		temporary := errors.Is(err, errStateReplaced) || errors.Is(err, errSwitching)
		if !temporary || waited > streams.SwitchTimeout || !pause.For(ctx, retryEvery) {
			return err
		}
	}
}

func (ed *Editor) keepOnce(ctx context.Context, a device.Audit, how How, defs []pipelines.Definition) error {
	changes, err := ed.prepareChanges(ctx, how, defs)
	if err != nil {
		return err
	}
	uploads, err := ed.takeUploads(ctx, a, defs)
	if err != nil {
		return err
	}

	// The twin history must begin before the offsets at which the pipelines start.
	done, err := ed.catalog.StartTwinHistory(ctx, defs)
	if err != nil {
		return err
	}
	defer done()
	if err := ed.findStarts(ctx, changes); err != nil {
		return err
	}
	for i := range changes {
		ed.studyStamps(ctx, &changes[i])
		if err := ed.studyGrowth(ctx, &changes[i]); err != nil {
			return err
		}
	}

	return ed.Tables.PutWith(ctx, &a, uploads, func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error) {
		tx := transaction{audit: a, values: values, digests: digests}
		for i := range changes {
			if err := ed.addChange(ctx, &tx, &changes[i], defs[i]); err != nil {
				return nil, err
			}
		}
		return slices.Concat(tx.starts, tx.definitions, tx.resumed), nil
	})
}

// prepareChanges gives definitions their shuffle topics and the state of their actors, and studies them.
func (ed *Editor) prepareChanges(ctx context.Context, how How, defs []pipelines.Definition) (changes []pending, err error) {
	dryRun := resource.RequestOf(ctx).DryRun
	if !dryRun {
		if err := ed.assignShuffles(ctx, defs); err != nil {
			return nil, err
		}
	}

	var stateTopics []eventlog.TopicSpec
	storedActors := make([]pipeline.Names, len(defs))
	for i := range defs {
		storedActors[i] = ed.catalog.Stored(defs[i].Name).Actors
		missing, err := ed.assignActors(&defs[i], how.Restart)
		if err != nil {
			return nil, err
		}
		stateTopics = append(stateTopics, missing...)
	}

	// A change may be refused here, so the topics of actors are created afterwards.
	for i, d := range defs {
		c, err := ed.study(ctx, how, d)
		if err != nil {
			return nil, err
		}
		c.actors = storedActors[i]
		changes = append(changes, c)
	}

	if dryRun {
		return changes, nil
	}
	return changes, ed.createActorTopics(ctx, stateTopics)
}

// findStarts gives the present end of the device log to the changes that read the devices.
func (ed *Editor) findStarts(ctx context.Context, changes []pending) (err error) {
	var ends []int64
	for i := range changes {
		if !ed.catalog.Reads(&changes[i].def, ed.Topics.DeviceLog) {
			continue
		}
		if ends == nil {
			if ends, err = ed.catalog.DeviceLogEnds(ctx); err != nil {
				return err
			}
		}
		changes[i].start = ends
	}
	return nil
}

// transaction collects what an apply writes.
type transaction struct {
	audit   device.Audit
	values  map[string][]byte // the settings before the apply
	digests map[string]string // of the uploaded reference data, by key

	starts      []settings.Entry // they come first: a node that sees a pipeline must see its start
	definitions []settings.Entry
	resumed     []settings.Entry // they come last, so that the state of an actor is never unused
}

// addChange judges the change of one pipeline again, and adds its settings to a transaction.
func (ed *Editor) addChange(ctx context.Context, tx *transaction, c *pending, d pipelines.Definition) error {
	if err := ed.catalog.RefuseAlarmTopic(&d); err != nil { // the hub may have claimed it just now
		return err
	}
	definition, err := ed.definitionEntry(c, d, tx.values)
	if err != nil {
		return err
	}
	effect, origin, err := ed.admit(ctx, tx.values, c.def, tx.digests)
	if err != nil {
		return err
	}
	tx.starts = append(tx.starts, origin...)

	if ed.catalog.Stored(d.Name).Actors != c.actors {
		return errStateReplaced
	}

	// The definition and the course must be of one version of the settings, and the catalog may have moved on.
	old, found := tx.values[definition.Key]
	var stored pipelines.Definition
	if ed.Settings.ParsePipeline(old, &stored) != nil {
		stored = pipelines.Definition{}
	}
	verdict, err := ed.judge(c, stored, tx.values[settings.PipelineCourse+d.Name])
	if err != nil {
		return err
	}
	verdict.Course = ed.acrossGrowth(c, stored, verdict)
	notes := ed.notesOf(c, &stored, tx)
	if err := ed.addRuns(tx, c, verdict.Course, notes); err != nil {
		return err
	}

	effect.Costs, effect.Losses = verdict.Costs, verdict.Losses
	effect.Warnings = append(effect.Warnings, outdatedAdvice(d.Name, notes)...)

	// An unchanged definition is written too, but is not audited.
	switch {
	case !found:
		definition.Audit = catalog.PipelineAudit("create", d.Name, tx.audit)
	case !bytes.Equal(old, definition.Value) || verdict.Course != nil:
		definition.Audit = catalog.PipelineAudit("change", d.Name, tx.audit)
	}
	tx.definitions = append(tx.definitions, definition)

	// A pipeline that already reads the devices continues at its position, so that no message falls between
	// the old query and the new query.
	beginsWithDevices := c.start != nil && !ed.catalog.Reads(&stored, ed.Topics.DeviceLog)
	if beginsWithDevices && definition.Audit != nil {
		start, err := settings.PipelineStartEntry(d.Name, c.start)
		if err != nil {
			return err
		}
		tx.starts = append(tx.starts, start)
	}

	if key := settings.StoppedPipeline + d.Name; tx.values[key] != nil {
		tx.resumed = append(tx.resumed, settings.Entry{Key: key})
	}
	return nil
}

// addRuns adds the stamps and notes of a pipeline to a transaction, and then its next course, which may be nil.
func (ed *Editor) addRuns(tx *transaction, c *pending, course *settings.Course, notes []settings.Note) error {
	stamps, err := ed.stampEntries(c, tx.values, course, notes)
	if err != nil {
		return err
	}
	tx.starts = append(tx.starts, stamps...)
	if course == nil {
		return nil
	}

	entry, err := course.Entry(c.def.Name)
	tx.starts = append(tx.starts, entry)
	return err
}

// definitionEntry returns the setting for a definition within a transaction. It decides the shuffle topic
// again, because another node may have changed the pipeline in the meantime.
func (ed *Editor) definitionEntry(c *pending, d pipelines.Definition, values map[string][]byte) (settings.Entry, error) {
	if stored := ed.catalog.Stored(d.Name); stored.Query == d.Query {
		d.Shuffle = stored.Shuffle
	}
	c.def.Shuffle = d.Shuffle

	// An unchanged definition keeps its bytes, which may have members that this release ignores.
	key := settings.Pipeline + d.Name
	var stored pipelines.Definition
	if ed.Settings.ParsePipeline(values[key], &stored) == nil && stored == d {
		return settings.Entry{Key: key, Value: values[key]}, nil
	}
	return settings.PipelineEntry(d)
}
