package rules

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/device/query"
)

// allDevices is the condition that selects every device.
const allDevices = "*"

// parseCondition refuses a condition that reads anything but tags and the ID. A device can change most
// of the rest of its twin, and could then select itself.
func parseCondition(text string) (*query.Query, error) {
	if len(text) > MaxCondition {
		return nil, fmt.Errorf("the condition has %d bytes; at most %d are allowed", len(text), MaxCondition)
	}
	q, err := query.ParseCondition(text)
	switch {
	case err != nil:
		return nil, fmt.Errorf("invalid condition for devices: %s", err.Error())
	case q.From != query.Devices:
		return nil, errors.New("a condition cannot select modules; add a rule for the device ID/MODULE")
	case q.Where == nil && text != allDevices:
		return nil, errors.New("the condition is empty; use * for all devices")
	}
	for _, use := range q.Uses() {
		if field := use.Field(); field != query.FieldTags && field != query.FieldDeviceID {
			return nil, fmt.Errorf("the condition reads %.80s, but a rule can use only tags and deviceId, which a device cannot change", use)
		}
	}
	return q, nil
}

// condition is one value of Subject.Devices, with the filters of all rules that have it.
type condition struct {
	text      string
	query     *query.Query
	readsTags bool
	filters   *filters
}

// row is a device as a condition sees it. tags is nil if the condition reads none.
type row struct {
	id   string
	tags query.Source
}

// Lookup implements query.Source.
func (r row) Lookup(p *query.Path) query.Value {
	switch {
	case p.Field() == query.FieldDeviceID && len(p.Steps) == 1:
		return query.OfString(r.id)
	case p.Field() == query.FieldTags && r.tags != nil:
		return r.tags.Lookup(p)
	}
	return query.Value{}
}

// TagConditions returns the sorted conditions that read tags. If there are none, [Policy.Select] need
// not be called.
func (p *Policy) TagConditions() []string { return p.tagConditions }

// Select returns those of [Policy.TagConditions] that are true for a device. A condition that is
// undefined, as for a missing tag, does not select the device.
func (p *Policy) Select(id string, twin query.Source) (selected []string) {
	r := query.Source(row{id, twin})
	for _, c := range p.conditions {
		if c.readsTags && c.query.Match(r) {
			selected = append(selected, c.text)
		}
	}
	return selected
}

// TagQuery returns a query for the tags of at least those devices that [Policy.Select] selects.
func (p *Policy) TagQuery() (*query.Query, error) {
	all, err := query.Parse("SELECT tags FROM devices")
	if err != nil {
		return nil, err
	}
	narrow := *all
	var terms []query.Expr
	for _, c := range p.conditions {
		if c.readsTags {
			terms = append(terms, c.query.Where)
		}
	}
	narrow.Where = anyOf(terms)
	// Other nodes get the query as text, so it must be within the parser's limits.
	if q, err := query.Parse(narrow.String()); err == nil {
		return q, nil
	}
	return all, nil
}

func anyOf(terms []query.Expr) query.Expr {
	switch len(terms) {
	case 0:
		return nil
	case 1:
		return terms[0]
	}
	half := len(terms) / 2
	return &query.Binary{Op: query.Or, X: anyOf(terms[:half]), Y: anyOf(terms[half:])}
}
