package rules

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

// Defaults returns the filters that every device may publish and subscribe to.
func Defaults() []string {
	return []string{"cmnd/{id}/#", "stat/{id}/#", "tele/{id}/#", "shellies/{id}/#", "{id}/#"}
}

// Policy is an immutable set of rules, arranged for quick decisions. It is safe for concurrent use.
type Policy struct {
	rules         []*Stored
	defaults      filters
	defaultRule   *Stored
	named         map[named]*filters
	conditions    []*condition // sorted by text
	tagConditions []string
	reserved      map[string]string // says for each reserved first level who uses it

	// Only shared logins have the following.
	unshared     map[named][]*Stored // the rules that are not plain
	sensors      map[named][]*SensorRule
	sensorsOfAll []*SensorRule
}

// named identifies one device or user over time.
type named struct {
	Subject
	generation string
}

// NewPolicy returns the policy of a hub's rules. sinks has the first level of each MQTT sink's topic, by
// the sink's name. sensors are the sensor rules of shared logins.
func NewPolicy(all []*Stored, sinks map[string]string, sensors []*SensorRule) *Policy {
	p := &Policy{
		rules: all, named: map[named]*filters{}, reserved: map[string]string{},
		unshared: map[named][]*Stored{}, sensors: map[named][]*SensorRule{},
	}
	for name, level := range sinks {
		p.reserve(level, "the topic of the sink "+name)
	}
	for _, r := range sensors {
		p.addSensorRule(r)
	}
	for _, r := range all {
		if f := p.filtersOf(r); f != nil {
			if r.IsPlain() {
				f.add(r)
			} else {
				key := named{r.Subject, r.Generation}
				p.unshared[key] = append(p.unshared[key], r)
			}
			for _, filter := range slices.Concat(r.Publish, r.Subscribe) {
				p.reserve(filter, "a filter of the rule "+r.ID)
			}
		}
	}
	p.defaultRule = &Stored{Rule: Rule{Publish: Defaults(), Subscribe: Defaults()}}
	p.defaults.add(p.defaultRule)
	for _, filter := range Defaults() {
		p.reserve(filter, "a default topic")
	}
	p.reserve("devices", "Azure's topics")
	for _, c := range p.conditions {
		if c.readsTags {
			p.tagConditions = append(p.tagConditions, c.text)
		}
	}
	return p
}

// reserve notes the first level of a filter. A wildcard reserves nothing: a rule for # is meant to
// reach the topics of devices, not to take them away.
func (p *Policy) reserve(filter, by string) {
	level, _, _ := strings.Cut(filter, "/")
	// The least text wins, so that the explanation does not depend on the order of a map.
	if old, ok := p.reserved[level]; isLevel(level) && level != placeholder && (!ok || by < old) {
		p.reserved[level] = by
	}
}

// filtersOf returns the filters of a rule's subject, or nil if the rule cannot be read.
func (p *Policy) filtersOf(r *Stored) *filters {
	if r.Err != nil {
		return nil
	}
	if r.Devices == "" {
		key := named{r.Subject, r.Generation}
		if p.named[key] == nil {
			p.named[key] = &filters{}
		}
		return p.named[key]
	}
	i, found := slices.BinarySearchFunc(p.conditions, r.Devices, func(c *condition, text string) int { return strings.Compare(c.text, text) })
	if !found {
		q, err := parseCondition(r.Devices)
		if err != nil {
			return nil
		}
		readsTags := len(q.Tags()) > 0
		p.conditions = slices.Insert(p.conditions, i, &condition{r.Devices, q, readsTags, &filters{}})
	}
	return p.conditions[i].filters
}

// Reserves reports whether a filter that begins with {id} does not apply to a device with this ID.
func (p *Policy) Reserves(id string) bool { return p.reserved[id] != "" }

