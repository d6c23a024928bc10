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

// state describes the state of one actor of a stored pipeline.
type state struct {
	id, name string
	pipeline *pipelines.Definition
	op       *sql.Actor // nil if the pipeline does not compile
	rereads  bool       // a restored pipeline may read the actor's input again
	ofDevice bool       // each key ends with its device
	feeders  int        // the number of actors whose rows reach this actor
}

func (s *state) String() string {
	return fmt.Sprintf("actor.%s of pipeline %s", s.name, s.pipeline.Name)
}

// definitionOf returns nil unless a setting is a pipeline with actors.
func definitionOf(key string, value []byte) *pipelines.Definition {
	var d pipelines.Definition
	if !strings.HasPrefix(key, settings.Pipeline) || json.Unmarshal(value, &d) != nil || d.Actors == "" {
		return nil
	}
	return &d
}

// statesOf returns the states that a setting names, in the order in which a backup takes them.
func statesOf(key string, value []byte) (states []state) {
	d := definitionOf(key, value)
	if d == nil {
		return nil
	}
	queries, _ := pipelines.Compile(d, true) // a pipeline that cannot run keeps its state for the next apply
	ids := d.Actors.Map()
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		s := state{id: ids[name], name: name, pipeline: d}
		if node, err := sql.FindActor(queries, name); err == nil {
			s.op, s.feeders = node.Actor(), len(sql.Actors([]*sql.Query{node}))-1
			s.ofDevice = s.op.Device >= 0 && node.FromDevices
			s.rereads = s.op.Device < 0 && slices.ContainsFunc(node.Leaves(), func(leaf *sql.Query) bool { return !leaf.FromDevices })
		}
		states = append(states, s)
	}
	slices.SortStableFunc(states, func(a, b state) int { return cmp.Compare(a.rank(), b.rank()) })
	return states
}

// rank orders actors that feed each other, as the package's documentation explains.
func (s *state) rank() int {
	if s.rereads {
		return s.feeders
	}
	return -s.feeders
}
