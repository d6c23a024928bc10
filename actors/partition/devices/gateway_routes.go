package devices

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// GatewayRouting says in which topics an edge gateway stores its messages. It replaces the fallback
// route, and applies beside the routes of a [Routing]. Its topics are never suspended: if a topic
// rejects records, the core waits, and the messages stay in the device log.
type GatewayRouting struct {
	Routes []GatewayRoute `json:"routes"`
	// Dropped is the topic that gets an empty record for each message that is stored nowhere. The
	// record is committed with the core's position, so a count of these records is exact.
	Dropped string `json:"dropped"`
	// StoreBytes is the deployment's limit for waiting messages, or 0. The core does not use it.
	StoreBytes int64 `json:"storeBytes,omitempty"`
}

// GatewayRoute is a route of an edge deployment.
type GatewayRoute struct {
	Name      string        `json:"name"`
	Source    GatewaySource `json:"source"`
	Condition string        `json:"condition,omitempty"`
	// Sink names the destination. Of the matching routes with one sink, only the first stores the message.
	Sink       string `json:"sink"`
	Topic      string `json:"topic"`
	TTLSeconds int64  `json:"ttlSeconds,omitempty"` // 0: the message never expires
}

// GatewaySource selects messages by their sender, as a manifest.Source does.
type GatewaySource struct {
	Devices     bool   `json:"devices,omitempty"` // telemetry of devices
	Modules     bool   `json:"modules,omitempty"` // telemetry of modules, narrowed by the next three fields
	Module      string `json:"module,omitempty"`
	NeedsOutput bool   `json:"needsOutput,omitempty"`
	Output      string `json:"output,omitempty"`
	TwinChanges bool   `json:"twinChanges,omitempty"` // changes of reported properties
}

func (s *GatewaySource) selects(m *message) bool {
	switch {
	case m.source != 0:
		return s.TwinChanges
	case m.moduleID == "":
		return s.Devices
	case !s.Modules || s.Module != "" && !strings.EqualFold(s.Module, m.moduleID):
		return false
	}
	output := m.system(partition.HeaderOutput)
	return (!s.NeedsOutput || output != "") && (s.Output == "" || strings.EqualFold(s.Output, output))
}

