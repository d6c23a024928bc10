package twinhistory

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// Enrichment is an application property that the hub adds to messages (azure-iot-wire 9.3).
type Enrichment struct {
	Key   string
	Value string   // static text, or the path into the twin as it was written
	path  []string // "tags", "desired" or "reported", then the members; nil for static text
}

// NewEnrichment returns the enrichment with a static value or a $twin path.
func NewEnrichment(key, value string) Enrichment {
	e := Enrichment{Key: key, Value: value}
	switch lower := strings.ToLower(value); {
	case strings.HasPrefix(lower, "$twin.tags."):
		e.path = strings.Split(value, ".")[1:]
		e.path[0] = "tags"
	case strings.HasPrefix(lower, "$twin.properties.desired."), strings.HasPrefix(lower, "$twin.properties.reported."):
		e.path = strings.Split(value, ".")[2:]
		e.path[0] = strings.ToLower(e.path[0])
	}
	return e
}

// SameEnrichments reports whether two lists add the same properties.
func SameEnrichments(a, b []Enrichment) bool {
	return slices.EqualFunc(a, b, func(x, y Enrichment) bool { return x.Key == y.Key && x.Value == y.Value })
}

// ReadsTwin reports whether the value depends on the sender's twin.
func (e *Enrichment) ReadsTwin() bool { return e.path != nil }

// Tags returns the tag that the value reads, if any, as the names below tags.
func (e *Enrichment) Tags() [][]string {
	if e.path == nil || e.path[0] != "tags" {
		return nil
	}
	return [][]string{e.path[1:]}
}

// Resolve returns the property's value for a sender with this twin, which may be nil. If the twin
// has no value at the path, or an object, the result is the path itself, as in Azure.
func (e *Enrichment) Resolve(twin *device.Twin) string {
	if e.path == nil || twin == nil {
		return e.Value
	}
	var v device.View
	switch e.path[0] {
	case "tags":
		v = twin.Tags.Members()
	case "desired":
		v = twin.Desired.View()
	default:
		v = twin.Reported.View()
	}
	for i, name := range e.path[1:] {
		var raw string
		if v, raw = v.Member(name, true); raw != "" && i == len(e.path)-2 {
			return e.scalar(raw)
		}
	}
	return e.scalar(v.Text())
}

// scalar turns a JSON text into a property: a string loses its quotes, and all else stays as it is.
func (e *Enrichment) scalar(raw string) string {
	if raw == "" {
		return e.Value
	}
	v := query.OfJSON(raw)
	if s, ok := v.Text(); ok {
		return s
	}
	return raw
}
