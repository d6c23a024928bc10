package delivery

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/features/delivery/archive"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/action"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/email"
	"github.com/gemello/gemello/sinks/kafka"
	"github.com/gemello/gemello/sinks/postgres"
	"github.com/gemello/gemello/sinks/publish"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/webhook"
	"github.com/gemello/gemello/sql"
)

// sinkKinds holds what the kinds of sink need of a node.
type sinkKinds struct {
	*hub.Parts
	needs    Needs         // only running sinks use them
	broker   bus.Publisher // may be nil
	archive  *archive.Archive
	appender *eventlog.Appender
	actions  *action.Metrics
	manager  *Manager
}

// build creates a sink from a definition that has its defaults and its secrets. It does no I/O.
// A new kind of sink needs a case here.
func (k *sinkKinds) build(d definition.Sink) (sinks.Sink, error) {
	chosen, err := rows.ParseColumns(d.Columns)
	if err != nil {
		return nil, fmt.Errorf("columns: %w", err)
	}
	columns := func() []rows.Column { return rows.Override(k.DeclaredColumns(d.Topic), chosen) }
	switch d.Kind() {
	case definition.KindPostgres:
		return postgres.New(d, postgres.Options{
			Columns: columns, Queries: func() []*sql.Query { return k.Actors.Catalog.QueriesInto(d.Topic) }, Logger: k.Logger.With("sink", d.Name),
			Network: k.Network,
		})
	case definition.KindFiles:
		return k.archive.NewSink(d, columns)
	case definition.KindWebhook:
		return webhook.NewSink(d, webhook.SinkOptions{
			Private: k.Config.Routing.PrivateWebhooks, Now: k.Clock.Now, Log: k.Log, Appender: k.appender, Hub: k.Config.Hub, Console: k.AdminURL(),
			Columns: func() []string { return fixedColumnNames(k.Actors, d.Topic) }, Inquire: k.inquire, Network: k.Network,
		})
	case definition.KindEmail:
		return email.New(d, email.Options{
			Hub: k.Config.Hub, Hostname: k.Config.Hostnames[0], Console: k.AdminURL(), Private: k.Config.Routing.PrivateWebhooks,
			Now: k.Clock.Now, Logger: k.Logger.With("sink", d.Name), Inquire: k.inquire, Condition: k.conditionOf,
			Devices: hub.Describer{Actors: k.Actors, Units: k.needs.Units}.Describe,
			Network: k.Network,
		})
	case definition.KindAction:
		return action.New(d, action.Options{Hub: k.Actors, Metrics: k.actions, Logger: k.Logger, Now: k.Clock.Now})
	case definition.KindMQTT:
		return publish.New(d, publish.Options{Broker: k.broker, MaxMessage: hub.MQTTLimit(k.Config), Now: k.Clock.Now,
			Columns: func() []string { return fixedColumnNames(k.Actors, d.Topic) }})
	case definition.KindKafka:
		return kafka.New(d, kafka.Options{
			Hub: k.Config.Hub, Log: k.Log, Guard: k.manager.guardOf(&d), Fields: k.manager.fieldsOf(d.Name),
			Tables: k.tablesOf(&d), Pin: k.manager.pinOf(d.Name),
			Columns: func() []rows.Column {
				return withDeviceTypes(columns(), k.Actors.Catalog.QueriesInto(d.Topic), k.needs.Fields())
			},
			Private: k.Config.Routing.PrivateWebhooks, Network: k.Network, Now: k.Clock.Now, Logger: k.Logger.With("sink", d.Name),
			Register: func(ctx context.Context, subject, schema string) (int, error) {
				return k.Schemas.Register(ctx, d.Registry, subject, schema)
			},
		})
	}
	return nil, fmt.Errorf("this release has no sinks of the kind %q; upgrade the node", d.Kind())
}

// fixedColumnNames returns the names of all columns that a topic's rows can have. It returns nil
// if no query writes the topic, or if devices choose the columns, as with a route or SELECT *.
func fixedColumnNames(node *actors.Node, topic string) (names []string) {
	if slices.Contains(node.Plan().Routing.Topics(), topic) {
		return nil
	}
	queries := node.Catalog.QueriesInto(topic)
	for _, q := range queries {
		if !q.HasFixedColumns() {
			return nil
		}
	}
	for _, c := range rows.OfQueries(queries...) {
		names = append(names, c.Name)
	}
	return names
}
