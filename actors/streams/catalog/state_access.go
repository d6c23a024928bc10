package catalog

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

// StateAccess describes a stored pipeline. The error wraps [ErrNoPipeline] if there is none.
func (cat *Catalog) StateAccess(name string) (StateAccess, error) {
	d := cat.Stored(name)
	if d.Name == "" {
		return StateAccess{}, fmt.Errorf("%w: %q", ErrNoPipeline, name)
	}

	t, err := cat.Compile(&d)
	return cat.stateAccess(&d, &t), err
}

// DeviceStateAccess describes the pipelines that have an actor whose keys belong to devices.
func (cat *Catalog) DeviceStateAccess() (list []StateAccess, err error) {
	defs, _, err := cat.Settings.Pipelines()
	for i := range defs {
		if defs[i].Actors == "" {
			continue
		}

		t, _ := cat.Compile(&defs[i]) // a definition that does not compile has no plans
		keyedByDevice := slices.ContainsFunc(sql.Actors(t.Plan), func(n *sql.Query) bool { return n.Actor().Device >= 0 })
		if keyedByDevice {
			list = append(list, cat.stateAccess(&defs[i], &t))
		}
	}
	return list, err
}

func (cat *Catalog) stateAccess(d *pipelines.Definition, t *Compiled) StateAccess {
	a := StateAccess{Pipeline: d.Name, References: d.References != ""}
	for _, q := range t.Topics {
		a.Topics = append(a.Topics, q.Into)
		if q.Source != cat.Topics.DeviceLog {
			a.Topics = append(a.Topics, q.Source)
		}
	}

	for _, r := range d.References.List() {
		if r.Topic != "" {
			a.Topics = append(a.Topics, r.Topic)
		}
	}
	return a
}
