package hub

import (
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/action"
	"github.com/gemello/gemello/sinks/definition"
)

// sinkKinds holds what the kinds of sink need of a node.
type sinkKinds struct {
	*nodeServers
	appender *eventlog.Appender
	actions  *action.Metrics
}

func newSinkKinds(n *nodeServers, appender *eventlog.Appender) *sinkKinds {
	return &sinkKinds{nodeServers: n, appender: appender, actions: action.NewMetrics(n.registry)}
}

// build creates a sink from a definition that has its defaults and its secrets. It does no I/O.
// A new kind of sink needs a case here.
func (k *sinkKinds) build(d definition.Sink) (sinks.Sink, error) {
	switch d.Kind() {
	case definition.KindAction:
		return action.New(d, action.Options{Hub: k.node, Metrics: k.actions, Logger: k.Env.Logger, Now: k.Env.Clock.Now})
	}
	return nil, fmt.Errorf("this release has no sinks of the kind %q; upgrade the node", d.Kind())
}