// Topics returns the topics that the routing writes to, sorted.
func (g *GatewayRouting) Topics() []string {
	topics := []string{g.Dropped}
	for i := range g.Routes {
		topics = append(topics, g.Routes[i].Topic)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// Headers that a stored message has beside those of telemetry in the device log
// (docs/internals/formats/edge-store.md).
const (
	HeaderAccepted = "accepted" // when the device log took the message, in Unix milliseconds
	HeaderTTL      = "ttl"      // in seconds; absent if the message never expires
	HeaderDropped  = "dropped"  // only in GatewayRouting.Dropped: DroppedNoRoute or DroppedRefused
)

// Values of HeaderDropped.
const (
	DroppedNoRoute = "no_route"
	DroppedRefused = "refused" // the sender was disabled or deleted; the message is a dead letter
)

// gatewayRouter is a compiled GatewayRouting.
type gatewayRouter struct {
	routes  []compiledGatewayRoute
	dropped string
	served  []bool // by sink: the current message is stored for the sink
}

type compiledGatewayRoute struct {
	source    GatewaySource
	condition *query.Route // nil: every message passes
	twin      bool         // the condition may look at the twin
	sink      int
	topic     string
	ttl       string // value of HeaderTTL
}

func compileGateway(g *GatewayRouting) (*gatewayRouter, error) {
	c := &gatewayRouter{dropped: g.Dropped}
	var sinks []string
	for i := range g.Routes {
		r := &g.Routes[i]
		x := compiledGatewayRoute{source: r.Source, topic: r.Topic, twin: strings.Contains(strings.ToLower(r.Condition), "$twin")}
		if r.Condition != "" {
			var err error
			if x.condition, err = query.ParseEdgeRoute(r.Condition); err != nil {
				return nil, fmt.Errorf("%w: cannot parse the condition of route %q: %w", ErrRouting, r.Name, err)
			}
		}
		if x.sink = slices.Index(sinks, r.Sink); x.sink < 0 {
			x.sink, sinks = len(sinks), append(sinks, r.Sink)
		}
		if r.TTLSeconds > 0 {
			x.ttl = strconv.FormatInt(r.TTLSeconds, 10)
		}
		c.routes = append(c.routes, x)
	}
	c.served = make([]bool, len(sinks))
	return c, nil
}

// storeTelemetry stores the router's message, which a device or module sent, and reports whether
// any route of the gateway took the message.
func (d *Core) storeTelemetry() (bool, error) {
	m := &d.router.message
	stored, err := d.store()
	if err == nil && !stored {
		d.noteDropped(m.deviceID, m.moduleID, DroppedNoRoute)
	}
	return stored, err
}

// storeTwinChange stores the router's message, which is the event for a change of the reported
// properties of doc. Nobody was promised that the event is delivered, so an event without a route is
// not counted as dropped.
//
// The gateway's built-in modules are left out. They report how many messages wait, so their
// notifications would cause further reports without end.
func (d *Core) storeTwinChange(doc *Device) error {
	m := &d.router.message
	if strings.HasPrefix(m.moduleID, "$") {
		return nil
	}
	pairs := []string{"%24.ct=application%2Fjson", "%24.ce=" + eventUTF8}
	for i := range m.props {
		if name, ok := m.props[i].application(); ok {
			pairs = append(pairs, name+"="+strings.ReplaceAll(url.QueryEscape(m.props[i].value), "+", "%20"))
		}
	}
	m.bag, m.generation = strings.Join(pairs, "&"), doc.Identity.GenerationID
	_, err := d.store()
	return err
}

// store copies the router's message once for each sink that has a matching route, and reports
// whether there was such a sink.
func (d *Core) store() (stored bool, err error) {
	rt := d.router
	g := rt.plan.gateway
	clear(g.served)
	asked := false
	for i := range g.routes {
		r := &g.routes[i]
		if g.served[r.sink] || !r.source.selects(&rt.message) {
			continue
		}
		if r.condition != nil {
			if !asked || r.twin && rt.asked.Twin == nil {
				if err := d.askWith(r.twin); err != nil {
					return false, err
				}
				asked = true
			}
			if rt.matches(r.condition, false) != query.Yes {
				continue
			}
		}
		g.served[r.sink], stored = true, true
		d.storeIn(r.topic, r.ttl)
	}
	return stored, nil
}

// storeIn emits the router's message as the device log has it, with the time of its acceptance
// and its time to live.
func (d *Core) storeIn(topic, ttl string) {
	m := &d.router.message
	n := d.effects.Topic(topic)
	b := d.effects.Room()
	from := len(b)
	b = append(b, m.deviceID...)
	mid := len(b)
	b = append(b, m.body...)
	end := len(b)
	var digits [20]byte
	accepted := partition.Text(strconv.AppendInt(digits[:0], m.arrival.Time().UnixMilli(), 10))
	for _, h := range [...]struct{ name, value string }{
		{device.HeaderModule, m.moduleID}, {device.HeaderBag, m.bag}, {device.HeaderAuth, m.auth},
		{device.HeaderGeneration, m.generation}, {device.HeaderModel, m.model}, {HeaderAccepted, accepted}, {HeaderTTL, ttl},
	} {
		if h.value != "" {
			b = append(partition.OpenHeader(b, h.name, len(h.value)), h.value...)
		}
	}
	d.effects.DoneWithHeaders(n, b, from, mid, end)
}

// noteDropped records that a gateway stores a message nowhere.
func (d *Core) noteDropped(deviceID, moduleID, reason string) {
	d.effects.Entry(d.effects.Topic(d.router.plan.gateway.dropped), deviceID, []byte{})
	if moduleID != "" {
		d.effects.WithHeaders(partition.Header{Key: device.HeaderModule, Value: []byte(moduleID)})
	}
	d.effects.WithHeaders(partition.Header{Key: HeaderDropped, Value: []byte(reason)})
}
