package sensorapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/users"
)

const maxBody = 64 << 10

// Options configure the routes.
type Options struct {
	Directory
	Generic   bool                // devices may publish on topics of their own
	GroupTags func() protect.Tags // that the groups of limited users depend on
}

// Routes returns the routes of sensor rules.
func Routes(o Options) []rest.Route {
	return []rest.Route{
		{Method: "GET", Path: "mqtt/sensors", Name: "list_sensor_rules", Right: users.Administer, Handle: o.report},
		{Method: "GET", Path: "mqtt/sensors/{rule}", Name: "get_sensor_rule", Right: users.Administer, Handle: o.report},
		{Method: "PUT", Path: "mqtt/sensors/{rule}", Name: "apply_sensor_rule", Right: users.Administer, Edits: true, Handle: o.apply},
		{Method: "DELETE", Path: "mqtt/sensors/{rule}", Name: "delete_sensor_rule", Right: users.Administer, Edits: true, Handle: o.delete},
		{Method: "POST", Path: "mqtt/sensors/{rule}/assignments", Name: "assign_sensor", Right: users.Administer, Handle: o.assign},
		{Method: "DELETE", Path: "mqtt/sensors/{rule}/assignments", Name: "unassign_sensor", Right: users.Administer, Handle: o.unassign},
		{Method: "GET", Path: "mqtt/sensor-presets", Name: "list_sensor_presets", Right: users.Administer, Handle: listPresets},
		{Method: "GET", Path: "sensors", Name: "list_sensors", Right: users.ReadHub, Group: rest.Filtered, Handle: o.list},
		{Method: "GET", Path: "devices/{device}/sensors", Name: "get_device_sensors", Right: users.ReadHub, Group: rest.PathDevice, Handle: o.roles},
	}
}

// Report has the status of all rules, or of one rule with its assignments.
type Report struct {
	Rules       []store.Status     `json:"rules"`
	Assignments []store.Assignment `json:"assignments,omitempty"`
}

// Change is the response to a change of a rule or an assignment.
type Change struct {
	Result   string   `json:"result"`
	Warnings []string `json:"warnings,omitempty"`
	// Previous is the device that had the sensor's name before an assignment. It keeps the readings so far.
	Previous string `json:"previous,omitempty"`
}

// Roles says whether a device is a sensor, and of which rules it is the gateway.
type Roles struct {
	Sensor *device.Sensor `json:"sensor,omitempty"`
	Rules  []string       `json:"rules,omitempty"`
}

// List names the devices for which a gateway speaks.
type List struct {
	DeviceIDs []string `json:"deviceIds"` // sorted
}

func (o Options) list(ctx context.Context, c *rest.Call) error {
	ids := []string{}
	for _, a := range o.Store.All() {
		ids = append(ids, a.DeviceID)
	}
	if c.Group == nil || len(ids) == 0 {
		return reply(c, List{ids}, nil)
	}
	members, err := o.Groups.Watch(ctx, c.Group)
	if err != nil {
		return err
	}
	defer members.Close()
	ids = slices.DeleteFunc(ids, func(id string) bool { return !members.Has(id) })
	return reply(c, List{ids}, members.Err())
}

func (o Options) report(ctx context.Context, c *rest.Call) error {
	all, missing, err := o.Store.Status(ctx)
	one := len(c.Path) > 4
	for i, s := range all {
		all[i].Problems = append(all[i].Problems, o.problems(&s.Rule)...)
		if topics := s.Outcomes[store.Unmatched].Names; len(topics) > 0 && matchesNothing(&all[i]) {
			all[i].Problems = append(all[i].Problems, fmt.Sprintf("the rule %s has matched no message yet, but %s has published on topics such as %.120q; check --template and --ignore", s.Name, s.Via, topics))
		}
		for _, node := range missing {
			all[i].Problems = append(all[i].Problems, "the counts of the rule "+s.Name+" lack the node "+node+", which did not respond")
		}
		if one && s.Name == c.Path[4] {
			rest.SetETag(c.W.Header(), s.ETag)
			return reply(c, Report{all[i : i+1], o.Store.Sensors(s.Name)}, err)
		}
	}
	if one && err == nil {
		return store.NotFound(c.Path[4])
	}
	return reply(c, Report{Rules: append([]store.Status{}, all...)}, err)
}

// matchesNothing reports whether a rule is likely to be wrong, because it has seen only other topics. The
// clients of a shared login publish all kinds of things, so their other topics say nothing about a rule.
func matchesNothing(s *store.Status) bool { return len(s.Outcomes) == 1 && !store.IsLogin(s.Via) }

// problems returns what keeps a valid rule from working, as far as that is known without messages.
func (o Options) problems(r *store.Rule) (problems []string) {
	if !o.Generic && !mqtttopic.IsAzure(r.Template) {
		problems = append(problems, "the rule "+r.Name+" has no effect until you set mqtt.broker: true or mqtt.generic: true, and restart the nodes")
	}
	if r.Create == 0 && len(o.Store.Sensors(r.Name)) == 0 && !o.Store.Awaits(r) {
		problems = append(problems, "the rule "+r.Name+" has no sensors and may create none; add --create, or run 'gemello mqtt sensors assign'")
	}
	for _, other := range o.Store.Rules() {
		problems = append(problems, takeover(&other, r)...)
	}
	return problems
}

