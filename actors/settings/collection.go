package settings

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

// Collection is a kind of resource that has one setting for each name. T is the stored form.
//
// The collection gives the kind its limit, its conditional requests, its audit records, its origins and the
// result "unchanged". Its methods work inside [Settings.Transact] and return entries, so that a kind can check
// more and store further settings in the same transaction. A condition that was checked only before the
// transaction would let two nodes both accept the same ETag.
type Collection[T any] struct {
	Kind   resource.Kind
	Prefix string // of the settings' keys
	// Object precedes the name in the audit trail, such as "types/". Action, if set, replaces the audit trail's
	// verbs "create" and "change".
	Object, Action string
	// Limit is how many resources a hub can have, or 0. Full is the error for one more.
	Limit int
	Full  error
	// NotFound returns the error for a name that does not exist.
	NotFound func(name string) error

	Decode func(name string, value []byte) (T, error)
	Encode func(T) ([]byte, error)
	// Same reports whether storing next would change nothing that matters.
	Same func(old, next T) bool
	// Describe may leave out the ETag, which then is a hash of the setting.
	Describe func(T) *resource.Resource
}

// read returns the stored form and the description of a setting. A setting that cannot be decoded still has a
// description, so that people can see, replace and delete the resource.
func (c *Collection[T]) read(name string, value []byte) (stored T, r *resource.Resource, ok bool) {
	if value == nil {
		return stored, nil, false
	}
	stored, err := c.Decode(name, value)
	if err != nil {
		return stored, &resource.Resource{Ref: c.Kind.Named(name), ETag: resource.Sum(value), Problem: err.Error()}, false
	}
	return stored, c.describe(stored, value), true
}

func (c *Collection[T]) describe(stored T, value []byte) *resource.Resource {
	r := c.Describe(stored)
	r.ETag = cmp.Or(r.ETag, resource.Sum(value))
	if r.Uses != nil {
		r.Uses = sync.OnceValue(r.Uses)
	}
	return r
}

// Resource describes the value of a setting, and returns nil for nil.
func (c *Collection[T]) Resource(name string, value []byte) *resource.Resource {
	_, r, _ := c.read(name, value)
	return r
}

// Check checks the condition of the request in ctx against the value of a setting. Call it before any
// preparation that has side effects. Put and Delete check again.
func (c *Collection[T]) Check(ctx context.Context, name string, value []byte) error {
	return resource.RequestOf(ctx).Check(c.Kind.Named(name), c.Resource(name, value))
}

// Put returns the entries that create or replace a resource. Even an unchanged resource may need an entry for
// its origin.
func (c *Collection[T]) Put(ctx context.Context, values map[string][]byte, name string, next T, by device.Audit) (*resource.Effect, []Entry, error) {
	stored, old, ok := c.read(name, values[c.Prefix+name])
	if ok && c.Same(stored, next) {
		return Admit(ctx, values, old, old)
	}
	if old == nil && c.Limit > 0 && c.count(values) >= c.Limit {
		return nil, nil, c.Full
	}
	value, err := c.Encode(next)
	if err != nil {
		return nil, nil, err
	}
	effect, entries, err := Admit(ctx, values, old, c.describe(next, value))
	if err != nil {
		return nil, nil, err
	}
	action := "change"
	if old == nil {
		action = "create"
	}
	return effect, append(entries, c.entry(name, cmp.Or(c.Action, action), value, by)), nil
}

// Delete returns the entries that delete a resource.
func (c *Collection[T]) Delete(ctx context.Context, values map[string][]byte, name string, by device.Audit) (*resource.Effect, []Entry, error) {
	old := c.Resource(name, values[c.Prefix+name])
	if old == nil {
		return nil, nil, c.NotFound(name)
	}
	effect, entries, err := Admit(ctx, values, old, nil)
	if err != nil {
		return nil, nil, err
	}
	return effect, append(entries, c.entry(name, "delete", nil, by)), nil
}

func (c *Collection[T]) entry(name, action string, value []byte, by device.Audit) Entry {
	key := c.Prefix + name
	return Entry{Key: key, Value: value, Audit: &device.SettingChange{Setting: key, Action: action, Object: c.Object + name, Audit: by}}
}

func (c *Collection[T]) count(values map[string][]byte) (n int) {
	for key := range values {
		if strings.HasPrefix(key, c.Prefix) {
			n++
		}
	}
	return n
}

// Source lists the whole collection for the users who have a right. It describes each version only once.
func (c *Collection[T]) Source(s Source, right users.Right) resource.Source {
	var described map[string][]byte // the view's lock guards it
	view := NewView(s, c.Prefix, func(values map[string][]byte, previous map[string]*resource.Resource) map[string]*resource.Resource {
		all := make(map[string]*resource.Resource, len(values))
		for key, value := range values {
			all[key] = previous[key]
			if all[key] == nil || !bytes.Equal(described[key], value) {
				all[key] = c.Resource(strings.TrimPrefix(key, c.Prefix), value)
			}
		}
		described = values
		return all
	})
	return resource.Source{Kind: c.Kind, Right: right, Limit: c.Limit, List: func(context.Context, users.User) ([]*resource.Resource, error) {
		return slices.Collect(maps.Values(view.Get())), nil
	}}
}
