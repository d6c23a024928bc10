package routing

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Setting is the key of the setting that holds a devices.Routing as JSON.
const Setting = "routing"

// InitialEntry returns the routing of a new hub, which hides system events as Azure IoT Hub does, and
// writes activity to the twins topic hourly. The defaults are the opposite, so that hubs and backups
// from before these options keep their behavior.
func InitialEntry() settings.Entry {
	return settings.Entry{Key: Setting, Value: []byte(`{"hideSystemEvents":true,"hourlyTwinActivity":true}`)}
}

// Options configure a Router. All but Registerer and the sender of webhooks are required.
type Options struct {
	Registry *registry.Registry
	Settings *settings.Settings
	Log      *eventlog.Log
	Appender *eventlog.Appender
	Hub      string
	Limits   devices.RoutingLimits
	Webhooks WebhookOptions
	Now      func() time.Time
	// Changed is called before ChangeRouting returns, to wait for others who use the routing. It may be nil.
	Changed func(context.Context)

	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Router keeps the routing plan of this node and runs its webhooks. Its methods are safe for
// concurrent use.
type Router struct {
	// Set by New.
	Options
	name    string // of this process among the routers of the hub
	topics  eventlog.TopicNames
	metrics *webhookMetrics
	plan    atomic.Pointer[devices.RoutingPlan]
	reached atomic.Uint64 // version of the settings that the plan was last brought in line with

	seen settings.SeenTopics

	reconciling sync.Mutex // held while the plan or the running webhooks change; taken before mu
	stopped     bool       // no more webhooks start; guarded by reconciling

	mu          sync.Mutex          // guards the following; nothing is called while it is held
	rejected    map[string]refusal  // by endpoint whose topic refused records
	setupErrors map[string]string   // why endpoints can't be set up, by endpoint
	webhooks    map[string]*webhook // running, by name
}

type refusal struct {
	cause   string
	version uint64 // Router.reached then
	gone    bool   // the topic was deleted
}

// New returns a router with the plan of the settings, which the cores start with.
func New(o Options) (*Router, error) {
	o.Webhooks = o.Webhooks.orDefaults()
	rt := &Router{
		Options: o, name: rand.Text(), topics: eventlog.NamesOf(o.Hub), metrics: newWebhookMetrics(),
		rejected: map[string]refusal{}, setupErrors: map[string]string{}, webhooks: map[string]*webhook{},
	}
	if o.Registerer != nil {
		rt.metrics.register(prometheus.WrapRegistererWithPrefix("gemello_", o.Registerer))
	}
	p, err := rt.routingSetting()
	if err != nil {
		return nil, err
	}
	rt.plan.Store(p)
	return rt, nil
}

// Run waits until ctx ends, and then stops the webhooks. It always returns nil.
func (rt *Router) Run(ctx context.Context) error {
	<-ctx.Done()
	rt.reconciling.Lock()
	defer rt.reconciling.Unlock()
	rt.runWebhooks(nil)
	rt.stopped = true
	return nil
}

// Plan is the routing in force.
func (rt *Router) Plan() *devices.RoutingPlan { return rt.plan.Load() }

// Topics names where routed messages go.
func (rt *Router) Topics() devices.RoutingTopics {
	return devices.RoutingTopics{Events: rt.topics.Events, WebhookPrefix: rt.webhookPrefix(), HubName: rt.Hub}
}

// webhookPrefix begins the names of the topics that webhooks are posted from.
func (rt *Router) webhookPrefix() string { return eventlog.WebhookPrefix(rt.Hub) }

// webhookRetention is how long a message waits for a webhook that does not
// answer.
const webhookRetention = 7 * 24 * time.Hour

// routingSetting returns the plan of the settings.
func (rt *Router) routingSetting() (*devices.RoutingPlan, error) {
	v, version := rt.Settings.Versioned(Setting)
	p := &devices.RoutingPlan{Version: version}
	if g := rt.Settings.Get(GatewaySetting); g != nil {
		if err := json.Unmarshal(g, &p.Gateway); err != nil {
			return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", GatewaySetting, err)
		}
	}
	if v == nil {
		return p, nil
	}
	if err := json.Unmarshal(v, &p.Routing); err != nil {
		return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", Setting, err)
	}
	return p, nil
}

// Reconcile brings the plan and the running webhooks in line with the settings.
func (rt *Router) Reconcile(ctx context.Context) error {
	rt.reconciling.Lock()
	defer rt.reconciling.Unlock()
	p, err := rt.routingSetting()
	if err != nil {
		return err
	}
	setupErrors, there, err := rt.ensureEndpoints(ctx, p)
	if err != nil {
		return err
	}
	rt.mu.Lock()
	rt.setupErrors = setupErrors
	// Whichever node applied the routing again, its endpoints are tried again.
	applied := rt.Settings.Written(Setting)
	maps.DeleteFunc(rt.rejected, func(_ string, r refusal) bool { return r.version < applied })
	maps.DeleteFunc(rt.rejected, func(endpoint string, r refusal) bool { return r.gone && there[endpoint] })
	suspended := map[string]bool{}
	for e := range setupErrors {
		suspended[e] = true
	}
	for e := range rt.rejected {
		suspended[e] = true
	}
	rt.mu.Unlock()
	p.Suspended = slices.Sorted(maps.Keys(suspended))
	defer rt.reached.Store(p.Version)
	old := rt.plan.Load()
	if old.Hash() == p.Hash() && reflect.DeepEqual(old.Routing.Webhooks, p.Routing.Webhooks) {
		rt.runWebhooks(p.Routing.Hooks())
		return nil
	}
	rt.plan.Store(p)
	rt.Registry.RoutesChanged()
	rt.runWebhooks(p.Routing.Hooks())
	return nil
}

// ensureEndpoints makes the topics that routes write to and that are missing, unless somebody
// has deleted them. A topic that can't be made suspends its endpoint alone. It also returns the
// endpoints whose topics were there.
func (rt *Router) ensureEndpoints(ctx context.Context, p *devices.RoutingPlan) (setupErrors map[string]string, there map[string]bool, err error) {
	setupErrors, there = map[string]string{}, map[string]bool{}
	ensure := func(endpoint string, spec eventlog.TopicSpec) error {
		_, err := rt.Log.Topic(ctx, spec.Name)
		if err == nil {
			there[endpoint] = true
			rt.seen.Saw(spec.Name, p.Version)
			return nil
		}
		if eventlog.Denied(err) {
			setupErrors[endpoint] = err.Error()
			return nil
		}
		if !errors.Is(err, eventlog.ErrNoTopic) {
			return err // the log does not answer: all stays as it is
		}
		if !spec.Internal && rt.seen.Deleted(spec.Name, rt.Settings.Written(Setting)) {
			return nil
		}
		spec.Partitions = rt.Registry.Partitions()
		if err := rt.Log.EnsureTopics(ctx, spec); err != nil {
			setupErrors[endpoint] = fmt.Sprintf("cannot create topic %s: %v", spec.Name, err)
		}
		return nil
	}
	for _, t := range p.Routing.Topics() {
		if err := ensure("topic:"+t, eventlog.TopicSpec{Name: t}); err != nil {
			return nil, nil, err
		}
	}
	for _, h := range p.Routing.Hooks() {
		if err := ensure("webhook:"+h, webhookTopic(rt.webhookPrefix()+h)); err != nil {
			return nil, nil, err
		}
	}
	return setupErrors, there, nil
}

func webhookTopic(name string) eventlog.TopicSpec {
	return eventlog.TopicSpec{Name: name, Retention: webhookRetention, Internal: true}
}

// Refused suspends the endpoint whose topic refused records for good; it
// reports false when the core may go on as before: the topic is none of an
// endpoint's, or one of the node's own that was deleted and is there again.
func (rt *Router) Refused(err *eventlog.SinkError) bool {
	rt.reconciling.Lock()
	defer rt.reconciling.Unlock()
	p := *rt.plan.Load()
	endpoint := ""
	switch {
	case slices.Contains(p.Routing.Topics(), err.Topic):
		endpoint = "topic:" + err.Topic
	case strings.HasPrefix(err.Topic, rt.webhookPrefix()):
		if err.Gone() && rt.recreateTopic(webhookTopic(err.Topic)) {
			return false
		}
		endpoint = "webhook:" + strings.TrimPrefix(err.Topic, rt.webhookPrefix())
	case strings.HasPrefix(err.Topic, eventlog.EdgeStorePrefix(rt.Hub)):
		// A suspension would lose messages that the gateway has acknowledged, so the core tries again.
		if err.Gone() {
			rt.recreateTopic(eventlog.EdgeStoreTopic(err.Topic))
		}
		return false
	default:
		return false
	}
	rt.mu.Lock()
	rt.rejected[endpoint] = refusal{err.Error(), rt.reached.Load(), err.Gone()}
	rt.mu.Unlock()
	if !slices.Contains(p.Suspended, endpoint) {
		p.Suspended = append(slices.Clone(p.Suspended), endpoint)
		slices.Sort(p.Suspended)
	}
	rt.plan.Store(&p)
	rt.Registry.RoutesChanged()
	return true
}

// recreateTopic creates one of the node's topics again, and reports whether that succeeded.
func (rt *Router) recreateTopic(spec eventlog.TopicSpec) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	spec.Partitions = rt.Registry.Partitions()
	return rt.Log.EnsureTopics(ctx, spec) == nil
}
