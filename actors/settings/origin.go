package settings

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/device/resource"
)

// The origins of resources have settings of their own, so that the records of the resources stay as earlier
// releases wrote them.
const (
	// originPrefix is followed by the ID of a resource that a folder has applied.
	originPrefix = "origin/"
	// configuredPrefix is followed by the name of a cluster's node, and lists the resources of its configuration.
	configuredPrefix = "configured/"
)

type storedOrigin struct {
	Version int `json:"version"`
	resource.Origin
}

type storedConfigured struct {
	Version   int            `json:"version"`
	Resources []resource.Ref `json:"resources"`
}

// parseOrigin returns no origin for a value that it cannot read, so that no folder prunes the resource.
func parseOrigin(value []byte) resource.Origin {
	var stored storedOrigin
	if json.Unmarshal(value, &stored) != nil || stored.Version != 1 {
		return resource.Origin{}
	}
	return stored.Origin
}

// Admit checks a change against the request in ctx, and notes its effect there. It returns the entries that
// keep the resource's origin up to date. old is nil for a new resource, next is nil for a deleted resource, and
// both are the same pointer if nothing changes.
//
// A [Collection] calls Admit itself. Routes and topics call it directly, because they have no setting each.
func Admit(ctx context.Context, values map[string][]byte, old, next *resource.Resource) (*resource.Effect, []Entry, error) {
	request, ref := resource.RequestOf(ctx), cmp.Or(old, next).Ref
	if err := request.Check(ref, old); err != nil {
		return nil, nil, err
	}
	key := originPrefix + ref.ID()
	e := request.Effect(ref)
	e.Old, e.Next = old, next
	e.Origin = parseOrigin(values[key])
	origin := e.Origin
	switch {
	case next == nil:
		e.Result, origin = resource.Deleted, resource.Origin{}
	case old == nil:
		e.Result, origin = resource.Created, resource.Origin{}
		e.Origin = origin // an earlier release leaves the origin of a deleted resource behind
	case old == next:
		e.Result = resource.Unchanged
	default:
		e.Result, origin.Edited = resource.Updated, true
	}
	if next != nil && request.Folder != "" {
		origin = resource.Origin{Folder: request.Folder}
	}
	var value []byte
	if origin.Folder != "" {
		value, _ = json.Marshal(storedOrigin{1, origin}) // it has only text and booleans
	}
	if bytes.Equal(value, values[key]) {
		return e, nil, nil
	}
	return e, []Entry{{Key: key, Value: value}}, nil
}

// NoteConfigured tells the other nodes of a cluster which resources a node's configuration has.
func (s *Settings) NoteConfigured(ctx context.Context, node string, refs []resource.Ref) error {
	e := Entry{Key: configuredPrefix + node}
	if len(refs) > 0 {
		e.Value, _ = json.Marshal(storedConfigured{1, refs}) // it has only text
	}
	if bytes.Equal(e.Value, s.Get(e.Key)) {
		return nil
	}
	return s.Put(ctx, e)
}

// Origins returns the origins of the resources that a folder has applied, or that a running node has noted
// with [Settings.NoteConfigured].
func (s *Settings) Origins() map[resource.Ref]resource.Origin {
	origins := map[resource.Ref]resource.Origin{}
	values, _ := s.WithPrefix(originPrefix)
	for key, value := range values {
		kind, name, _ := strings.Cut(strings.TrimPrefix(key, originPrefix), "/")
		origins[resource.Kind(kind).Named(name)] = parseOrigin(value)
	}
	for _, process := range s.Expected() {
		var stored storedConfigured
		_ = json.Unmarshal(s.Get(configuredPrefix+process.Node), &stored) // most nodes have no such setting
		for _, ref := range stored.Resources {
			origin := origins[ref]
			origin.Configured = true
			origins[ref] = origin
		}
	}
	return origins
}
