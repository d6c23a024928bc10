package group

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// MaxCondition is the length of the longest condition, in bytes.
const MaxCondition = 1024

// Group is a parsed condition. It is immutable. A nil Group stands for all devices.
type Group struct {
	text      string
	condition *query.Query
	tags      [][]string
}

// Parse returns the group of a condition such as tags.site = 'milan'. The error wraps device.ErrArgument.
func Parse(text string) (*Group, error) {
	g, err := parse(text)
	if err != nil {
		return nil, fmt.Errorf("invalid condition for a group of devices: %s%.0w", err.Error(), device.ErrArgument)
	}
	return g, nil
}

func parse(text string) (*Group, error) {
	const example = "use a condition such as tags.site = 'milan'"
	if len(text) > MaxCondition {
		return nil, fmt.Errorf("it has %d bytes, and at most %d are allowed; give the devices a common tag", len(text), MaxCondition)
	}
	q, err := query.ParseCondition(text)
	switch {
	case err != nil:
		return nil, err
	case q.From != query.Devices:
		return nil, errors.New("it selects modules, but a module always belongs to the group of its device; " + example)
	case len(q.Uses()) == 0:
		return nil, errors.New("it reads neither a tag nor the device ID; " + example)
	}
	g := &Group{text: text, condition: q}
	for _, tag := range q.Tags() {
		if !slices.ContainsFunc(g.tags, func(known []string) bool { return slices.Equal(known, tag) }) {
			g.tags = append(g.tags, tag)
		}
	}
	for _, use := range q.Uses() {
		if use.Field() != query.FieldDeviceID && use.Field() != query.FieldTags {
			return nil, fmt.Errorf("it reads %.80s, but only tags and deviceId are allowed, because a device cannot change those; %s", use, example)
		}
	}
	return g, nil
}

// String returns the condition as it was written, or "" for all devices.
func (g *Group) String() string {
	if g == nil {
		return ""
	}
	return g.text
}

// Condition returns a query that selects the group's devices. The caller must not change it.
func (g *Group) Condition() *query.Query {
	if g == nil {
		return &query.Query{From: query.Devices}
	}
	return g.condition
}

// Tags returns the tags that the group depends on, each as the names below tags. An empty path stands for
// all tags. The caller must not change the result.
func (g *Group) Tags() [][]string {
	if g == nil {
		return nil
	}
	return g.tags
}

// Contains reports whether a device is in the group. twin is the device's twin, not that of a module. It
// is nil if the device does not exist.
func (g *Group) Contains(deviceID string, twin *device.Twin) bool {
	return g == nil || twin != nil && g.condition.Match(query.TwinOf(deviceID, twin))
}

// Restrict returns a query that selects only those rows of q that are in the group. It joins the parsed
// conditions, so no text in q can affect the group's condition.
//
// q must select from devices. In the other collections, tags does not mean the tags of the device.
func (g *Group) Restrict(q *query.Query) (*query.Query, error) {
	if g == nil {
		return q, nil
	}
	if q.From != query.Devices {
		return nil, fmt.Errorf("a query of %s cannot be limited to a group of devices; select from devices%.0w", q.From, device.ErrArgument)
	}
	restricted := *q
	if restricted.Where = g.condition.Where; q.Where != nil {
		restricted.Where = &query.Binary{Op: query.And, X: g.condition.Where, Y: q.Where}
	}
	return &restricted, nil
}
