package conditions

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/query"
)

// checkTwins returns the warnings about a condition that selects devices or modules.
func (c *inspection) checkTwins(ctx context.Context, q *query.Query, kind string) (warnings []string) {
	noun, among := "device", "true"
	if q.From == query.Modules {
		noun = "module"
	} else if kind == Deployment {
		noun, among = "edge gateway", "capabilities.iotEdge = true"
	}
	matched := c.search(ctx, q.From, q.Where, among)
	if matched == absent && kind != Confirm && (kind != Query || q.Where != nil) {
		warnings = append(warnings, fmt.Sprintf("the condition matches no %s at present", noun))
	}
	for _, u := range distinct(append(q.Uses(), sortedBy(q)...)) {
		if u.Field() != query.FieldNone && len(u.Steps) == 1 {
			continue // a built-in field
		}
		if u.Field() == query.FieldLatest && u.Steps[1].Name == query.UnfitName {
			continue // it is good news if no device has it
		}
		// The matching twins come first, because an index may lead to them without a scan.
		if matched == present && c.search(ctx, q.From, q.Where, defined(u.String())) == present {
			continue
		}
		switch {
		case c.search(ctx, q.From, nil, defined(u.String())) != absent:
		case kind == Confirm && u.Field() != query.FieldNone && c.elsewhere(ctx, q.From, u) == "":
			// The update may bring the field.
		case u.Field() == query.FieldLatest:
			warnings = append(warnings, fmt.Sprintf("no %s has the value %s; check its spelling and case, and that latest_values is not off", noun, u))
		default:
			warnings = append(warnings, fmt.Sprintf("no twin has the field %s; %s", u, c.advice(ctx, q.From, u)))
		}
	}
	return warnings
}

// sortedBy returns the paths by which a query sorts. If no twin has such a path, the query returns
// the devices in the order of their IDs, which looks like a ranking.
func sortedBy(q *query.Query) (uses []query.Use) {
	for _, term := range q.OrderBy {
		path, _ := term.Expr.(*query.Path)
		if term.Column >= 0 {
			path = q.Items[term.Column].Path
		}
		if path != nil {
			uses = append(uses, query.Use{Path: path})
		}
	}
	return uses
}

// elsewhere returns the path under which a twin has a field's name in another section, or "".
func (c *inspection) elsewhere(ctx context.Context, from query.Collection, u query.Use) string {
	name := u.String()
	for _, prefix := range []string{"tags.", "properties.", "reported.", "desired."} {
		name = strings.TrimPrefix(name, prefix)
	}
	for _, section := range []string{"tags.", "properties.reported.", "properties.desired.", "latest."} {
		if path := section + name; path != u.String() && c.search(ctx, from, nil, defined(path)) == present {
			return path
		}
	}
	return ""
}

// advice says what to do about a field that no twin has. The usual mistake is a missing or wrong section.
func (c *inspection) advice(ctx context.Context, from query.Collection, u query.Use) string {
	if path := c.elsewhere(ctx, from, u); path != "" {
		return "did you mean " + path + "?"
	}
	if u.Field() == query.FieldNone {
		return "your own twin fields start with tags, properties.reported or properties.desired, and the fields of telemetry with latest"
	}
	return "check its spelling and case"
}

func defined(path string) string { return "IS_DEFINED(" + path + ")" }

// outcome is the result of a search.
type outcome int

const (
	unknown outcome = iota // the search failed or ran out of time
	absent
	present
)

// search looks for one twin that matches both where, which may be nil, and the condition also.
func (c *inspection) search(ctx context.Context, from query.Collection, where query.Expr, also string) outcome {
	q, err := query.Parse(fmt.Sprintf("SELECT TOP 1 deviceId FROM %s WHERE %s", from, also))
	if err != nil {
		return unknown
	}
	if where != nil {
		q.Where = &query.Binary{Op: query.And, X: where, Y: q.Where}
	}
	for next := (&query.Cursor{}); next != nil; {
		page, err := c.Twins.Query(ctx, q, *next, 1)
		if err != nil {
			c.incomplete = true
			return unknown
		}
		if len(page.Rows) > 0 {
			return present
		}
		next = page.Next
	}
	return absent
}
