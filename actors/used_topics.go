package actors

import (
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
)

// UsedTopics returns the sorted names of the topics that the hub reads or writes. Some may not exist.
// It leaves out what an unreadable setting names, which the setting's own feature reports.
func (n *Node) UsedTopics() []string {
	hub := n.Router.Hub
	names := settings.ClaimedTopics(hub, n.settings.Snapshot())
	for _, spec := range eventlog.AllHubTopics(hub, n.Partitions(), eventlog.HubTopicOptions{}) {
		names = append(names, spec.Name)
	}
	if events, claimed := n.settings.AlarmTopic(); claimed {
		names = append(names, events)
	}

	for _, f := range append(n.Catalog.Flows(), n.Catalog.AlarmFlows()...) {
		names = append(names, f.From, f.Into)
	}
	pipelines, _, _ := n.settings.Pipelines()
	for i := range pipelines {
		for _, id := range pipelines[i].Actors.Map() {
			names = append(names, eventlog.ActorStateTopic(hub, id, 0).Name)
		}
		for _, reference := range pipelines[i].References.List() {
			if reference.Topic != "" {
				names = append(names, reference.Topic)
			}
		}
	}

	routing := &n.Plan().Routing
	names = append(names, routing.Topics()...)
	for _, hook := range routing.Hooks() {
		names = append(names, eventlog.WebhookPrefix(hub)+hook)
	}

	sinks, _ := n.settings.Sinks()
	for _, sink := range sinks {
		names = append(names, sink.Definition.Topic)
	}
	histories, _ := n.settings.WithPrefix(settings.TopicHistory)
	for key := range histories {
		names = append(names, key[len(settings.TopicHistory):])
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// HoldsBefore returns the holds in a topic, and in the topics from which pipelines compute its rows. It does
// not ask the log.
func (n *Node) HoldsBefore(topic string) []eventlog.Hold {
	holds := n.log.Holds()
	if len(holds) == 0 {
		return nil
	}

	upstream := reachable([]string{topic}, n.Catalog.Flows(), func(f catalog.Flow) (string, string) { return f.Into, f.From })
	return slices.DeleteFunc(holds, func(h eventlog.Hold) bool { return !upstream[h.Topic] })
}
