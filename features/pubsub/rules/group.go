package rules

import (
	"strings"

	"github.com/gemello/gemello/device"
)

// ownedByGroup reports whether a topic belongs to the group of a limited user: a device of the group may
// use the topic, and no other device may.
//
// The check looks at who may subscribe, so that the user's message reaches no other device. It also looks
// at who may publish, so that the user cannot speak for another device or replace its retained message.
// The check errs towards no: it assumes that a rule's condition selects every device that its filter fits.
func (p *Policy) ownedByGroup(c *Client, topic string) bool {
	if c.InGroup == nil {
		return false
	}
	owned := false
	whole := c.SharedGateways == nil || len(c.SharedGateways()) == 0 // the group's condition selects no shared gateway
	// onlyGroup reports whether a rule gives the topic to no device outside the group.
	onlyGroup := func(r *Rule) bool {
		for _, filters := range [...][]string{r.Publish, r.Subscribe} {
			for _, filter := range filters {
				id, matches := p.matchAnyID(filter, topic)
				switch {
				case !matches, r.Device != "" && id != "" && id != r.Device:
					continue
				case r.Device != "":
					id = device.ParseRef(r.Device).Device
				}
				if (r.Devices != c.User.Devices || !whole) && (id == "" || !c.InGroup(id)) {
					return false
				}
				owned = owned || id == "" || c.InGroup(id)
			}
		}
		return true
	}
	for _, r := range p.rules {
		if r.Err == nil && r.User == "" && !onlyGroup(&r.Rule) {
			return false
		}
	}
	return onlyGroup(&p.defaultRule.Rule) && owned
}

// matchAnyID reports whether a filter matches a topic for some device. If the filter has {id}, it also
// returns the ID of that device.
func (p *Policy) matchAnyID(filter, topic string) (id string, matches bool) {
	for first := true; ; first = false {
		want, filterRest, filterGoesOn := strings.Cut(filter, "/")
		level, topicRest, topicGoesOn := strings.Cut(topic, "/")
		switch {
		case want == "#":
			return id, true
		case want == placeholder:
			if !isLevel(level) || id != "" && id != level || first && p.Reserves(level) {
				return "", false
			}
			id = level
		case want != "+" && want != level:
			return "", false
		}
		if !filterGoesOn || !topicGoesOn {
			return id, !topicGoesOn && (!filterGoesOn || filterRest == "#")
		}
		filter, topic = filterRest, topicRest
	}
}
