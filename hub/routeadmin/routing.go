package routeadmin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/webhook"
)

// Routing is the hub's routing as the admin API needs it.
type Routing struct {
	Node    *actors.Node
	Log     *eventlog.Log // this and the following are for Status and Delete
	Hub     string
	Sealer  *credential.Sealer
	Private bool // webhooks may lie on private addresses
}

var _ api.Routing = Routing{}

func routingError(err error) error {
	if errors.Is(err, devices.ErrRouting) {
		return fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	return err
}

// Apply makes one change of all that c holds.
func (a Routing) Apply(ctx context.Context, c api.RoutingChange, by device.Audit) error {
	return a.edit(ctx, "put", ObjectsOf(&c), refsOf(&c), by, func(r *devices.Routing) error {
		if c.Fallback != nil {
			r.NoFallback = !*c.Fallback
		}
		if c.SystemEvents != nil {
			r.HideSystemEvents = !*c.SystemEvents
		}
		if c.TwinActivity != nil {
			r.HourlyTwinActivity = !*c.TwinActivity
		}
		for i := range c.Routes {
			x := RouteOf(&c.Routes[i])
			put(&r.Routes, x, func(o *devices.Route) bool { return strings.EqualFold(o.Name, x.Name) })
		}
		for _, e := range c.Enrichments {
			x := devices.Enrichment{Key: e.Key, Value: e.Value, Endpoints: e.Endpoints}
			put(&r.Enrichments, x, func(o *devices.Enrichment) bool { return strings.EqualFold(o.Key, x.Key) })
		}
		for i := range c.Webhooks {
			if err := a.putWebhook(r, &c.Webhooks[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func put[T any](list *[]T, x T, same func(*T) bool) {
	for i := range *list {
		if same(&(*list)[i]) {
			(*list)[i] = x
			return
		}
	}
	*list = append(*list, x)
}

// ObjectsOf names what a change is of, for the audit trail.
func ObjectsOf(c *api.RoutingChange) string {
	var names []string
	if c.Fallback != nil {
		names = append(names, "fallback")
	}
	if c.SystemEvents != nil {
		names = append(names, "system-events")
	}
	if c.TwinActivity != nil {
		names = append(names, "twin-activity")
	}
	for i := range c.Routes {
		names = append(names, "routes/"+c.Routes[i].Name)
	}
	for i := range c.Enrichments {
		names = append(names, "enrichments/"+c.Enrichments[i].Key)
	}
	for i := range c.Webhooks {
		names = append(names, "webhooks/"+c.Webhooks[i].Name)
	}
	text := strings.Join(names, " ")
	return text[:min(len(text), 1<<10)]
}

// RouteOf returns the stored form of a route.
func RouteOf(r *api.Route) devices.Route {
	x := devices.Route{Name: r.Name, Source: r.Source, Condition: r.Condition, Endpoints: r.Endpoints}
	x.Disabled = r.Enabled != nil && !*r.Enabled
	if x.Source == "" {
		x.Source = devices.SourceTelemetry
	}
	return x
}

// putWebhook keeps the authorization of a webhook whose URL stays: it must not be
// sent to another address because somebody changed that.
func (a Routing) putWebhook(r *devices.Routing, w *api.Webhook) error {
	i := slices.IndexFunc(r.Webhooks, func(o devices.Webhook) bool { return o.Name == w.Name })
	x, same, err := a.webhookAt(r, i, w)
	if err != nil {
		return fmt.Errorf("%w: cannot configure webhook %.70q: %w", devices.ErrRouting, w.Name, err)
	}
	switch {
	case w.Authorization == nil:
		if same {
			x.Authorization = r.Webhooks[i].Authorization
		}
	case strings.ContainsAny(*w.Authorization, "\r\n") || len(*w.Authorization) > 8<<10:
		return fmt.Errorf("%w: webhook %.70q: the authorization value must be a single line of at most 8 KiB", devices.ErrRouting, w.Name)
	case *w.Authorization != "":
		if old, err := a.authorization(r, i); err == nil && same && old == *w.Authorization {
			x.Authorization = r.Webhooks[i].Authorization // sealing again would be another setting
			break
		}
		if x.Authorization, err = a.Sealer.Seal([]byte(*w.Authorization), webhookScope(w.Name)); err != nil {
			return err
		}
	}
	put(&r.Webhooks, x, func(o *devices.Webhook) bool { return o.Name == w.Name })
	return nil
}

func (a Routing) authorization(r *devices.Routing, i int) (string, error) {
	if i < 0 || r.Webhooks[i].Authorization == nil {
		return "", nil
	}
	b, err := a.Sealer.Open(r.Webhooks[i].Authorization, webhookScope(r.Webhooks[i].Name))
	return string(b), err
}

func webhookScope(name string) string { return "webhooks/" + name + "/authorization" }

// Delete removes a route, enrichment or webhook.
func (a Routing) Delete(ctx context.Context, kind, name string, by device.Audit) error {
	ref := refOf(resource.Kind(strings.TrimSuffix(kind, "s")), name)
	if ref.Kind == resource.Webhook {
		meter := &eventlog.BacklogMeter{Log: a.Log}
		if waiting, err := meter.Queue(ctx, eventlog.WebhookPrefix(a.Hub)+name); err != nil || waiting.Records > 0 {
			resource.RequestOf(ctx).Effect(ref).Losses = []string{"the messages that wait for the webhook are not delivered"}
		}
	}
	return a.edit(ctx, "delete", kind+"/"+name, []resource.Ref{ref}, by, func(r *devices.Routing) error {
		n := len(r.Routes) + len(r.Enrichments) + len(r.Webhooks)
		switch kind {
		case "routes":
			r.Routes = slices.DeleteFunc(r.Routes, func(x devices.Route) bool { return strings.EqualFold(x.Name, name) })
		case "enrichments":
			r.Enrichments = slices.DeleteFunc(r.Enrichments, func(x devices.Enrichment) bool { return strings.EqualFold(x.Key, name) })
		case "webhooks":
			r.Webhooks = slices.DeleteFunc(r.Webhooks, func(x devices.Webhook) bool { return x.Name == name })
		}
		if n == len(r.Routes)+len(r.Enrichments)+len(r.Webhooks) {
			return fmt.Errorf("%w: %s %.70q", device.ErrNoObject, ref.Kind, name)
		}
		return nil
	})
}

// Status returns the routing with its figures.
func (a Routing) Status(ctx context.Context) (api.RoutingStatus, error) {
	s, err := a.Node.RoutingStatus(ctx)
	if err != nil {
		return api.RoutingStatus{}, err
	}
	out := api.RoutingStatus{
		ETag: etagOf(s.Routing), Fallback: !s.Routing.NoFallback, SystemEvents: !s.Routing.HideSystemEvents, TwinActivity: !s.Routing.HourlyTwinActivity,
		Routes: []api.Route{}, Enrichments: []api.Enrichment{}, Webhooks: []api.Webhook{}, Endpoints: []api.RoutingEndpoint{},
		Messages: map[string]int64{
			"routed": s.Figures.Routed, "fallback": s.Figures.Fallback, "unmatched": s.Figures.Unmatched,
			"tooLarge": s.Figures.TooLarge, "suspended": s.Figures.Suspended, "refused": s.Figures.Refused,
		},
	}
	for i := range s.Routing.Routes {
		r := &s.Routing.Routes[i]
		enabled := !r.Disabled
		out.Routes = append(out.Routes, api.Route{
			Name: r.Name, Source: r.Source, Condition: r.Condition, Endpoints: r.Endpoints, Enabled: &enabled, Matched: countOf(s.Figures.Routes, r.Name),
		})
	}
	for _, e := range s.Routing.Enrichments {
		out.Enrichments = append(out.Enrichments, api.Enrichment{Key: e.Key, Value: e.Value, Endpoints: e.Endpoints})
	}
	waiting := a.backlogs(ctx, &s)
	for _, w := range s.Routing.Webhooks {
		x := api.Webhook{Name: w.Name, URL: webhook.Shown(w.URL), Authorized: w.Authorization != nil}
		for _, st := range s.Webhooks {
			if st.Name == w.Name {
				x.State, x.Cause, x.Delivered, x.DeadLetters = st.State, st.Cause, st.Delivered, st.DeadLetters
				x.Lag = waiting["webhook:"+w.Name].Records
			}
		}
		out.Webhooks = append(out.Webhooks, x)
	}
	copies := map[string]int64{}
	for _, e := range s.Figures.Endpoints {
		copies[e.Name] = e.Count
	}
	for endpoint := range waiting {
		copies[endpoint] += 0 // what waits may have been sent before the cores started
	}
	for _, name := range slices.Sorted(maps.Keys(copies)) {
		cause, suspended := s.Suspended[name]
		out.Endpoints = append(out.Endpoints, api.RoutingEndpoint{
			Name: name, Copies: copies[name], Suspended: suspended, Cause: cause, Waiting: waiting[name].Records, Oldest: waiting[name].Oldest.UTC(),
		})
	}
	return out, nil
}

// backlogWithin is how long the log may take to say what waits at all webhooks.
const backlogWithin = 2 * time.Second

// backlogs says what waits at webhooks, by their endpoints. While the log does not answer,
// it is what the webhooks knew last.
func (a Routing) backlogs(ctx context.Context, s *routing.Status) map[string]eventlog.Backlog {
	ctx, cancel := context.WithTimeout(ctx, backlogWithin)
	defer cancel()
	all, meter := map[string]eventlog.Backlog{}, &eventlog.BacklogMeter{Log: a.Log}
	for _, w := range s.Routing.Webhooks {
		b, err := meter.Queue(ctx, eventlog.WebhookPrefix(a.Hub)+w.Name)
		if i := slices.IndexFunc(s.Webhooks, func(st routing.WebhookStatus) bool { return st.Name == w.Name }); err != nil && i >= 0 {
			b = eventlog.Backlog{Records: s.Webhooks[i].Lag}
		}
		all["webhook:"+w.Name] = b
	}
	return all
}

func countOf(list []partition.EndpointFigures, name string) int64 {
	for _, f := range list {
		if f.Name == name {
			return f.Count
		}
	}
	return 0
}

// Test says where a message would go.
func (a Routing) Test(ctx context.Context, t api.RoutingTest) (api.RoutingVerdict, error) {
	m := &devices.TrialMessage{Source: t.Source, DeviceID: t.DeviceID, ModuleID: t.ModuleID, Body: []byte(t.Body)}
	for _, p := range []struct {
		values map[string]string
		system bool
	}{{t.SystemProperties, true}, {t.Properties, false}} {
		for _, name := range config.SortedPaths(p.values) {
			m.Properties = append(m.Properties, devices.TrialProperty{Name: name, Value: p.values[name], System: p.system})
		}
	}
	var with *devices.Routing
	if t.Route != nil {
		now, err := a.Node.Routing()
		if err != nil {
			return api.RoutingVerdict{}, err
		}
		with = &now
		with.Routes = []devices.Route{RouteOf(t.Route)}
	}
	got, err := a.Node.TryRouting(ctx, with, m)
	if err != nil {
		return api.RoutingVerdict{}, routingError(err)
	}
	v := api.RoutingVerdict{Result: got.Reason, Routes: []api.RouteVerdict{}, Copies: []api.RoutedCopy{}}
	for _, r := range got.Routes {
		v.Routes = append(v.Routes, api.RouteVerdict{Name: r.Name, Matched: r.Matched, Reason: r.Reason, Endpoints: r.Endpoints})
	}
	for _, c := range got.Copies {
		x := api.RoutedCopy{Topic: c.Topic, Headers: map[string]string{}}
		for _, h := range c.Headers {
			x.Headers[h.Key] = string(h.Value)
		}
		v.Copies = append(v.Copies, x)
	}
	return v, nil
}
