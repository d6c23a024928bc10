package change

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// The state of an actor has a random ID, which is in the pipeline's definition and in the name of a topic.
//
//  1. An apply keeps the IDs of the actors that the stored pipeline has, unless it restarts the pipeline. It
//     creates the topics of the new IDs before it stores the definition.
//  2. A topic whose ID no run has had for a while is deleted. That clears the state of a pipeline that
//     was deleted or restarted, and of an apply that has failed.

// assignActors gives each actor of a definition the ID of its state, and returns the topics of the new IDs.
func (ed *Editor) assignActors(d *pipelines.Definition, restart bool) (missing []eventlog.TopicSpec, err error) {
	if d.Functions == "" && d.Actors == "" && !d.Messages {
		return nil, nil
	}
	t, wrong := ed.catalog.Compile(d)
	if wrong != nil {
		return nil, nil //nolint:nilerr // A pipeline that cannot run keeps its state for the next apply.
	}
	stored, ids := ed.catalog.Stored(d.Name), map[string]string{}
	if stopped := ed.Settings.Get(settings.StoppedPipeline + d.Name); stopped != nil && stored.Name == "" {
		if err := ed.Settings.ParsePipeline(stopped, &stored); err != nil {
			return nil, err
		}
	}
	remedy := fmt.Sprintf(`to start without state, apply the pipeline with --restart; to keep the state, first save it with "gemello pipeline state %s --json", and load it afterwards with --set; `+
		"a restart drops the rows that are waiting for an actor, so before you save the state, pause the input until the watermark has passed the last record", d.Name)
	if d.Messages {
		remedy = "to start without state, give the module another name"
	}
	if name := missingActor(&stored, t.Plan); name != "" && !restart {
		return nil, needsRestart(d.Name, "the query no longer has actor."+name+", whose state would be deleted", remedy)
	}
	before, _ := ed.catalog.Compile(&stored) // a new pipeline has no queries
	d.Actors = ""
	for _, node := range sql.Actors(t.Plan) {
		op := node.Actor()
		id := stored.Actors.Map()[op.ID()]
		fresh := restart || id == ""
		if fresh {
			var random [8]byte
			_, _ = rand.Read(random[:]) // it never fails
			id = hex.EncodeToString(random[:])
		} else if old, err := sql.FindActor(before.Plan, op.ID()); err == nil {
			if reason := ed.movesKeys(&stored, d, old, node); reason != "" {
				return nil, needsRestart(d.Name, fmt.Sprintf("the state of %s cannot be kept, because %s", op.Function, reason), remedy)
			}
		}
		ids[op.ID()] = id
		if d.Actors = pipeline.NamesOf(ids); fresh {
			missing = append(missing, streams.ActorTopic(ed.Hub, ed.Group.Partitions, d, op))
		}
	}
	return missing, nil
}

// missingActor returns the name of an actor of a stored pipeline that the queries lack, or "".
func missingActor(stored *pipelines.Definition, queries []*sql.Query) string {
	for _, name := range slices.Sorted(maps.Keys(stored.Actors.Map())) {
		if _, err := sql.FindActor(queries, name); err != nil {
			return name
		}
	}
	return ""
}

// withoutActorLosses leaves out the definitions of a configuration file that would delete the state of an
// actor. Refusing them would keep the node from starting.
func (ed *Editor) withoutActorLosses(defs []pipelines.Definition) (kept []pipelines.Definition) {
	for _, d := range defs {
		stored := ed.catalog.Stored(d.Name)
		t, err := ed.catalog.Compile(&d)
		if name := missingActor(&stored, t.Plan); err == nil && name != "" {
			ed.Group.Logger.Error("the configuration file removes or renames an actor, which would delete its state, so the pipeline stays unchanged; "+
				"to make the change, run gemello pipeline apply with --restart", "pipeline", d.Name, "actor", name)
			continue
		}
		kept = append(kept, d)
	}
	return kept
}

