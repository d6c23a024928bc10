package change

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// takeUploads removes the rows from definitions, and returns the data to store.
func (ed *Editor) takeUploads(ctx context.Context, a device.Audit, defs []pipelines.Definition) ([]references.Upload, error) {
	var uploads []references.Upload
	for i := range defs {
		d := &defs[i]
		if err := ed.catalog.CheckReferences(d); err != nil {
			return nil, err
		}

		for _, r := range d.References.List() {
			if d.RegistryOf(r) != "" && resource.RequestOf(ctx).DryRun {
				continue // reading the topic would store its schemas
			}
			if err := ed.loadFirstRows(ctx, d, &r); err != nil {
				return nil, err
			}
			if r.Loaded {
				uploads = append(uploads, uploadOf(d, r, a))
			}
		}

		for _, w := range d.References.Warnings() {
			ed.Group.Logger.Warn("a file of reference data may not be read as you intended", "pipeline", d.Name, "warning", w)
		}
		*d = catalog.WithoutRows(*d)
	}
	return uploads, nil
}

// loadFirstRows reads the topic of a reference that has no stored data, so that the pipeline does not start
// with a cold table.
func (ed *Editor) loadFirstRows(ctx context.Context, d *pipelines.Definition, r *pipeline.Reference) (err error) {
	if r.Topic == "" || ed.catalog.StoredVersion(d, *r) != nil {
		return nil
	}

	r.Rows, err = ed.catalog.ReadReferenceTopic(ctx, d, *r)
	r.Loaded = err == nil
	if errors.Is(err, eventlog.ErrNoTopic) || errors.Is(err, references.ErrSchema) {
		// The pipeline waits for a topic that is missing, or for a registry that is down.
		return nil
	}
	return err
}

func uploadOf(d *pipelines.Definition, r pipeline.Reference, a device.Audit) references.Upload {
	return references.Upload{
		Key:        pipeline.ReferenceKey(d.Name, r.Name),
		File:       r.File,
		Topic:      r.Topic,
		Registry:   d.RegistryOf(r),
		Rows:       r.Rows,
		Configured: a.Actor == ConfigurationActor && r.Topic == "",
	}
}

// SetReference replaces the data of a reference. It returns when all partitions have switched to the
// data, or reports that some have not confirmed that in time; those switch when they can.
func (ed *Editor) SetReference(ctx context.Context, a device.Audit, name, reference, file string, rows pipeline.Rows) (confirmed bool, err error) {
	if err := ed.Settings.CatchUp(ctx); err != nil { // the pipeline may just have been applied on another node
		return false, err
	}
	s, err := ed.catalog.Reference(name, reference)
	if err != nil {
		return false, err
	}
	if s.Topic != "" {
		return false, fmt.Errorf("%w: the reference data '%s' follows the topic %s and cannot be replaced directly; write to that topic, or apply the pipeline with a file instead", device.ErrArgument, s.Name, s.Topic)
	}

	// The checkpoints are read first, because the transaction must not wait for the log.
	c := &pending{def: ed.catalog.Stored(name)}
	ed.studyStamps(ctx, c)

	resource.RequestOf(ctx).Effect(resource.Pipeline.Named(name)).SurvivesRestart = true
	uploads := []references.Upload{{Key: pipeline.ReferenceKey(name, s.Name), File: file, Rows: rows}}
	err = ed.Tables.PutWith(ctx, &a, uploads, func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error) {
		return ed.referenceEntries(ctx, name, c, &transaction{values: values, digests: digests})
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return false, err
	}

	d, err := ed.catalog.DefinitionOf(name)
	if err != nil {
		return false, err
	}
	version := ed.Settings.Version()
	for _, late := range ed.runner.AwaitSwitch(ctx, []pipelines.Definition{d}, version) {
		if late {
			return false, nil
		}
	}
	return true, nil
}

// referenceEntries returns the settings that go with new reference data for an unchanged pipeline: its origin and its notes.
func (ed *Editor) referenceEntries(ctx context.Context, name string, c *pending, tx *transaction) ([]settings.Entry, error) {
	d, err := ed.catalog.DefinitionOf(name)
	if err != nil {
		return nil, err
	}
	if ed.catalog.Stored(name) != c.def { // the notes would be about other queries
		return nil, errStateReplaced
	}

	effect, origin, err := ed.admit(ctx, tx.values, d, tx.digests)
	if err != nil {
		return nil, err
	}

	notes := ed.notesOf(c, &c.def, tx)
	effect.Warnings = append(effect.Warnings, outdatedAdvice(name, notes)...)
	stamps, err := ed.noteEntries(name, tx.values, notes)
	return append(stamps, origin...), err
}
