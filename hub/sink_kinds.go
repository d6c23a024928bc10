package hub

import (
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/action"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/postgres"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/webhook"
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
	chosen, err := rows.ParseColumns(d.Columns)
	if err != nil {
		return nil, fmt.Errorf("columns: %w", err)
	}
	columns := func() []rows.Column { return rows.Override(declaredColumns(k.node, k.cfg.Hub, d.Topic), chosen) }
	switch d.Kind() {
	case definition.KindPostgres:
		return postgres.New(d, postgres.Options{Columns: columns, Logger: k.Env.Logger.With("sink", d.Name)})
	case definition.KindFiles:
		return k.archive.NewSink(d, columns)
	case definition.KindWebhook:
		return webhook.NewSink(d, webhook.SinkOptions{
			Private: k.cfg.Routing.PrivateWebhooks, Log: k.log, Appender: k.appender, Hub: k.cfg.Hub,
			Columns: func() []string { return fixedColumnNames(k.node, d.Topic) },
		})
	case definition.KindAction:
		return action.New(d, action.Options{Hub: k.node, Metrics: k.actions, Logger: k.Env.Logger, Now: k.Env.Clock.Now})
	}
	return nil, fmt.Errorf("this release has no sinks of the kind %q; upgrade the node", d.Kind())
}