// takeover returns a problem if a rule gets the messages that another rule is meant for.
func takeover(first, second *store.Rule) []string {
	if first.Via != second.Via || first.Name >= second.Name || len(first.NameFrom) > 0 {
		return nil
	}

	p, err := mapping.Compile(mapping.Spec{Template: first.Template, Ignore: first.Ignore})
	if err != nil {
		return nil
	}

	example := strings.NewReplacer("#", "+/+", "{deviceId...}", "+/+").Replace(second.Template) // a wildcard matches its own text
	if _, takes := p.Match(example); !takes {
		return nil
	}
	return []string{fmt.Sprintf("the rule %s comes first by name, and takes topics of the rule %s; exclude them from %[1]s with --ignore", first.Name, second.Name)}
}

func (o Options) apply(ctx context.Context, c *rest.Call) error {
	r := store.Rule{Name: c.Path[4]}
	if err := c.Decode(maxBody, &r); err != nil {
		return err
	}
	if r.Name != c.Path[4] {
		return fmt.Errorf("%w: the body names the rule %.70q, but the path names %.70q; leave the name out of the body", device.ErrArgument, r.Name, c.Path[4])
	}

	effects := o.leftovers(ctx, &r)
	for _, other := range o.Store.Rules() {
		effects = append(effects, takeover(&r, &other)...)
	}

	result, err := o.Store.Apply(ctx, r, c.Audit)
	return replyChange(c, Change{Result: result, Warnings: slices.Concat(o.problems(&r), effects, o.GroupTags().Warnings(TagWriters(r)...))}, err)
}

// leftovers says what a rule that is about to be applied leaves as it is.
func (o Options) leftovers(ctx context.Context, r *store.Rule) (warnings []string) {
	rules, sensors := o.Store.Rules(), o.Store.Sensors(r.Name)
	i := slices.IndexFunc(rules, func(old store.Rule) bool { return old.Name == r.Name })
	gateway, _ := o.gatewayOf(ctx, store.Assignment{Via: r.Via}) // Apply reports the error
	if len(gateway.Identity.Scopes()) > 0 || gateway.Identity.IoTEdge {
		warnings = append(warnings, "the rule does not apply to messages that come through an edge gateway; connect "+r.Via+" to the hub itself")
	}
	if i < 0 || len(sensors) == 0 {
		return warnings
	}
	existing := "existing sensors, such as " + sensors[0].DeviceID
	if rules[i].Prefix != r.Prefix {
		warnings = append(warnings, existing+", keep their IDs; if you delete such a device, its next message creates a device with the new prefix and an empty history")
	}
	if len(rules[i].Tags)+len(r.Tags) > 0 && !reflect.DeepEqual(rules[i].Tags, r.Tags) {
		warnings = append(warnings, existing+", keep their tags; change those with 'gemello twin patch' or a job")
	}
	return warnings
}

func (o Options) delete(ctx context.Context, c *rest.Call) error {
	return replyChange(c, Change{Result: "deleted"}, o.Store.Delete(ctx, c.Path[4], c.Audit))
}

func (o Options) assign(ctx context.Context, c *rest.Call) error {
	var in struct{ Name, DeviceID string }
	if err := c.Decode(maxBody, &in); err != nil {
		return err
	}
	out := Change{Result: "assigned"}
	old, assigned := o.Store.AssignmentOf(in.DeviceID)
	if assigned && slices.ContainsFunc(o.Store.Rules(), func(r store.Rule) bool { return r.Name == c.Path[4] && r.Via != old.Via }) {
		out.Warnings = []string{fmt.Sprintf("the device %s no longer gets messages from the gateway %s, because a sensor has only one gateway", in.DeviceID, old.Via)}
	}

	previous, err := o.Store.Assign(ctx, c.Path[4], in.Name, in.DeviceID, c.Audit)
	out.Previous = previous
	return replyChange(c, out, err)
}

func (o Options) unassign(ctx context.Context, c *rest.Call) error {
	return replyChange(c, Change{Result: "unassigned"}, o.Store.Unassign(ctx, c.Path[4], c.R.URL.Query().Get("name"), c.Audit))
}

// roles shows a limited user no rules, which may serve other groups, and no gateway outside the group.
func (o Options) roles(ctx context.Context, c *rest.Call) (err error) {
	ref := device.Ref{Device: c.Path[3]}
	if _, err := o.Identity(ctx, ref); err != nil {
		return err
	}
	var out Roles
	for _, r := range o.Store.Rules() {
		if r.Via == ref.Device && c.Group == nil {
			out.Rules = append(out.Rules, r.Name)
		}
	}
	out.Sensor, err = o.Sensor(ctx, ref)
	if out.Sensor == nil || c.Group == nil {
		return reply(c, out, err)
	}
	shown := false
	if !store.IsLogin(out.Sensor.Via) {
		shown, err = o.Groups.Has(ctx, c.Group, out.Sensor.Via)
	}
	if !shown {
		out.Sensor.Via = ""
	}
	return reply(c, out, err)
}

// replyChange is reply for a change, which has succeeded even if writes remain in a gateway's queue.
func replyChange(c *rest.Call, out Change, err error) error {
	if errors.Is(err, store.ErrWritesRemain) {
		out.Warnings, err = append(out.Warnings, err.Error()), nil
	}
	return reply(c, out, err)
}

// reply sends body, unless there is an error to return.
func reply(c *rest.Call, body any, err error) error {
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(body))
}
