package devices

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

// TrialMessage is a message that is asked about and never sent.
type TrialMessage struct {
	Source             string // one of the Source constants; "" is SourceTelemetry
	DeviceID, ModuleID string
	Properties         []TrialProperty
	Body               []byte
	Arrival            windows.Tick
}

// TrialProperty is a property of a TrialMessage; of a system property the name
// is that of a condition without $, such as contentType.
type TrialProperty struct {
	Name, Value string
	System      bool
}

// Trial says where a message would go and why.
type Trial struct {
	Routes   []RouteTrial
	Copies   []CopyTrial
	Fallback bool // it goes to the built-in endpoint for want of a route
	Reason   string
}

// RouteTrial is what became of one route.
type RouteTrial struct {
	Name      string
	Matched   bool
	Reason    string
	Endpoints []string
}

// CopyTrial is one copy with the headers that it would have.
type CopyTrial struct {
	Topic   string
	Headers []partition.Header
}

var systemNames = map[string]byte{
	"contenttype": partition.HeaderContentType, "contentencoding": partition.HeaderContentEncoding, "correlationid": partition.HeaderCorrelationID,
	"messageid": partition.HeaderMessageID, "userid": partition.HeaderUserID, "to": partition.HeaderTo, "creationtime": partition.HeaderCreated,
	"absoluteexpirytime": partition.HeaderExpiry, "interfaceid": partition.HeaderInterface, "subject": partition.HeaderSubject, "outputname": partition.HeaderOutput,
	"dt-subject": partition.HeaderSubject, "dt-dataschema": partition.HeaderModel, "connectiondevicegenerationid": partition.HeaderGeneration,
	"creation-time-utc": partition.HeaderCreated,
}

// Try routes a message by a plan as it would be routed now, and changes nothing.
func (d *Core) Try(p *RoutingPlan, t *TrialMessage) (Trial, error) {
	plan, err := compileRoutes(p, &d.router.topics)
	if err != nil {
		return Trial{}, err
	}
	shadow := &Core{o: d.o, position: d.position, cache: d.cache, effects: &partition.Effects{}, router: newRouter(d.router.topics)}
	shadow.router.plan = plan
	m := &shadow.router.message
	if err := m.ofTrial(t); err != nil {
		return Trial{}, err
	}
	m.offset = d.position
	if err := shadow.ask(); err != nil {
		return Trial{}, err
	}
	var out Trial
	for i := range p.Routing.Routes {
		r := &p.Routing.Routes[i]
		rt := RouteTrial{Name: r.Name, Endpoints: r.Endpoints}
		rt.Matched, rt.Reason = shadow.router.reason(r)
		out.Routes = append(out.Routes, rt)
	}
	if err := shadow.route(); err != nil {
		return Trial{}, err
	}
	for i := range shadow.effects.Len() {
		c := CopyTrial{Topic: shadow.effects.Output(i).Topic}
		for h := range shadow.effects.Headers(i) {
			c.Headers = append(c.Headers, partition.Header{Key: strings.Clone(h.Key), Value: slices.Clone(h.Value)})
		}
		out.Copies = append(out.Copies, c)
	}
	f := &shadow.router.figures
	out.Fallback = f.Fallback > 0
	out.Reason = outcome(f, m.source, plan.hide)
	return out, nil
}

// outcome says in words what became of a message.
func outcome(f *partition.RoutingFigures, source int, hide bool) string {
	switch {
	case f.TooLarge > 0:
		return fmt.Sprintf("dropped for endpoints where the message and its enrichments exceed %d bytes", MaxMessage)
	case f.Suspended > 0:
		return "not delivered to an endpoint that is suspended because its topic rejected records"
	case f.Fallback > 0:
		return "no route matched; the fallback route sends the message to " + EndpointEvents
	case f.Unmatched > 0 && source == 0:
		return "dropped: no route matched and the fallback route is disabled"
	case f.Unmatched > 0:
		return "dropped: no route for this message source matched"
	case f.Routed == 0 && hide:
		return "no route uses this message source, so the message goes to " + EndpointEvents + " for Kafka clients only; system events are off for Event Hubs readers"
	case f.Routed == 0:
		return "no route uses this message source, so the message goes to " + EndpointEvents
	}
	return "routed"
}

// reason says whether a route takes the router's message, and why.
func (r *router) reason(route *Route) (matched bool, why string) {
	if route.Disabled {
		return false, "the route is disabled"
	}
	if route.Source != sources[r.message.source] {
		return false, "the route applies only to the source " + route.Source
	}
	condition, err := query.ParseRoute(route.Condition)
	if err != nil {
		return false, err.Error()
	}
	switch r.matches(condition, namesFormer(route.Condition)) {
	case query.Yes:
		return true, "the condition is true"
	case query.No:
		return false, "the condition is false"
	}
	why = "the condition is undefined because a property that it uses is missing or has a different type"
	lower := strings.ToLower(route.Condition)
	switch {
	case strings.Contains(lower, "$body") && r.asked.Body == "":
		why += "; $body requires the content type application/json, with utf-8, utf-16 or utf-32 as the content encoding or charset"
	case strings.Contains(lower, "$twin") && r.asked.Twin == nil:
		why += "; $twin is not available because the message has no device twin"
	}
	return false, why
}

func (m *message) ofTrial(t *TrialMessage) error {
	if m.source = slices.Index(sources, canonicalSource(t.Source)); m.source < 0 {
		return fmt.Errorf("%w: unknown message source %.70q; use one of %s", ErrRouting, t.Source, strings.Join(sources, ", "))
	}
	m.category = categories[m.source]
	m.deviceID, m.moduleID, m.body, m.arrival = t.DeviceID, t.ModuleID, t.Body, t.Arrival
	m.size = len(t.Body)
	for _, p := range t.Properties {
		m.size += len(p.Value)
		if !p.System {
			m.size += len(p.Name)
			m.props = append(m.props, property{name: p.Name, value: p.Value})
			continue
		}
		code, ok := systemNames[strings.ToLower(p.Name)]
		if !ok {
			return fmt.Errorf("%w: unknown system property %.70q", ErrRouting, p.Name)
		}
		switch code {
		case partition.HeaderModel:
			m.model = p.Value
		case partition.HeaderGeneration:
			m.generation = p.Value
		default:
			m.props = append(m.props, property{code: code, value: p.Value})
		}
	}
	return nil
}
