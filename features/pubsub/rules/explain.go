package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
)

// Decision says whether a client may use a topic, and why.
type Decision struct {
	Allowed bool   `json:"allowed"`
	Reason  string `json:"reason"`
	Rule    string `json:"rule,omitempty"`    // the ID of a rule that allows it
	Command string `json:"command,omitempty"` // adds a rule that would allow it
}

// Explain returns the decision of [Access.Allows] with its reason.
func (p *Policy) Explain(c *Client, action Action, topic string) Decision {
	a := p.Access(c)
	switch r := a.rule(action, topic); {
	case c.Disabled:
		return Decision{Reason: "the device is disabled"}
	case a.leavesGroup(action, topic):
		return p.Refuse(c, action, topic)
	case c.User.Limited() && action == Subscribe:
		return Decision{Allowed: true, Reason: "the user gets only the messages of the devices in the user's group, and of the sinks whose topics the user may read"}
	case c.User.Limited() && a.all[action]:
		return Decision{Allowed: true, Reason: "only devices in the operator's group may use the topic"}
	case a.all[action] && c.Login != "":
		return Decision{Allowed: true, Reason: `the login has the setting "all topics", which its first rule ends`}
	case a.all[action] && c.User.Role == users.Viewer:
		return Decision{Allowed: true, Reason: "a viewer who is not limited to topics may subscribe to all topics"}
	case a.all[action]:
		return Decision{Allowed: true, Reason: fmt.Sprintf("an %s may use all topics", c.User.Role)}
	case r == nil && a.sensorRule(action, topic) != nil:
		return Decision{Allowed: true, Reason: fmt.Sprintf("the sensor rule %s matches the topic", a.sensorRule(action, topic).Name)}
	case r == nil:
		return p.Refuse(c, action, topic)
	case r.ID == "":
		return Decision{Allowed: true, Reason: "the topic is one of the device's default topics"}
	default:
		return Decision{Allowed: true, Reason: fmt.Sprintf("the rule %s for %s allows it", r.ID, r.Subject), Rule: r.ID}
	}
}

// Refuse returns the decision for a topic or a filter that a client may not use.
func (p *Policy) Refuse(c *Client, action Action, topic string) Decision {
	if c.User.Limited() && action == Publish && !p.ownedByGroup(c, topic) {
		return Decision{Reason: "the user is limited to a group of devices, and can publish only to a topic that those devices alone may use; no rule changes that"}
	}
	d := Decision{Reason: "no rule allows it", Command: suggest(c, action, topic)}
	first, _, _ := strings.Cut(topic, "/")
	switch {
	case slices.ContainsFunc(p.rules, func(r *Stored) bool { return isForNamesake(r, c, action, topic) }):
		d.Reason = fmt.Sprintf("the rule that allowed it is for an earlier %s, which was deleted", c.Subject())
	case c.Login != "":
		d.Reason = p.Access(c).loginRefusal(action, topic)
	case c.Device == "" && action == Publish:
		d.Reason += ", and a viewer needs a rule to publish"
	case c.Device == "":
		d.Reason += ", and a viewer who is limited to topics needs a rule to subscribe"
	case strings.Contains(c.Device, "/"):
		d.Reason += ", and a module has no default topics"
	case !isLevel(c.Device):
		d.Reason += ", and an ID with +, # or a leading $ has no default topics"
	case first == c.Device && p.Reserves(first):
		d.Reason += fmt.Sprintf(", and the default {id}/# does not apply, because %s is the first level of %s", first, p.reserved[first])
	}
	return d
}

// loginRefusal says why a shared login may not use a topic.
func (a *Access) loginRefusal(action Action, topic string) string {
	for _, r := range a.bound {
		if matchesAny(r.Filters(action), topic) {
			return fmt.Sprintf("the rule %s makes an exception for it", r.stored.ID)
		}
	}
	if a.needsClientID {
		return "no rule allows it for every client; to apply the rules with {clientId}, give a client ID"
	}
	return "no rule allows it, and a shared login has only the topics of its rules"
}

func isForNamesake(r *Stored, c *Client, action Action, topic string) bool {
	return r.Subject == c.Subject() && r.Generation != c.Generation && slices.ContainsFunc(r.Filters(action), func(filter string) bool {
		return mqtttopic.Match(strings.ReplaceAll(filter, placeholder, c.Device), topic)
	})
}

// family returns the filter that a new rule should have for a topic or a filter that a client uses.
// Firmware uses many topics below one prefix, so the filter covers the whole prefix. That prefix ends
// with the first level, unless a later level names a device.
func family(c *Client, topic string) string {
	levels := strings.Split(topic, "/")
	end := 1
	if i := slices.Index(levels, c.Device); c.Device != "" && i > 0 {
		end = i + 1
	} else if levels[0] == "" || levels[0] == "devices" || slices.Contains(Defaults(), levels[0]+"/{id}/#") {
		end = 2
	}
	if end >= len(levels) || slices.Contains(levels[:end], "+") {
		return topic
	}
	return strings.Join(levels[:end], "/") + "/#"
}

// suggest returns the command that adds a rule for a topic, or "" if no rule can name the topic.
func suggest(c *Client, action Action, topic string) string {
	subject, filter := c.Subject(), family(c, topic)
	looksLikePlaceholder := strings.Contains(filter, placeholder) || strings.Contains(filter, ClientID)
	if looksLikePlaceholder || subject.CheckFilter(filter) != nil {
		return ""
	}
	who := []string{"--user", subject.User}
	if subject.Device != "" {
		who = []string{"--device", subject.Device}
	} else if subject.Login != "" {
		who = []string{"--login", subject.Login}
	}
	return shellword.Gemello("mqtt", "allow").With(who...).With("--"+action.String(), filter).String()
}
