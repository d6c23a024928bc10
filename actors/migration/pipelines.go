package migration

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
)

// storedPipeline is a pipeline as a step finds it.
type storedPipeline struct {
	name   string
	course settings.Course
	runs   []*storedRun // the oldest first; the last one has the stored definition

	readDefinition, readCourse []byte // the values of its settings
}

// hasChangedIn reports whether some settings have another definition or course than the step has read.
func (p *storedPipeline) hasChangedIn(values map[string][]byte) bool {
	isSameDefinition := bytes.Equal(values[settings.Pipeline+p.name], p.readDefinition)
	return !isSameDefinition || !bytes.Equal(values[settings.PipelineCourse+p.name], p.readCourse)
}

func (p *storedPipeline) current() *storedRun { return p.runs[len(p.runs)-1] }

// storedRun is one run of a stored pipeline.
type storedRun struct {
	*script
	run *settings.Run // points into the course
	// entries has what each core has committed of the run: see [checkpoints.findEntries].
	entries []coreEntries
}

// coreEntries are the entries of one run in the checkpoint of one core.
type coreEntries struct {
	core
	list []*recovery.PipelineClock
}

// storedPipelines returns all pipelines, without their entries.
func (h *Hub) storedPipelines() (all []*storedPipeline, _ error) {
	hub, err := parseHubRules(h.Settings.Get(rulesSetting))
	if err != nil {
		return nil, err
	}

	// The node reports a damaged pipeline, which must not keep it from starting.
	definitions, _ := h.Settings.WithPrefix(settings.Pipeline)
	for _, key := range slices.Sorted(maps.Keys(definitions)) {
		var d pipelines.Definition
		if h.Settings.ParsePipeline(definitions[key], &d) != nil {
			continue
		}

		course := h.Settings.Get(settings.PipelineCourse + d.Name)
		p := &storedPipeline{name: d.Name, readDefinition: definitions[key], readCourse: course}
		p.course, err = settings.ParseCourse(d.Name, course)
		if err != nil {
			continue
		}

		for i, version := range rulesOfRuns(definitions[key], course, hub) {
			run, definition := &p.course.Current, d
			if i < len(p.course.Previous) {
				run, definition = &p.course.Previous[i], *p.course.Previous[i].Definition
			}
			p.runs = append(p.runs, &storedRun{script: readScript(run.Of(definition), version), run: run})
		}
		all = append(all, p)
	}
	return all, nil
}

// core is one partition of a topic that pipelines read.
type core struct {
	topic                 string
	partition, partitions int32
}

// checkpoints reads the newest checkpoints of a hub's pipelines cores, each at most once.
type checkpoints struct {
	*Hub
	known map[core]*recovery.Checkpoint // nil for a core that has never committed
}

func (h *Hub) checkpoints() *checkpoints {
	return &checkpoints{Hub: h, known: map[core]*recovery.Checkpoint{}}
}

func (c *checkpoints) of(ctx context.Context, at core) (*recovery.Checkpoint, error) {
	if checkpoint, isKnown := c.known[at]; isKnown {
		return checkpoint, nil
	}

	shift, _ := c.Settings.SourceShift(at.topic) // a source without the setting has the shift 0
	name := recovery.PipelinesCore(c.Name, at.topic, at.partition)
	record, found, err := c.Log.LastByKey(ctx, eventlog.NamesOf(c.Name).Checkpoints, (at.partition+shift)%c.Partitions, []byte(name))
	if err != nil {
		return nil, fmt.Errorf("cannot read the checkpoint of partition %s: %w", name, err)
	}

	// The core reports a damaged checkpoint, which must not keep the whole node from starting.
	c.known[at] = nil
	if found {
		c.known[at], _ = recovery.DecodeCheckpoint(record.Value)
	}
	return c.known[at], nil
}

// coresOf returns the cores that may run a script.
func (h *Hub) coresOf(ctx context.Context, s *script) (cores []core, _ error) {
	names := eventlog.NamesOf(h.Name)
	topics := []string{names.Shuffles[s.definition.Shuffle]}
	for _, leaf := range sql.Leaves(s.queries) {
		topic := leaf.Source
		if leaf.FromDevices {
			topic = names.DeviceLog
		}
		if !slices.Contains(topics, topic) {
			topics = append(topics, topic)
		}
	}

	for i, topic := range topics {
		info, err := h.Log.Topic(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) || eventlog.Denied(err) { // the pipeline waits for the topic, or needs no shuffle
			continue
		}
		if err != nil {
			return nil, err
		}

		used := info.Partitions
		if isShuffle := i == 0; isShuffle {
			used = s.definition.ShuffleWidth(used)
		}
		for p := range used {
			cores = append(cores, core{topic, p, info.Partitions})
		}
	}
	return cores, nil
}

// findEntries gives each run of a pipeline its entries. A previous run lists its IDs, unless the hub is still deciding
// when its successor takes over. All other entries belong to the newest run that has begun.
func (c *checkpoints) findEntries(ctx context.Context, p *storedPipeline) error {
	begun := p.runs
	if p.course.Deciding != 0 {
		begun = p.runs[:len(p.runs)-1]
	}
	ownerOf := func(id string) *storedRun {
		if i := slices.IndexFunc(begun, func(r *storedRun) bool { return slices.Contains(r.run.IDs, id) }); i >= 0 {
			return begun[i]
		}
		return begun[len(begun)-1]
	}

	for _, r := range begun {
		cores, err := c.coresOf(ctx, r.script)
		if err != nil {
			return err
		}

		for _, at := range cores {
			checkpoint, err := c.of(ctx, at)
			if err != nil {
				return err
			}
			if checkpoint == nil {
				continue
			}

			found := coreEntries{core: at}
			found.partitions = cmp.Or(checkpoint.Partitions, at.partitions) // the source may have grown since
			for i := range checkpoint.Pipelines {
				if e := &checkpoint.Pipelines[i]; pipelines.NameOf(e.ID) == p.name && ownerOf(e.ID) == r {
					found.list = append(found.list, e)
				}
			}
			r.entries = append(r.entries, found)
		}
	}
	return nil
}
