package conditions

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/jsonscan"
)

// routeField is a path of a route's condition, with what the recent messages say about it.
type routeField struct {
	query.Use
	sampled    bool // it was compared with at least one message
	inBody     bool
	inJSONBody bool // in a body that is marked as JSON
	isProperty bool
}

// checkRoute returns the warnings about a route's condition. Only device messages are sampled,
// because the hub does not keep the events of other sources until a route asks for them.
func (c *inspection) checkRoute(ctx context.Context, route *query.Route, deviceMessages bool) (warnings []string) {
	var fields []routeField
	for _, u := range distinct(route.Uses()) {
		switch root := strings.ToLower(u.Steps[0].Name); {
		case root == "$twin" && c.noTwinHas(ctx, u):
			warnings = append(warnings, fmt.Sprintf("no twin has the field %s; check its spelling", u))
		case root == "$body" || !strings.HasPrefix(root, "$"):
			fields = append(fields, routeField{Use: u})
		}
	}
	if deviceMessages && len(fields) > 0 {
		sampled := slices.Clone(fields)
		if c.Recent(ctx, sampleSize, func(properties device.Bag, body []byte) { observe(sampled, properties, body) }) == nil {
			fields = sampled
		} else {
			c.incomplete = true
		}
	}
	for _, f := range fields {
		if w := f.warning(); w != "" {
			warnings = append(warnings, w)
		}
	}
	return warnings
}

// observe notes which of the fields a message has.
func observe(fields []routeField, properties device.Bag, body []byte) {
	contentType, _ := properties.Property("$.ct")
	encoding, _ := properties.Property("$.ce")
	format := strings.ToLower(contentType + ";" + encoding)
	if strings.Contains(format, "utf-16") || strings.Contains(format, "utf-32") {
		return // routes decode such a body, so skipping it avoids a false warning
	}
	marked := strings.Contains(format, "application/json") && strings.Contains(format, "utf-8")
	var document query.JSON
	if body, _ := jsonscan.NullNonFinite(body); json.Valid(body) {
		document = query.JSON(body)
	}
	for i := range fields {
		f := &fields[i]
		f.sampled = true
		steps, path := f.Steps, f.String()
		if f.readsBody() {
			steps = steps[1:]
		}
		if document.Has(steps) {
			f.inBody, f.inJSONBody = true, f.inJSONBody || marked
		}
		if len(f.Steps) == 1 {
			path = f.Steps[0].Name // without quoting
		}
		for name := range properties.EachApplicationProperty {
			f.isProperty = f.isProperty || strings.EqualFold(name, path)
		}
	}
}

func (f *routeField) readsBody() bool { return strings.EqualFold(f.Steps[0].Name, "$body") }

// warning returns what is suspicious about the field, or "".
func (f *routeField) warning() string {
	switch body := f.readsBody(); {
	case body && f.sampled && !f.inBody:
		return fmt.Sprintf("no recent message has the field %s; check its spelling", f)
	case body && f.sampled && !f.inJSONBody:
		return fmt.Sprintf("routes cannot read %s in the recent messages; the devices must set the content type application/json and the content encoding utf-8", f)
	case body:
	case f.sampled && !f.isProperty:
		return fmt.Sprintf("no recent message has the application property %s; to test a field of the message body, write $body.%[1]s", f)
	case f.AsNumber:
		return fmt.Sprintf("%s means an application property, which is a string and never matches a number; write as_number(%[1]s), or $body.%[1]s for a field of the message body", f)
	}
	return ""
}

// noTwinHas reports whether all twins lack a path that starts with $twin.
func (c *inspection) noTwinHas(ctx context.Context, u query.Use) bool {
	_, path, _ := strings.Cut(u.String(), ".")
	if c.search(ctx, query.Devices, nil, defined(path)) != absent || c.search(ctx, query.Modules, nil, defined(path)) != absent {
		return false
	}
	// Routes ignore the case of names and queries do not, so look for other spellings in a sample.
	page, err := c.Twins.Query(ctx, &query.Query{From: query.Devices}, query.Cursor{}, sampleSize)
	c.incomplete = c.incomplete || err != nil
	return err == nil && !slices.ContainsFunc(page.Rows, func(twin []byte) bool { return query.JSON(twin).Has(u.Steps[1:]) })
}
