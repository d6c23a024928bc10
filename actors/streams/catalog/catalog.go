package catalog

import (
	"context"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/schemastore"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
)

// Env has the parts of a node that all packages of pipelines work with. It does not change after [New].
type Env struct {
	Hub      string
	Group    *host.Group
	Settings *settings.Settings
	Shuffles []eventlog.TopicSpec // each is made when the first pipeline needs it
	Twins    *twinfeed.Keeper
	Schemas  *schemastore.Registries
	// Enrichments returns the message enrichments of the built-in endpoint in the node's routing.
	Enrichments func() []twinhistory.Enrichment
	// CurrentTwin reads the twin of a device or module.
	CurrentTwin func(context.Context, device.Ref) (device.Document, error)
	// IsTypeField reports whether a device type has a field. It may be nil.
	IsTypeField func(name string) bool
	// ListeningSince is passed to the actors of pipelines: see pipelines.ActorOptions.
	ListeningSince func(windows.Tick) windows.Tick

	// New sets the following fields.
	Log       *eventlog.Log
	Topics    eventlog.TopicNames
	Tables    *references.Store // the reference data
	Functions *udf.Engine
}

// Catalog knows the stored pipelines, with their plans and topics. It is safe for concurrent use.
type Catalog struct {
	Env
	alarmRules      *settings.View[[]alarm.Rule]
	compiled        compiledCache
	seen            settings.SeenTopics
	sourceRetention atomic.Pointer[SourceRetention]
}

// New returns the catalog of a node. The registerer may be nil.
func New(env Env, registerer prometheus.Registerer) *Catalog {
	env.Log = env.Group.Log
	env.Topics = env.Group.Topics
	env.Functions = udf.NewEngine()
	env.Tables = references.New(references.Options{
		Settings: env.Settings, Log: env.Log, Schemas: env.Schemas.Schemas,
		Now: env.Group.Now, Logger: env.Group.Logger, Registerer: registerer,
	})

	return &Catalog{Env: env, alarmRules: settings.NewAlarmRules(env.Settings)}
}

// Close stops the JavaScript engine and the clients of schema registries.
func (cat *Catalog) Close() {
	cat.Functions.Close()
	cat.Schemas.Close()
}
