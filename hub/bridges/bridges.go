package bridges

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/ingest/bridge"
	"github.com/gemello/gemello/internal/sockets"
)

// joinWithin is how long a node of a cluster may need after its start to hear of all other nodes.
const joinWithin = 5 * time.Second

// Options are the dependencies of a node's bridges. All of them are required.
type Options struct {
	Config     *config.Config
	Node       *actors.Node
	NodeName   string
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	Network    sockets.Network // nil: the machine's
}

// Bridges are the bridges of one node.
type Bridges struct{ manager *bridge.Manager }

// New creates the configured bridges without connecting them. ctx bounds their requests to the hub.
func New(ctx context.Context, o Options) (*Bridges, error) {
	devices := &appender{ctx: ctx, node: o.Node, Identity: o.Node.Identity, known: map[string]bridged{}, Now: o.Now}
	return build(ctx, o, devices, o.Node.PredatesBridgeSessions())
}

// Check returns the error that [New] would return. It needs no node.
func Check(c *config.Config) error {
	_, err := build(context.Background(), Options{Config: c}, &appender{}, false)
	return err
}

func build(ctx context.Context, o Options, devices *appender, upgraded bool) (*Bridges, error) {
	names := &nameStore{ctx: ctx, twins: o.Node, lookup: devices.Lookup, now: o.Now, known: map[string]knownName{}}
	var list []*bridge.Bridge
	for i := range o.Config.Bridges {
		c := &o.Config.Bridges[i]
		b, err := bridge.New(bridge.Options{
			Name: c.Name, Broker: c.Broker, Protocol: bridge.Protocol(c.Protocol),
			Template: c.Template, Filter: c.Filter, Group: c.Group, ClientID: c.ClientID,
			DeviceIDs: c.DeviceIDs, ReplaceInvalid: c.ReplaceInvalid, ContentType: c.ContentType, WrapValues: c.WrapValues, DistinctFields: c.DistinctFields,
			User: c.User, PasswordFile: c.PasswordFile, CAFile: c.CA, CertFile: c.Cert, KeyFile: c.Key,
			MaxInflight: c.MaxInflight, SessionExpiry: time.Duration(c.Expiry),
			Appender: devices, NameStore: names, DeadLetter: deadLetters(ctx, o.Node, c.Name),
			Network: o.Network, Logger: o.Logger, Registerer: o.Registerer,
		})
		if err != nil {
			return nil, config.Usagef("bridges: %v", err)
		}
		list = append(list, b)
	}
	var settle time.Duration
	if o.Config.Cluster.Listen != "" {
		settle = joinWithin
	}
	manager, err := bridge.NewManager(bridge.ManagerOptions{
		Hub: o.Config.Hub, Node: o.NodeName, Cluster: cluster{o.Node, o.NodeName},
		Settle: settle, Upgraded: upgraded,
	}, list...)
	if err != nil {
		return nil, config.Usagef("bridges: %v", err)
	}
	return &Bridges{manager}, nil
}

// Run runs the bridges until ctx ends.
func (b *Bridges) Run(ctx context.Context) { b.manager.Run(ctx) }

// Status describes the bridges for the admin API.
func (b *Bridges) Status() []api.BridgeStatus {
	var list []api.BridgeStatus
	for _, s := range b.manager.Status() {
		list = append(list, api.BridgeStatus{
			Name: s.Name, Broker: s.Broker, Protocol: string(s.Protocol), ClientID: s.ClientID, Subscription: s.Subscription,
			State: string(s.State), Since: s.Since.UTC(), Cause: s.Cause, ActiveNode: s.ActiveNode,
			Messages: s.Messages, Rejected: s.Rejected, LastRejection: s.LastRejection, Draining: s.Draining, CollidingTopics: s.Colliding,
		})
	}
	return list
}

// Components returns a health component for each bridge. A bridge is never critical, because the
// node serves its other devices without it.
func (b *Bridges) Components() []api.Component {
	var list []api.Component
	for _, s := range b.manager.Status() {
		c := api.Component{Name: "bridge " + s.Name, State: api.Available, Since: s.Since}
		if s.State == bridge.Disconnected {
			c.State, c.Cause, c.Detail = api.Unavailable, "the bridge is disconnected; gemello status shows the error", s.Cause
			c.Impact = "this node receives no messages from " + s.Broker
			c.Next = "check the broker and the bridge's address and credentials; the bridge retries automatically"
		}
		list = append(list, c)
	}
	return list
}
