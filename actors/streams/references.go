package streams

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// ConfigurationActor is the actor of the changes that a node makes from its configuration.
const ConfigurationActor = "configuration"

// withoutRows returns a definition as the settings have it, without the rows of its references.
func withoutRows(d pipelines.Definition) pipelines.Definition {
	d.References = d.References.Declared()
	return d
}

// storedVersion returns the newest version of a reference, or nil if the hub has no data from the
// file or topic that the reference names.
func (rn *Runner) storedVersion(d *pipelines.Definition, r pipeline.Reference) *references.Version {
	if v := rn.references.Newest(pipeline.ReferenceKey(d.Name, r.Name)); v != nil && v.Topic == r.Topic && v.Registry == d.RegistryOf(r) {
		return v
	}
	return nil
}

// checkReferences refuses a reference that has neither rows nor a topic, unless its data is stored.
func (rn *Runner) checkReferences(d *pipelines.Definition) error {
	for _, r := range d.References.List() {
		if !r.Loaded && r.Topic == "" && rn.storedVersion(d, r) == nil {
			return fmt.Errorf("pipeline %q: the hub has no data for the reference %s; send its rows with the pipeline, or name a topic: %w", d.Name, r.Name, pipelines.ErrDefinition)
		}
	}
	return nil
}

// refuseReferenceTopics returns why a pipeline must not read the topic of a reference, or nil.
func (rn *Runner) refuseReferenceTopics(d *pipelines.Definition) error {
	for _, r := range d.References.List() {
		if r.Topic == "" {
			continue
		}
		cause, _ := rn.unreadable(r.Topic, false)
		if r.Topic == rn.topics.DeviceLog {
			cause = "is the device log, which is a stream"
		}
		if cause != "" {
			return fmt.Errorf("pipeline %q: the topic %.80q of the reference %s %s; name a compacted topic with a JSON object for each key: %w", d.Name, r.Topic, r.Name, cause, pipelines.ErrDefinition)
		}
	}
	return nil
}

// takeUploads removes the rows from definitions, and returns the data to store. A topic is read now, so that a new
// pipeline does not start with a cold table.
func (rn *Runner) takeUploads(ctx context.Context, a device.Audit, defs []pipelines.Definition) ([]references.Upload, error) {
	var uploads []references.Upload
	for i := range defs {
		d := &defs[i]
		if err := rn.checkReferences(d); err != nil {
			return nil, err
		}
		for _, r := range d.References.List() {
			if d.RegistryOf(r) != "" && resource.RequestOf(ctx).DryRun {
				continue // reading the topic would store its schemas
			}
			if r.Topic != "" && rn.storedVersion(d, r) == nil {
				var err error
				if r.Rows, err = rn.readReferenceTopic(ctx, d, r); err != nil && !errors.Is(err, eventlog.ErrNoTopic) && !errors.Is(err, references.ErrSchema) {
					return nil, err
				}
				r.Loaded = err == nil // the pipeline waits for a topic that is missing, or for a registry that is down
			}
			if r.Loaded {
				uploads = append(uploads, references.Upload{
					Key: pipeline.ReferenceKey(d.Name, r.Name), File: r.File, Topic: r.Topic, Registry: d.RegistryOf(r), Rows: r.Rows,
					Configured:   a.Actor == ConfigurationActor && r.Topic == "",
					FormerDigest: r.FormerDigest, KeepsFormer: d.Rules.OrNewest() < windows.Rules4,
				})
			}
		}
		for _, w := range d.References.Warnings() {
			rn.Group.Logger.Warn("a file of reference data may not be read as you intended", "pipeline", d.Name, "warning", w)
		}
		*d = withoutRows(*d)
	}
	return uploads, nil
}

func (rn *Runner) readReferenceTopic(ctx context.Context, d *pipelines.Definition, r pipeline.Reference) (pipeline.Rows, error) {
	if err := rn.refuseReferenceTopics(d); err != nil {
		return "", err
	}
	rows, err := rn.references.ReadTopic(ctx, r.Topic, d.RegistryOf(r), d.Rules)
	switch {
	case errors.Is(err, pipeline.ErrReferenceSize), errors.Is(err, eventlog.ErrNoTopic), errors.Is(err, references.ErrSchema):
		return "", fmt.Errorf("pipeline %q: the reference %s: %w: %w", d.Name, r.Name, err, pipelines.ErrDefinition)
	case err != nil:
		return "", fmt.Errorf("pipeline %q: the reference %s: %w", d.Name, r.Name, err)
	}
	return rows, nil
}

// withRows returns a definition for a trial, with the rows of all of its references. Those that
// the definition lacks are read from their topics, or are those of the stored pipeline of that name.
func (rn *Runner) withRows(ctx context.Context, d pipelines.Definition) (_ pipelines.Definition, err error) {
	if err := rn.checkReferences(&d); err != nil {
		return d, err
	}
	list := d.References.List()
	for i, r := range list {
		if list[i].Loaded = true; r.Topic != "" {
			list[i].File, list[i].Topic, list[i].Registry = "", "", ""
			list[i].Rows, err = rn.readReferenceTopic(ctx, &d, r)
		} else if v := rn.storedVersion(&d, r); !r.Loaded && v != nil {
			list[i].Rows, err = rn.references.Rows(v)
		}
		if err != nil {
			return d, err
		}
	}
	d.References = pipeline.ReferencesOf(list...)
	return d, nil
}

