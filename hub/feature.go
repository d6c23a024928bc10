package hub

import (
	"context"
	"net/http"
	"slices"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/nodecall"
)

// Feature is a part of the product that plugs into a node from above, such as provisioning. This
// package imports no feature: the caller of [Serve] passes them in [Options.Features].
//
// A node takes its features through these steps, on a hub and on an edge gateway alike:
//
//  1. After the actors have started, the node calls each Open in the order of the list.
//  2. The node calls [Hooks.Configure], and builds its servers with the other hooks.
//  3. The node serves its ports, and calls each [Hooks.Run] in a goroutine. It also runs the jobs of
//     [Parts.Lead] that it leads.
//  4. When the ports are closed and every Run has returned, the node calls [Hooks.Close] in reverse
//     order. The actors and the log stop after that.
//
// A node whose disk was full starts again from step 1, so Open must create all of a feature's state.
type Feature struct {
	Name string
	// Topics declares the topics that the feature owns in a hub. It may be nil. The feature claims a topic
	// with [Parts.Topics] before it creates the topic.
	Topics func(hub string) []backup.OwnedTopic
	// Open creates the feature's parts. If Open fails, it must release what it has created.
	Open func(*Parts) (*Hooks, error)
}

// OwnedTopics returns the topics that features own in a hub.
func OwnedTopics(features []Feature, hub string) (topics []backup.OwnedTopic) {
	for _, f := range features {
		if f.Topics != nil {
			topics = append(topics, f.Topics(hub)...)
		}
	}
	return topics
}

// Hooks are what a feature adds to a node. Every field is optional. A value that only another feature
// needs is no hook: package features passes it as an argument.
type Hooks struct {
	// AdminRoutes returns routes of the admin API. An edge gateway refuses each route that does not
	// set [rest.Route.OnGateway].
	AdminRoutes func(*api.Admin) []rest.Route
	// ServiceRoutes returns resources of the service API. An edge gateway refuses all of them.
	ServiceRoutes func(rest.Guard) rest.ServiceRoutes
	// HTTPS takes requests on the HTTPS port, ahead of the device protocols and the service API.
	HTTPS *Mount
	// AMQP changes the options of the AMQP server.
	AMQP func(*amqp.Options)
	// Broker passes messages between MQTT clients. Only one feature may have a broker.
	Broker bus.Broker
	// Logins signs in the clients of shared logins. It counts only together with Broker.
	Logins bus.Logins
	// Issuer becomes [Parts.Issuer] for the features that are opened later. Only one feature may set it.
	Issuer issuance.Issuer
	// Writable becomes [api.AdminOptions.Writable]. Only one feature may set it.
	Writable api.WritableFields
	// SignOn lets people sign in through an identity provider. Only one feature may set it.
	SignOn *access.SignOn
	// Registrar answers the devices that register. Only one feature may have a registrar.
	Registrar ingest.Registrar

	// Health returns the feature's components of the node's health.
	Health func() []api.Component
	// Calls answer the feature's requests from other nodes.
	Calls nodecall.Router
	// Resources lists the feature's kinds of resources, for folders and for the graph of who reads what.
	Resources []resource.Source
	// TopicReaders lists the feature's readers of a topic. Deleting such a topic requires --force.
	TopicReaders func(ctx context.Context, topic string) []topicapi.Reader
	// Histories stores which topics have a history. Only one feature may set it.
	Histories topicadmin.Histories
	// Past and Rewriter become the [Parts] of those names. Only one feature may set them.
	Past     pastsql.Service
	Rewriter pastsql.Rewriter
	// Repairs corrects the past rows of pipelines. Only one feature may set it.
	Repairs pipelineapi.Repairs
	// SensorMoves exports and imports the assignments of sensors. Only one feature may set it.
	SensorMoves api.SensorMoves
	// KeySource implements [api.AdminOptions.KeySource] for a feature that gives keys to devices.
	KeySource func(ctx context.Context, deviceID string) (string, error)
	// TagReaders list the feature's stored conditions, keys and queries that read tags. A user who is
	// limited to a group of devices cannot change those tags.
	TagReaders []groups.Source
	// TagWriters lists the ways in which the feature lets devices influence their tags.
	TagWriters func(context.Context) []protect.Writer
	// HasImages reports whether the feature stores update images, which blob clients must not change.
	HasImages func() bool
	// Floors keep the embedded log from deleting what the feature needs of its own topics, by topic.
	Floors map[string]Floor
	// BeforeBackup returns when the feature's topics have all that the feature has acknowledged.
	BeforeBackup func(context.Context)

	// Configure applies the node's configuration to the hub; see [Parts.ApplySection]. While the disk
	// is full, the node postpones the call until after Run has begun, and may repeat the call.
	Configure func(context.Context) error
	// Run does the feature's background work until ctx ends. The node stops if Run returns earlier.
	Run func(ctx context.Context)
	// Close releases what Open has created. The node also calls Close after a failed start.
	Close func()
}

// exclusive returns the sorted names of the hooks that h sets and that only one feature may set.
func (h *Hooks) exclusive() (names []string) {
	for name, set := range map[string]bool{
		"Broker":    h.Broker != nil,
		"Histories": h.Histories != nil,
		"Issuer":    h.Issuer != nil,
		"Past":      h.Past != nil,
		"Registrar": h.Registrar != nil,
		"Repairs":   h.Repairs != nil,
		"SignOn":    h.SignOn != nil,
		"Writable":  h.Writable != nil,
	} {
		if set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Mount is a handler for some of the requests on a shared port.
type Mount struct {
	Handles func(*http.Request) bool
	Handler http.Handler
}
