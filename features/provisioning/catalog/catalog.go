package catalog

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
)

// Options configure a Catalog. Registry, Settings and Sealer are required.
type Options struct {
	Registry *registry.Registry
	Settings *settings.Settings
	Sealer   *credential.Sealer
	Random   io.Reader        // for generated keys; nil: crypto/rand
	Now      func() time.Time // for the times of groups; nil: time.Now
}

// Catalog implements features/provisioning/provisioningapi.Catalog, which describes the arguments of its methods. The
// methods are safe for concurrent use.
type Catalog struct {
	o      Options
	groups *settings.View[decodedGroups]
}

// New returns a catalog.
func New(o Options) *Catalog {
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Catalog{o: o, groups: newGroupView(o.Settings)}
}

// CatchUp returns when IDScope and KnownGroups reflect all changes that any node made before the call.
// Anyone can cause a call by sending a wrong key, so concurrent calls share their requests to the log.
func (c *Catalog) CatchUp(ctx context.Context) error {
	if err := c.o.Settings.CatchUpShared(ctx); err != nil {
		return fmt.Errorf("%w: %w", device.ErrUnavailable, err)
	}
	return nil
}

// IDScope returns the hub's ID scope.
func (c *Catalog) IDScope() string { return c.o.Settings.IDScope() }

// SetIDScope replaces the hub's ID scope.
func (c *Catalog) SetIDScope(ctx context.Context, scope string, a device.Audit) error {
	if err := enrollment.ValidScope(scope); err != nil {
		return err
	}
	entry := settings.IDScopeEntry(scope)
	entry.Audit = &device.SettingChange{Setting: entry.Key, Action: enrollment.ActionChange, Object: "idScope/" + scope, Audit: a}
	return c.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if string(values[entry.Key]) == string(entry.Value) {
			return nil, nil
		}
		return []settings.Entry{entry}, nil
	})
}

// Put validates and stores an individual enrollment or a group, and returns it as it is stored.
func (c *Catalog) Put(ctx context.Context, e enrollment.Enrollment, ifMatch string, a device.Audit) (enrollment.Enrollment, error) {
	if err := enrollment.ValidID(e.ID); err != nil {
		return enrollment.Enrollment{}, err
	}
	if e.Group {
		return c.putGroup(ctx, e, ifMatch, a)
	}
	return c.putIndividual(ctx, e, ifMatch, a)
}