// Client is what the rights of a device, a user or a shared login depend on.
type Client struct {
	Device     string     // ID or ID/MODULE; "" for a user
	User       users.User // zero for a device
	Login      string     // the name of a shared login, or ""
	Generation string
	// Only a shared login has the following two. ClientID is empty if no single client is meant.
	LoginTopics LoginTopics
	ClientID    string

	Disabled bool     // the client has no rights
	Selected []string // the result of Policy.Select for a device
	// InGroup reports whether a device is in the group of a limited user. If it is nil, no device is.
	InGroup func(deviceID string) bool
	// SharedGateways returns the devices that match the group's condition, but that InGroup leaves out. It may be nil.
	SharedGateways func() []string
}

// Subject returns the subject of a rule for this client alone.
func (c *Client) Subject() Subject {
	return Subject{Device: c.Device, User: c.User.Name, Login: c.Login}
}

// HasRules reports whether a rule names this client.
func (p *Policy) HasRules(c *Client) bool { return p.named[named{c.Subject(), c.Generation}] != nil }

// Access is what one client may do. It is immutable. The zero Access allows nothing.
type Access struct {
	own     ownLevel
	all     [2]bool // by Action
	filters []*filters
	// inGroup is nil unless the client is a limited user, who can publish only to the topics that it accepts.
	inGroup func(topic string) bool

	// Only a shared login has the following.
	bound         []boundRule
	sensors       []*SensorRule
	needsClientID bool
}

// Access returns the rights of a client.
func (p *Policy) Access(c *Client) *Access {
	a := &Access{}
	if c.Disabled {
		return a
	}
	if isLevel(c.Device) {
		a.own = ownLevel{c.Device, !p.Reserves(c.Device)}
		a.filters = append(a.filters, &p.defaults)
	}
	if f := p.named[named{c.Subject(), c.Generation}]; f != nil {
		a.filters = append(a.filters, f)
	}
	if c.Login != "" {
		a.all = [2]bool{Publish: p.HasAllTopics(c), Subscribe: p.HasAllTopics(c)}
		a.sensors = p.SensorRules(c)
		a.bind(p.unshared[named{c.Subject(), c.Generation}], c.ClientID)
	} else if c.Device == "" {
		a.all = [2]bool{Publish: c.User.MayInGroup(users.Operate), Subscribe: c.User.MayInGroup(users.ReadHub)}
		if c.User.Limited() {
			client := *c
			a.inGroup = func(topic string) bool { return p.ownedByGroup(&client, topic) }
		}
	} else if len(p.conditions) > 0 && !strings.Contains(c.Device, "/") {
		r := query.Source(row{id: c.Device})
		for _, cond := range p.conditions {
			if cond.readsTags && slices.Contains(c.Selected, cond.text) || !cond.readsTags && cond.query.Match(r) {
				a.filters = append(a.filters, cond.filters)
			}
		}
	}
	return a
}

// Allows reports whether the client may publish to a topic, or read its messages. The caller has
// checked that the topic is valid, and not one of Azure's. For a limited user who reads, the caller
// must also check who has published each message.
func (a *Access) Allows(action Action, topic string) bool {
	hasRight := a.all[action] || a.rule(action, topic) != nil || a.sensorRule(action, topic) != nil
	return hasRight && !a.leavesGroup(action, topic)
}

// leavesGroup reports whether a limited user would publish to a topic that is not the group's own.
func (a *Access) leavesGroup(action Action, topic string) bool {
	return action == Publish && a.inGroup != nil && !a.inGroup(topic)
}

// rule returns a rule that allows an action, or nil. The rule of the defaults has no ID.
func (a *Access) rule(action Action, topic string) *Stored {
	for _, f := range a.filters {
		if r := f[action].match(topic, a.own, true); r != nil {
			return r
		}
	}
	for i := range a.bound {
		if a.bound[i].allows(action, topic) {
			return a.bound[i].stored
		}
	}
	return nil
}

// ReadsAny reports whether the client may read at least one topic that matches a valid filter.
func (a *Access) ReadsAny(filter string) bool {
	byPlainRule := func(f *filters) bool { return f[Subscribe].overlaps(filter, a.own, true) }
	byBoundRule := func(r boundRule) bool { return r.readsAny(filter) }
	return a.all[Subscribe] || slices.ContainsFunc(a.filters, byPlainRule) || slices.ContainsFunc(a.bound, byBoundRule)
}
