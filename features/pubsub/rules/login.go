package rules

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/mqtttopic"
)

// ClientID stands for the MQTT client ID in a filter of a shared login's rule. It may be part of a level.
const ClientID = "{clientId}"

// AnyLogin is the [SensorRule.Login] of a rule that serves all shared logins.
const AnyLogin = "*"

// LoginTopics says which topics a shared login has besides those of its rules.
type LoginTopics string

const (
	// AllTopics lasts until the login has a rule. It is the zero value, because the logins of earlier
	// releases have no setting.
	AllTopics LoginTopics = ""
	// ByRules lets the login publish what its own sensor rules and those of all logins match.
	ByRules LoginTopics = "rules"
	// ByACL leaves out the sensor rules of all logins. Otherwise a preset would let each user of an imported
	// ACL publish the readings of all others.
	ByACL LoginTopics = "acl"
)

// SensorRule is a sensor rule whose gateway is a shared login. The login may publish what the rule matches.
type SensorRule struct {
	Name, Template    string
	Login, Generation string
	Matches           func(topic string) bool
}

// HasAllTopics reports whether a client is a shared login whose setting "all topics" is in effect.
func (p *Policy) HasAllTopics(c *Client) bool {
	return c.Login != "" && c.LoginTopics == AllTopics && !p.HasRules(c)
}

// SensorRules returns the sensor rules that let a shared login publish. The caller must not change them.
func (p *Policy) SensorRules(c *Client) []*SensorRule {
	own := p.sensors[named{c.Subject(), c.Generation}]
	if c.LoginTopics == ByACL {
		return own
	}
	return slices.Concat(own, p.sensorsOfAll)
}

func (p *Policy) addSensorRule(r *SensorRule) {
	p.reserve(r.Template, "the template of the sensor rule "+r.Name)

	if r.Login == AnyLogin {
		p.sensorsOfAll = append(p.sensorsOfAll, r)
		return
	}
	key := named{Subject{Login: r.Login}, r.Generation}
	p.sensors[key] = append(p.sensors[key], r)
}

// IsPlain reports whether a rule has neither exceptions nor [ClientID]. Only plain rules can share a tree
// of filters.
func (r *Rule) IsPlain() bool { return len(r.Except) == 0 && !r.usesClientID() }

func (r *Rule) usesClientID() bool {
	return slices.ContainsFunc(slices.Concat(r.Publish, r.Subscribe, r.Except), func(filter string) bool { return strings.Contains(filter, ClientID) })
}

// boundRule is a rule that is not plain, with the ID of one client in its filters.
type boundRule struct {
	Rule
	stored *Stored
}

// bind gives a shared login's client the rules that are not plain.
func (a *Access) bind(all []*Stored, clientID string) {
	withID := func(filters []string) (bound []string) {
		for _, filter := range filters {
			bound = append(bound, strings.ReplaceAll(filter, ClientID, clientID))
		}
		return bound
	}

	for _, r := range all {
		switch {
		case !r.usesClientID():
			a.bound = append(a.bound, boundRule{r.Rule, r})
		case clientID == "":
			a.needsClientID = true
		case strings.ContainsAny(clientID, "+#"): // it would be a wildcard
		default:
			a.bound = append(a.bound, boundRule{Rule{Publish: withID(r.Publish), Subscribe: withID(r.Subscribe), Except: withID(r.Except)}, r})
		}
	}
}

// NeedsClientID reports whether some rule was left out, because it has [ClientID] and the client has no ID.
func (a *Access) NeedsClientID() bool { return a.needsClientID }

func (r *boundRule) allows(action Action, topic string) bool {
	return matchesAny(r.Filters(action), topic) && !matchesAny(r.Except, topic)
}

// readsAny is [Access.ReadsAny] for one rule. It disregards the exceptions unless the filter is a topic.
func (r *boundRule) readsAny(filter string) bool {
	if !strings.ContainsAny(filter, "+#") {
		return r.allows(Subscribe, filter)
	}

	var tree node
	for _, own := range r.Subscribe {
		tree.add(own, r.stored)
	}
	return tree.overlaps(filter, ownLevel{}, true)
}

func matchesAny(filters []string, topic string) bool {
	return slices.ContainsFunc(filters, func(filter string) bool { return mqtttopic.Match(filter, topic) })
}

// sensorRule returns a sensor rule that allows an action, or nil.
func (a *Access) sensorRule(action Action, topic string) *SensorRule {
	for _, r := range a.sensors {
		if action == Publish && r.Matches(topic) {
			return r
		}
	}
	return nil
}
