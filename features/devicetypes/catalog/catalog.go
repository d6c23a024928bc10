package catalog

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/windows"
)

// Prefix begins the key of a type's setting, and is followed by the type's name.
const Prefix = "device-type/"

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
	c.refresh()
	return c
}

// Current returns this node's types. It takes no lock, because each message needs them.
func (c *Catalog) Current() *Set { return c.current.Load() }

func (c *Catalog) refresh() *Set {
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
		changed(c.refresh())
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
	return c.refresh(), nil
}

// NotFound returns the error for a type that does not exist.
func NotFound(name string) error {
	return fmt.Errorf("%w: the device type %.64q does not exist; to see the hub's types, run 'gemello type list'", device.ErrNoObject, name)
}

// What [Catalog.Put] has done.
const (
	Created   = "created"
	Updated   = "updated"
	Unchanged = "unchanged"
)

// Condition is what a change expects of the stored type. The zero value expects nothing.
type Condition struct {
	ETag   string // "*" matches any type that exists
	Absent bool
}

// sqlRules returns the version for a changed type. During a rolling upgrade that is not the newest version,
// because the earlier nodes could not use such a type. All nodes with types know windows.Rules5.
func (c *Catalog) sqlRules() windows.Rules {
	values, _ := c.settings.WithPrefix(settings.Rules)
	version, _ := settings.RulesOf(values[settings.Rules]) // a node does not start with this error
	return max(windows.Rules(version), windows.Rules5)
}

// Put stores a type that compiles. It returns what it has done, and the type that was stored before, or nil.
func (c *Catalog) Put(ctx context.Context, t *definition.Type, expect Condition, by device.Audit) (result string, old *Entry, err error) {
	value := rest.Marshal(Stored{formatVersion, rand.Text()[:16], c.now().UTC().Truncate(time.Millisecond), c.sqlRules(), *t})
	if len(value) > definition.MaxBytes {
		return "", nil, fmt.Errorf("%w: the type has more than %d KiB with its decoders; split it into several types", device.ErrArgument, definition.MaxBytes>>10)
	}
	err = c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if old = nil; values[Prefix+t.Name] != nil {
			old = decode(t.Name, values[Prefix+t.Name])
		}
		action := "change"
		switch result = Updated; {
		case expect.Absent && old != nil:
			return nil, fmt.Errorf("a type named %s already exists; choose another name%.0w", t.Name, device.ErrPrecondition)
		case expect.ETag != "" && (old == nil || expect.ETag != "*" && expect.ETag != old.ETag):
			return nil, fmt.Errorf("the type %s was changed or deleted after you loaded it; load it again and repeat your change%.0w", t.Name, device.ErrPrecondition)
		case old == nil && count(values) >= MaxTypes:
			return nil, fmt.Errorf("%w: the hub already has %d types, which is the limit; delete one first", rest.ErrConflict, MaxTypes)
		case old == nil:
			result, action = Created, "create"
		case old.Err == nil && bytes.Equal(rest.Marshal(old.Type), rest.Marshal(t)):
			result = Unchanged
			return nil, nil
		}
		return change(t.Name, action, value, by), nil
	})
	c.refresh()
	return result, old, err
}

// Delete removes a type.
func (c *Catalog) Delete(ctx context.Context, name string, by device.Audit) error {
	defer c.refresh()
	return c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[Prefix+name] == nil {
			return nil, NotFound(name)
		}
		return change(name, "delete", nil, by), nil
	})
}

func count(values map[string][]byte) (n int) {
	for key := range values {
		if strings.HasPrefix(key, Prefix) {
			n++
		}
	}
	return n
}

func change(name, action string, value []byte, by device.Audit) []settings.Entry {
	key := Prefix + name
	return []settings.Entry{{Key: key, Value: value, Audit: &device.SettingChange{Setting: key, Action: action, Object: "types/" + name, Audit: by}}}
}
