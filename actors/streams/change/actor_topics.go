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
	"github.com/gemello/gemello/internal/shellword"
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
	mayHaveActors := d.Functions != "" || d.Actors != "" || d.Messages
	if !mayHaveActors {
		return nil, nil
	}
	plan := ed.catalog.Plan(d)
	if plan == nil {
		// A pipeline that cannot run keeps its state for the next apply.
		return nil, nil
	}

	stored, err := ed.storedOrStopped(d.Name)
	if err != nil {
		return nil, err
	}
	if !restart {
		if err := ed.checkStateFits(&stored, d, plan); err != nil {
			return nil, err
		}
	}

	storedIDs := stored.Actors.Map()
	ids := map[string]string{}
	d.Actors = ""
	for _, node := range sql.Actors(plan) {
		op := node.Actor()
		id := storedIDs[op.ID()]
		startsEmpty := restart || id == ""
		if startsEmpty {
			id = newStateID()
		}

		ids[op.ID()] = id
		d.Actors = pipeline.NamesOf(ids) // ActorTopic reads the ID from d
		if startsEmpty {
			missing = append(missing, streams.ActorTopic(ed.Hub, ed.Group.Partitions, d, op))
		}
	}
	return missing, nil
}

func newStateID() string {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	return hex.EncodeToString(random[:])
}

// storedOrStopped returns the definition that holds the state of a pipeline's actors, or the zero definition.
func (ed *Editor) storedOrStopped(name string) (d pipelines.Definition, err error) {
	d = ed.catalog.Stored(name)
	if stopped := ed.Settings.Get(settings.StoppedPipeline + name); stopped != nil && d.Name == "" {
		err = ed.Settings.ParsePipeline(stopped, &d)
	}
	return d, err
}

// checkStateFits refuses a definition whose plan cannot take over the state of all stored actors.
func (ed *Editor) checkStateFits(stored, d *pipelines.Definition, plan []*sql.Query) error {
	if name := missingActor(stored, plan); name != "" {
		return needsRestart(d.Name, "the query no longer has actor."+name+", whose state would be deleted", stateRemedy(d))
	}

	storedPlan := ed.catalog.Plan(stored)
	storedIDs := stored.Actors.Map()
	for _, node := range sql.Actors(plan) {
		op := node.Actor()
		old, err := sql.FindActor(storedPlan, op.ID())
		if err != nil || storedIDs[op.ID()] == "" {
			continue // the actor is new, or there is no old plan to compare
		}

		if reason := ed.movesKeys(stored, d, old, node); reason != "" {
			return needsRestart(d.Name, fmt.Sprintf("the state of %s cannot be kept, because %s", op.Function, reason), stateRemedy(d))
		}
	}
	return nil
}

// stateRemedy says how a user can apply a definition that does not fit the state of the stored actors.
func stateRemedy(d *pipelines.Definition) string {
	if d.Messages { // a deployment has no flag --restart
		return "to start without state, give the module another name"
	}
	return fmt.Sprintf(`to start without state, apply the pipeline with --restart; to keep the state, first save it with "%s", and load it afterwards with --set; `+
		"a restart drops the rows that are waiting for an actor, so before you save the state, pause the input until the watermark has passed the last record", shellword.Gemello("pipeline", "state").Operands(d.Name).With("--json"))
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
		plan := ed.catalog.Plan(&d)
		if name := missingActor(&stored, plan); plan != nil && name != "" {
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
	before, after := old.Actor(), next.Actor()
	sharesSource := slices.ContainsFunc(next.Leaves(), func(leaf *sql.Query) bool {
		return slices.ContainsFunc(old.Leaves(), func(o *sql.Query) bool { return o.Source == leaf.Source })
	})
	behindShuffle := before.Device < 0
	sameShuffle := stored.Shuffle == d.Shuffle && stored.ShuffleWidth(ed.Group.Partitions) == d.ShuffleWidth(ed.Group.Partitions)

	switch {
	case !slices.EqualFunc(before.Keys, after.Keys, strings.EqualFold):
		return fmt.Sprintf("its key changes from %s to %s", strings.Join(before.Keys, ", "), strings.Join(after.Keys, ", "))

	case !sharesSource:
		return fmt.Sprintf("its position in %s says nothing about the new source %s", old.Source, next.Source)

	case before.Device != after.Device:
		// A key lives on the partition of its device, or else on a partition of the shuffle topic.
		return "its new input would move its keys to other partitions"

	case behindShuffle && !sameShuffle:
		return "another shuffle_partitions would move its keys to other partitions"
	}
	return ""
}

// removedActors warns of each actor that an apply has renamed, removed or restarted. before is nil for a new pipeline.
func removedActors(before, d *pipelines.Definition) (list []pipeline.Warning) {
	if before == nil {
		return nil
	}

	oldIDs, newIDs := before.Actors.Map(), d.Actors.Map()
	for _, name := range slices.Sorted(maps.Keys(oldIDs)) {
		var message string
		switch newIDs[name] {
		case oldIDs[name]:
			continue // the actor keeps its state
		case "":
			message = "the query no longer has actor." + name + ", so the state and timers of that actor are deleted, and so are any rows that were waiting for the actor"
		default:
			message = "the restart has cleared the state and timers of actor." + name
		}
		list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: message})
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

	// Another node may have stored a pipeline that uses one of the topics.
	if err := ed.Settings.CatchUp(ctx); err != nil {
		return nil, err
	}
	used, err := ed.Settings.ActorStates()
	if err != nil {
		return nil, err
	}

	for _, name := range topics {
		id := strings.TrimPrefix(name, eventlog.ActorStatePrefix(ed.Hub))
		switch {
		case used[id]:
			// A run or a stopped pipeline has this state.

		case slices.Contains(suspects, name):
			// The topic has been unused for longer than an apply takes.
			if err := ed.Log.DeleteTopics(ctx, name); err != nil {
				return unused, err
			}

		default:
			// An apply may have created the topic, and not yet stored its definition.
			unused = append(unused, name)
		}
	}
	return unused, nil
}