// movesKeys says why an edit would give an actor other keys or sources, or move its keys to other cores. It returns ""
// if the edit does none of that.
func (ed *Editor) movesKeys(stored, d *pipelines.Definition, old, next *sql.Query) string {
	a, b := old.Actor(), next.Actor()
	switch n := ed.Group.Partitions; {
	case !slices.EqualFunc(a.Keys, b.Keys, strings.EqualFold):
		return fmt.Sprintf("its key changes from %s to %s", strings.Join(a.Keys, ", "), strings.Join(b.Keys, ", "))
	case !slices.ContainsFunc(next.Leaves(), func(leaf *sql.Query) bool {
		return slices.ContainsFunc(old.Leaves(), func(o *sql.Query) bool { return o.Source == leaf.Source })
	}):
		return fmt.Sprintf("its position in %s says nothing about the new source %s", old.Source, next.Source)
	case a.Device != b.Device:
		return "its new input would move its keys to other partitions"
	case a.Device < 0 && (stored.ShuffleWidth(n) != d.ShuffleWidth(n) || stored.Shuffle != d.Shuffle):
		return "another shuffle_partitions would move its keys to other partitions"
	}
	return ""
}

// removedActors warns of each actor that an apply has renamed, removed or restarted. before is nil for a new pipeline.
func removedActors(before, d *pipelines.Definition) (list []pipeline.Warning) {
	if before == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(before.Actors.Map())) {
		switch d.Actors.Map()[name] {
		case before.Actors.Map()[name]:
		case "":
			list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: "the query no longer has actor." + name + ", so the state and timers of that actor are deleted, and so are any rows that were waiting for the actor"})
		default:
			list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: "the restart has cleared the state and timers of actor." + name})
		}
	}
	return list
}

// createActorTopics ends step 1.
func (ed *Editor) createActorTopics(ctx context.Context, missing []eventlog.TopicSpec) error {
	for _, topic := range missing {
		if err := ed.Log.EnsureTopics(ctx, topic); err != nil {
			return catalog.CreationError(topic.Name, err)
		}
	}
	return nil
}

// sweepEvery is also the least time for which a topic must be unused, which must exceed that of an apply.
const sweepEvery = 2 * time.Minute

// SweepActors makes step 2 until ctx ends. It asks the log only after the settings have changed, and while
// a topic waits for its deletion.
func (ed *Editor) SweepActors(ctx context.Context) error {
	var unused []string
	var swept uint64
	for pause.For(ctx, sweepEvery) {
		version := ed.Settings.Version()
		if version == swept && len(unused) == 0 {
			continue
		}
		var err error
		if unused, err = ed.DeleteActorTopics(ctx, unused); err == nil {
			swept = version
		} else if ctx.Err() == nil {
			ed.Group.Logger.Warn("cannot delete the state topics of removed actors; the node tries again in a few minutes", "err", err)
		}
	}
	return nil
}

// DeleteActorTopics deletes those of some state topics that are still unused, and returns the other unused topics.
func (ed *Editor) DeleteActorTopics(ctx context.Context, suspects []string) (unused []string, err error) {
	topics, err := ed.Log.TopicNames(ctx)
	topics = slices.DeleteFunc(topics, func(name string) bool { return !eventlog.IsActorState(ed.Hub, name) })
	if err != nil || len(topics) == 0 {
		return nil, err
	}
	if err := ed.Settings.CatchUp(ctx); err != nil {
		return nil, err
	}
	used, err := ed.Settings.ActorStates()
	for i := 0; i < len(topics) && err == nil; i++ {
		switch name := topics[i]; {
		case used[strings.TrimPrefix(name, eventlog.ActorStatePrefix(ed.Hub))]:
		case slices.Contains(suspects, name):
			err = ed.Log.DeleteTopics(ctx, name)
		default:
			unused = append(unused, name)
		}
	}
	return unused, err
}
