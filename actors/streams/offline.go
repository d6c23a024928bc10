package streams

import (
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/windows"
)

// ChainsAmong returns the inputs of a pipeline that would follow their writers in a hub with the given pipelines.
func ChainsAmong(all []*pipelines.Definition, d *pipelines.Definition) (list []trial.Chain) {
	c := &chains{writers: map[string][]*output{}}
	for _, writer := range all {
		queries, _ := pipelines.Compile(writer, true) // a pipeline that does not compile reads and writes nothing
		for _, q := range queries {
			c.writers[q.Into] = append(c.writers[q.Into], &output{def: *writer, query: q})
		}
	}
	queries, _ := pipelines.Compile(d, true)
	for _, l := range c.followedBy(d, queries) {
		list = append(list, trial.Chain{Source: l.leaf.Source, Column: l.leaf.TimeColumn, Until: windows.MaxTick})
	}
	return list
}
