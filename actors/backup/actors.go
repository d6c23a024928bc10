package backup

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql"
)

// The files actors*.go handle the state of the actors that users write. Package sql/actor
// describes that state.
//
// Invariants:
//
//   - Each partition of a state is as of the end of one transaction, so its keys fit its position.
//   - A state whose topic was missing has no entries, and a restore creates no topic for it. The restored
//     pipeline is therefore suspended like the original, and does not start from nothing.
//   - Memory does not grow with the number of keys. A restore keeps the ID of each device, though, so that it
//     can leave out the keys of deleted devices.

// actorState describes the state of one actor of a stored pipeline.
type actorState struct {
	id, name string
	pipeline *pipelines.Definition
	op       *sql.Actor // nil if the pipeline does not compile
	rereads  bool       // a restored pipeline may read the actor's input again
	ofDevice bool       // each key ends with its device
	feeders  int        // the number of actors whose rows reach this actor
}

func (s *actorState) String() string {
	return fmt.Sprintf("actor.%s of pipeline %s", s.name, s.pipeline.Name)
}

// pipelineWithActors returns the definition in a setting, or nil unless the setting is a pipeline with actors.
func pipelineWithActors(key string, value []byte) *pipelines.Definition {
	if !strings.HasPrefix(key, settings.Pipeline) {
		return nil
	}

	var d pipelines.Definition
	if json.Unmarshal(value, &d) != nil || d.Actors == "" {
		return nil
	}
	return &d
}

// actorStatesOf returns the states that a setting names, in the order in which a backup takes them.
func actorStatesOf(key string, value []byte) (states []actorState) {
	d := pipelineWithActors(key, value)
	if d == nil {
		return nil
	}
	queries, _ := pipelines.Compile(d, true) // a pipeline that cannot run keeps its state for the next apply

	ids := d.Actors.Map()
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		s := actorState{id: ids[name], name: name, pipeline: d}
		if node, err := sql.FindActor(queries, name); err == nil {
			s.op = node.Actor()
			s.feeders = len(sql.Actors([]*sql.Query{node})) - 1

			keyedByDevice := s.op.Device >= 0
			readsTopic := slices.ContainsFunc(node.Leaves(), func(leaf *sql.Query) bool { return !leaf.FromDevices })
			s.ofDevice = keyedByDevice && node.FromDevices
			s.rereads = !keyedByDevice && readsTopic
		}
		states = append(states, s)
	}

	slices.SortStableFunc(states, func(a, b actorState) int { return cmp.Compare(a.rank(), b.rank()) })
	return states
}

// rank orders actors that feed each other. Partitions commit independently, so some rows are always on their
// way from one actor to the next, and a backup has no such rows. The order in which [snapshotActors] notes
// the ends of the topics decides their fate.
func (s *actorState) rank() int {
	// Over a topic, the restored pipeline reads its input again, and each actor drops the rows that it has
	// had. So the listener comes last, after a wait for the rows that the first actor will not emit again.
	if s.rereads {
		return s.feeders
	}

	// Over devices, nothing is read again and no position is kept. So the listener comes first, or it could
	// get the row of a timer twice. It misses the rows that were on their way.
	return -s.feeders
}
