package streams

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// awaitReferences keeps the pipelines from starting whose reference data is not there yet.
func (rn *Runner) awaitReferences(defs []pipelines.Definition, list []catalog.Prepared) {
	for i := range defs {
		for _, r := range defs[i].References.List() {
			if list[i].Err != nil || rn.catalog.StoredVersion(&defs[i], r) != nil {
				continue
			}
			if rn.Settings.Course(defs[i].Name).Current.Number != defs[i].Run {
				continue // an edit has replaced the data of the old query
			}
			cause := `upload it with "gemello pipeline reference set"`
			if r.Topic != "" {
				cause = "the pipeline starts automatically when the topic " + r.Topic + " has been read"
			}
			if problem := rn.Tables.Problem(pipeline.ReferenceKey(defs[i].Name, r.Name)); problem != "" {
				cause = problem + "; " + cause
			}
			list[i].Err = fmt.Errorf("the pipeline's reference table %s has no data yet: %s", r.Name, cause)
		}
	}
}

// newestReferences returns the IDs of the newest versions of the references of definitions, by key.
func (rn *Runner) newestReferences(defs []pipelines.Definition) (newest map[string]uint64) {
	for i := range defs {
		for _, name := range defs[i].References.Names() {
			key := pipeline.ReferenceKey(defs[i].Name, name)
			if v := rn.Tables.Newest(key); v != nil {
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

// ReferencesOf returns the versions that a checkpoint lists. The result is never nil.
func ReferencesOf(cp *recovery.Checkpoint) pipelines.ReferenceHistory {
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
	return rn.Tables.Run(ctx, &referenceUsers{Runner: rn})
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
			r.Registry = defs[i].RegistryOf(r)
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
				if t, _ := u.catalog.Compile(&d); slices.ContainsFunc(t.Topics, func(q catalog.QueryTopics) bool { return sources[q.Source] == nil }) {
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
