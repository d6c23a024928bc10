package catalog

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/internal/users"
)

// Prefix begins the key of a type's setting, and is followed by the type's name.
const Prefix = settings.DeviceType

// MaxTypes is how many types a hub can have.
const MaxTypes = 200

// Settings is the part of [settings.Settings] that a catalog uses.
type Settings interface {
	settings.Source
	NextChange() <-chan struct{}
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Catalog reads and changes the types of a hub. It is safe for concurrent use.
type Catalog struct {
	settings Settings
	now      func() time.Time
	view     *settings.View[*Set]
	mu       sync.Mutex // keeps an older set from replacing a newer set in current
	current  atomic.Pointer[Set]
}

// New returns a catalog with the types that the node knows. It does no I/O.
func New(s Settings, now func() time.Time) *Catalog {
	c := &Catalog{settings: s, now: now, view: settings.NewView(s, Prefix, newSet)}
	c.Refresh()
	return c
}

// Current returns this node's types. It takes no lock, because each message needs them.
func (c *Catalog) Current() *Set { return c.current.Load() }

// Refresh brings [Catalog.Current] up to date with the node's settings, and returns the types.
func (c *Catalog) Refresh() *Set {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.view.Get()
	c.current.Store(s)
	return s
}

// Follow keeps [Catalog.Current] up to date until ctx ends. It calls changed after each change of the settings.
func (c *Catalog) Follow(ctx context.Context, changed func(*Set)) {
	for ctx.Err() == nil {
		next := c.settings.NextChange()
		changed(c.Refresh())
		select {
		case <-next:
		case <-ctx.Done():
		}
	}
}

// Load returns the types, including a change that another node has just made.
func (c *Catalog) Load(ctx context.Context) (*Set, error) {
	if err := c.settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot read the device types: %w", err)
	}
	return c.Refresh(), nil
}

// NotFound returns the error for a type that does not exist.
func NotFound(name string) error {
	return fmt.Errorf("%w: the device type %.64q does not exist; to see the hub's types, run 'gemello type list'", device.ErrNoObject, name)
}

func collection() *settings.Collection[*Entry] {
	return &settings.Collection[*Entry]{
		Kind: resource.Type, Prefix: Prefix, Object: "types/", NotFound: NotFound, Limit: MaxTypes,
		Full:   fmt.Errorf("%w: the hub already has %d types, which is the limit; delete one first", rest.ErrConflict, MaxTypes),
		Decode: func(name string, value []byte) (*Entry, error) { return decode(name, value), nil },
		Encode: func(e *Entry) ([]byte, error) { return e.value, nil },
		Same: func(old, next *Entry) bool {
			a, b := typefile.Describe(old.Type), typefile.Describe(next.Type)
			return old.Err == nil && b.Problem == "" && a.YAML == b.YAML && slices.Equal(a.Files, b.Files)
		},
		Describe: func(e *Entry) *resource.Resource {
			r := typefile.Describe(e.Type)
			r.ETag = e.ETag
			if e.Err != nil {
				r.Problem = e.Err.Error()
			}
			return r
		},
	}
}

// Source lists the types as resources.
func (c *Catalog) Source() resource.Source { return collection().Source(c.settings, users.ReadHub) }

// Put stores a type that compiles. It returns what it has done, and the type that was stored before, or nil.
func (c *Catalog) Put(ctx context.Context, t *definition.Type, by device.Audit) (effect *resource.Effect, old *Entry, err error) {
	stored := Stored{Version: formatVersion, ETag: rand.Text()[:16], Updated: c.now().UTC().Truncate(time.Millisecond), Type: *t}
	if len(rest.Marshal(stored)) > definition.MaxBytes {
		return nil, nil, fmt.Errorf("%w: the type has more than %d KiB with its decoders; split it into several types", device.ErrArgument, definition.MaxBytes>>10)
	}
	err = c.settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, err error) {
		if old = nil; values[Prefix+t.Name] != nil {
			old = decode(t.Name, values[Prefix+t.Name])
		}
		effect, entries, err = collection().Put(ctx, values, t.Name, &Entry{Stored: stored, value: rest.Marshal(stored)}, by)
		return entries, err
	})
	c.Refresh()
	return effect, old, err
}

// Delete removes a type.
func (c *Catalog) Delete(ctx context.Context, name string, by device.Audit) error {
	defer c.Refresh()
	return c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		_, entries, err := collection().Delete(ctx, values, name, by)
		return entries, err
	})
}
