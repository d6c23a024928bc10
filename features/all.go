package features

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/backups"
	"github.com/gemello/gemello/features/certificates"
	"github.com/gemello/gemello/features/dashboards"
	"github.com/gemello/gemello/features/delivery"
	"github.com/gemello/gemello/features/devicetypes"
	"github.com/gemello/gemello/features/gateways"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/features/gateways/forwarded"
	"github.com/gemello/gemello/features/history"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/postgres"
	"github.com/gemello/gemello/features/problems"
	"github.com/gemello/gemello/features/provisioning"
	"github.com/gemello/gemello/features/pubsub"
	"github.com/gemello/gemello/features/repair"
	"github.com/gemello/gemello/features/repair/leader"
	"github.com/gemello/gemello/features/schemaregistry"
	"github.com/gemello/gemello/features/sensors"
	"github.com/gemello/gemello/features/sheets"
	"github.com/gemello/gemello/features/sso"
	"github.com/gemello/gemello/features/updates"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest/hawkbit"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/commitgate"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// Options adapt the features to a special node. The zero value is for an ordinary hub.
type Options struct {
	// Demo says that the hub has only simulated data.
	Demo bool

	// An edge gateway sets these fields.
	Gateway edgeadmin.Gateway // describes and checks the gateway
	Hawkbit hawkbit.Gateway   // answers the hawkBit requests of the gateway's children

	// A fault test sets these fields to break a guarantee on purpose.
	Sink    func(definition.Sink, sinks.Sink) sinks.Sink // replaces each sink
	Batches func(forwarded.Node) forwarded.Node          // replaces the node that takes the batches of gateways
	History func(*recorder.Options)                      // changes the options of the history's recorder
	Alarms  func(*engine.Options)                        // changes the options of the alarm engine
	Repairs func(*leader.Options)                        // changes the options of the repairs
	Backup  func()                                       // is called between the pieces of a backup
	MQTT    func(bus.Broker) bus.Broker                  // replaces the broker that the MQTT server uses
}

// All returns the features of the product, in the order in which a node opens them. If two features
// claim the same request on the HTTPS port, the earlier feature gets it.
//
// The features of one list are connected with each other, so each node needs its own list.
func All(o Options) []hub.Feature {
	// Some features need each other, so they get methods of these values. The methods have their results
	// once the offering feature is open.
	var (
		broker  pubsub.Exports
		outputs delivery.Exports
		types   devicetypes.Exports
		rules   alarms.Exports
		repairs repair.Exports
		past    history.Exports
		saved   backups.Exports
	)
	commits := commitgate.New()

	return []hub.Feature{
		certificates.Feature(), // before provisioning, which needs Parts.Issuer
		provisioning.Feature(),
		updates.Feature(o.Hawkbit),
		gateways.Feature(o.Gateway, o.Batches),
		pubsub.Feature(&broker, o.MQTT), // before delivery, whose MQTT sinks need the broker
		schemaregistry.Feature(),
		delivery.Feature(&outputs, delivery.Needs{MQTT: broker.Publisher, Announcer: rules.Announcer, Fields: types.Fields, Units: types.Units, Tables: past.Reader, Commits: commits}, o.Sink),
		history.Feature(&past, history.Needs{
			Types: types.Stored, TypeOf: importType(&types), Fields: types.Fields, Commits: commits, Backups: &saved,
			Doubts: repairs.Doubts, Repair: repairs.Remedy, SoFar: repairs.SoFar,
		}, o.History),
		dashboards.Feature(),
		sso.Feature(),
		sheets.Feature(),
		sensors.Feature(sensors.Needs{MQTT: broker.Publisher, LoginGeneration: broker.LoginGeneration}),
		devicetypes.Feature(&types), // this and the following features need Parts.Past, which history sets
		alarms.Feature(&rules, alarms.Needs{SinkProblems: outputs.SinkProblems, RuleWarnings: types.RuleWarnings, Units: types.Units}, o.Alarms),
		postgres.Feature(),
		repair.Feature(&repairs, repair.Needs{Types: types.Stored, Corrections: past.Corrections, Unmarked: past.Unmarked}, o.Repairs),
		backups.Feature(&saved, backups.Needs{Commits: commits, History: &past, Pace: o.Backup, Demo: o.Demo}),
		problems.Feature(),
	}
}

// importType returns [history.Needs.TypeOf].
func importType(types *devicetypes.Exports) func(context.Context, string, *device.Twin) (editapi.SenderType, error) {
	return func(ctx context.Context, deviceID string, twin *device.Twin) (editapi.SenderType, error) {
		found, err := types.ForImport(ctx, deviceID, twin)
		if found == nil {
			return nil, err
		}
		return found, nil
	}
}