// awaitReferences keeps the pipelines from starting whose reference data is not there yet.
func (rn *Runner) awaitReferences(defs []pipelines.Definition, list []prepared) {
	for i := range defs {
		for _, r := range defs[i].References.List() {
			if list[i].err != nil || rn.storedVersion(&defs[i], r) != nil {
				continue
			}
			if rn.Settings.Course(defs[i].Name).Current.Number != defs[i].Run {
				continue // an edit has replaced the data of the old query
			}
			cause := `upload it with "gemello pipeline reference set"`
			if r.Topic != "" {
				cause = "the pipeline starts automatically when the topic " + r.Topic + " has been read"
			}
			if problem := rn.references.Problem(pipeline.ReferenceKey(defs[i].Name, r.Name)); problem != "" {
				cause = problem + "; " + cause
			}
			list[i].err = fmt.Errorf("the pipeline's reference table %s has no data yet: %s", r.Name, cause)
		}
	}
}

// newestReferences returns the IDs of the newest versions of the references of definitions, by key.
func (rn *Runner) newestReferences(defs []pipelines.Definition) (newest map[string]uint64) {
	for i := range defs {
		for _, name := range defs[i].References.Names() {
			key := pipeline.ReferenceKey(defs[i].Name, name)
			if v := rn.references.Newest(key); v != nil {
				if newest == nil {
					newest = map[string]uint64{}
				}
				newest[key] = v.ID
			}
		}
	}
	return newest
}

// checkpointReferences lists the versions that the pipelines of a checkpoint may need.
func (c *pipelinesCore) checkpointReferences(cp *recovery.Checkpoint) {
	kept := c.KeptReferences(func(name string) pipelines.ReferenceNeed { return c.referenceNeed(cp, name) })
	cp.References = nil
	for key, versions := range kept {
		r := recovery.ReferenceVersions{Key: key}
		for _, v := range versions {
			r.Versions = append(r.Versions, recovery.ReferenceVersion{ID: v.ID, From: v.From, Reached: int64(v.Reached), Passed: int64(v.Passed)})
		}
		cp.References = append(cp.References, r)
	}
	slices.SortFunc(cp.References, func(a, b recovery.ReferenceVersions) int { return strings.Compare(a.Key, b.Key) })
}

// referencesOf returns the versions that a checkpoint lists. The result is never nil.
func referencesOf(cp *recovery.Checkpoint) pipelines.ReferenceHistory {
	history := pipelines.ReferenceHistory{}
	for _, r := range cp.References {
		for _, v := range r.Versions {
			history[r.Key] = append(history[r.Key], pipelines.ReferenceVersion{ID: v.ID, From: v.From, Reached: windows.Tick(v.Reached), Passed: windows.Tick(v.Passed)})
		}
	}
	return history
}

// KeepReferences follows the topics of references and deletes old versions, until ctx ends.
func (rn *Runner) KeepReferences(ctx context.Context) error {
	return rn.references.Run(ctx, &referenceUsers{Runner: rn})
}

// referenceUsers is the runner as a [references.Hub].
type referenceUsers struct {
	*Runner
	declared map[string]pipeline.Reference
	version  uint64 // of the settings that declared is of
}

func (u *referenceUsers) Leads() bool { return u.Group.Owners == nil || u.Group.Owners.Here(0) }

func (u *referenceUsers) Declared() (map[string]pipeline.Reference, error) {
	if version := u.Settings.Version(); u.declared != nil && version == u.version {
		return u.declared, nil
	}
	defs, version, err := u.Settings.Pipelines()
	if err != nil {
		return nil, err
	}
	runs, err := u.Settings.PipelineRuns()
	if err != nil {
		return nil, err
	}
	defs = append(runs.Definitions, defs...) // of two runs, the newer one says where the data comes from
	u.declared, u.version = map[string]pipeline.Reference{}, version
	for i := range defs {
		for _, r := range defs[i].References.List() {
			r.Registry, r.Rules = defs[i].RegistryOf(r), defs[i].Rules
			u.declared[pipeline.ReferenceKey(defs[i].Name, r.Name)] = r
		}
	}
	return u.declared, nil
}

func (u *referenceUsers) Needed(ctx context.Context) (map[string]uint64, error) {
	u.mu.Lock()
	sources := maps.Clone(u.sources)
	u.mu.Unlock()
	needed := map[string]uint64{}
	for _, s := range sources {
		// The cores of a source that is about to start may need any version.
		for _, d := range s.plan.Load().pipelines {
			for _, name := range d.References.Names() {
				if t, _ := u.topicsOf(&d); slices.ContainsFunc(t.queries, func(q queryTopics) bool { return sources[q.source] == nil }) {
					needed[pipeline.ReferenceKey(d.Name, name)] = 0
				}
			}
		}
		for key := range s.plan.Load().references {
			if _, known := needed[key]; !known {
				needed[key] = math.MaxUint64
			}
			hosts := slices.DeleteFunc(slices.Clone(s.hosts()), func(h *host.Host) bool {
				_, joins := s.planOf(h.Partition).references[key]
				return !joins
			})
			if err := readCommitted(ctx, hosts); err != nil {
				return nil, err
			}
			for _, h := range hosts {
				needed[key] = min(needed[key], oldestVersion(h.Committed(), key))
			}
		}
	}
	return needed, nil
}

// oldestVersion returns the first version of a reference in a checkpoint, which may be nil. It returns
// 0 if there is none, because the core may be about to commit any version.
func oldestVersion(cp *recovery.Checkpoint, key string) uint64 {
	if cp != nil {
		for _, r := range cp.References {
			if r.Key == key && len(r.Versions) > 0 {
				return r.Versions[0].ID
			}
		}
	}
	return 0
}
