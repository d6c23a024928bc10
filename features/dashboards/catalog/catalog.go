package catalog

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/dashfile"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// MaxDashboards is how many dashboards a hub can have.
const MaxDashboards = 200

// Settings is the part of [settings.Settings] that a catalog uses.
type Settings interface {
	settings.Source
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Catalog reads and changes the dashboards of a hub. It is safe for concurrent use.
type Catalog struct {
	settings Settings
	now      func() time.Time
	view     *settings.View[map[string]*Entry]
}

// New returns a catalog. It does no I/O.
func New(s Settings, now func() time.Time) *Catalog {
	return &Catalog{s, now, settings.NewView(s, settings.Dashboard, decodeAll)}
}

// decodeAll keeps the entries that have not changed, and thereby their plans.
func decodeAll(values map[string][]byte, previous map[string]*Entry) map[string]*Entry {
	entries := make(map[string]*Entry, len(values))
	for key, value := range values {
		name := strings.TrimPrefix(key, settings.Dashboard)
		if entries[name] = previous[name]; entries[name] == nil || !bytes.Equal(entries[name].value, value) {
			entries[name] = decode(name, value)
		}
	}
	return entries
}

// NotFound returns the error for a dashboard that does not exist, or that the user may not see.
func NotFound(name string) error {
	return fmt.Errorf("%w: the dashboard %.64q does not exist; to see the hub's dashboards, run 'gemello dashboard list'", device.ErrNoObject, name)
}

// Cached returns this node's copy of a dashboard, or nil. It does no I/O.
func (c *Catalog) Cached(name string) *Entry { return c.view.Get()[name] }

// Get returns a dashboard, including a change that another node has just made.
func (c *Catalog) Get(ctx context.Context, name string) (*Entry, error) {
	if err := c.settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot read the dashboard %.64q: %w", name, err)
	}
	if e := c.Cached(name); e != nil {
		return e, nil
	}
	return nil, NotFound(name)
}

// List returns all dashboards, ordered by name.
func (c *Catalog) List(ctx context.Context) ([]*Entry, error) {
	if err := c.settings.CatchUpShared(ctx); err != nil {
		return nil, fmt.Errorf("cannot list the dashboards: %w", err)
	}
	return slices.SortedFunc(maps.Values(c.view.Get()), func(a, b *Entry) int { return strings.Compare(a.Name, b.Name) }), nil
}

func collection() *settings.Collection[*Entry] {
	return &settings.Collection[*Entry]{
		Kind: resource.Dashboard, Prefix: settings.Dashboard, Object: "dashboards/", NotFound: NotFound, Limit: MaxDashboards,
		Full: fmt.Errorf("%w: the hub already has %d dashboards, which is the limit; delete one first", rest.ErrConflict, MaxDashboards),
		Decode: func(name string, value []byte) (*Entry, error) {
			e := decode(name, value)
			return e, e.Err
		},
		Encode: func(e *Entry) ([]byte, error) { return e.value, nil },
		Same: func(old, next *Entry) bool {
			return bytes.Equal(rest.Marshal(old.Dashboard), rest.Marshal(next.Dashboard))
		},
		Describe: func(e *Entry) *resource.Resource {
			r := dashfile.Describe(&e.Dashboard)
			r.ETag, r.Files = e.ETag, placeholders(&e.Dashboard)
			return r
		},
	}
}

// Put stores a normalized dashboard, and reports whether it is new. It writes nothing if the dashboard is
// unchanged.
func (c *Catalog) Put(ctx context.Context, d *definition.Dashboard, by device.Audit) (stored *Entry, created bool, err error) {
	next := decode(d.Name, rest.Marshal(Stored{storedVersion, rand.Text()[:16], c.now().UTC().Truncate(time.Millisecond), *d}))
	err = c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		old := entryIn(values, d.Name)
		stored, created = next, old == nil
		effect, entries, err := collection().Put(ctx, values, d.Name, next, by)
		switch {
		case err != nil:
			return nil, err
		case old != nil && old.Err != nil:
			return nil, old.Err
		case effect.Result == resource.Unchanged:
			stored = old
		}
		// A release without pictures leaves them behind, and they may have been meant for another audience.
		_, pictures := sortOutPictures(values, func(dashboard, _ string) bool { return created && dashboard == d.Name })
		return append(entries, pictures...), nil
	})
	return stored, created, err
}

// Delete removes a dashboard with its pictures.
func (c *Catalog) Delete(ctx context.Context, name string, by device.Audit) error {
	return c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		_, entries, err := collection().Delete(ctx, values, name, by)
		if err != nil {
			return nil, err
		}
		_, pictures := sortOutPictures(values, func(dashboard, _ string) bool { return dashboard == name })
		return append(entries, pictures...), nil
	})
}

func entryIn(values map[string][]byte, name string) *Entry {
	if value := values[settings.Dashboard+name]; value != nil {
		return decode(name, value)
	}
	return nil
}
