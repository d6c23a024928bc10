package streams

import (
	"cmp"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/udf"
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
		if d.Rules.OrNewest() >= windows.Rules5 {
			list = append(list, trial.Chain{Source: l.leaf.Source, Column: l.leaf.TimeColumn, Until: windows.MaxTick})
		}
	}
	return list
}

// CheckConfigured returns why a node would not start with a pipeline in its configuration. A stored hub may
// have the same pipeline from an earlier release, whose rules and topic names stay allowed.
func CheckConfigured(hub string, d pipelines.Definition, stored bool) error {
	rn := &Runner{Options: Options{Hub: hub}, log: &eventlog.Log{}, topics: eventlog.TopicNames{DeviceLog: eventlog.HubTopic(hub, eventlog.TopicDeviceLog)}}
	engine := udf.NewEngine()
	defer engine.Close()
	queries, err := pipelines.Compile(&d, true)
	if err == nil {
		if err := cmp.Or(pipelines.CheckLimits(&d, queries), rn.refuseRegistry(&d, queries), rn.refuseReferenceTopics(&d), pipelines.CheckFunctions(&d, queries, engine)); err != nil {
			return err
		}
	}
	if stored {
		return nil
	}
	return cmp.Or(err, pipelines.RefuseTopics(&d, queries, func(topic string, output bool) (cause, expected string) {
		if err := eventlog.CheckNewTopic(topic, func(string) bool { return false }); output && err != nil {
			return "is not allowed, because " + err.Error(), "a different topic name"
		}
		return "", ""
	}))
}
