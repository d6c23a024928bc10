package streams

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
)

// StateAccess has the facts that decide who may read the state of a pipeline's actors.
type StateAccess struct {
	Pipeline string
	// Topics are the sources, reference topics and results, without the messages of devices.
	Topics []string
	// References says that the pipeline has reference data, which can describe any device or site.
	References bool
}

// StateAccess describes the pipeline with a name.
func (rn *Runner) StateAccess(name string) (StateAccess, error) {
	d := rn.storedPipeline(name)
	if d.Name == "" {
		return StateAccess{}, fmt.Errorf("%w: %q", ErrNoPipeline, name)
	}
	t, err := rn.topicsOf(&d)
	return rn.stateAccess(&d, &t), err
}

// DeviceStateAccess describes the pipelines that have an actor whose keys belong to devices.
func (rn *Runner) DeviceStateAccess() (list []StateAccess, err error) {
	defs, _, err := rn.Settings.Pipelines()
	for i := range defs {
		if defs[i].Actors == "" {
			continue
		}
		t, _ := rn.topicsOf(&defs[i]) // a definition that does not compile has no plans
		if slices.ContainsFunc(sql.Actors(t.plans[0]), func(n *sql.Query) bool { return n.Actor().Device >= 0 }) {
			list = append(list, rn.stateAccess(&defs[i], &t))
		}
	}
	return list, err
}

func (rn *Runner) stateAccess(d *pipelines.Definition, t *pipelineTopics) StateAccess {
	a := StateAccess{Pipeline: d.Name, References: d.References != ""}
	for _, q := range t.queries {
		if a.Topics = append(a.Topics, q.into); q.source != rn.topics.DeviceLog {
			a.Topics = append(a.Topics, q.source)
		}
	}
	for _, r := range d.References.List() {
		if r.Topic != "" {
			a.Topics = append(a.Topics, r.Topic)
		}
	}
	return a
}
