package catalog

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// groupSetting is followed by the key of a group's ID. The value is the group's stored form.
const groupSetting = "enrollment-group/"

// decodedGroups is the result of decodeGroups.
type decodedGroups struct {
	list []enrollment.Enrollment
	err  error
}

// newGroupView caches the decoded groups, which the registrar needs for every request.
func newGroupView(s *settings.Settings) *settings.View[decodedGroups] {
	return settings.NewView(s, groupSetting, func(values map[string][]byte, _ decodedGroups) decodedGroups {
		list, err := decodeGroups(values)
		return decodedGroups{list, err}
	})
}

// KnownGroups returns the groups in this node's copy of the settings, in the order of their keys. It
// returns the same slice until a group changes, so callers can cache what they derive from the slice.
// They must not modify it.
func (c *Catalog) KnownGroups() ([]enrollment.Enrollment, error) {
	groups := c.groups.Get()
	return groups.list, groups.err
}

// decodeGroups returns the groups among the settings, in the order of their keys.
func decodeGroups(values map[string][]byte) ([]enrollment.Enrollment, error) {
	var list []enrollment.Enrollment
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !strings.HasPrefix(key, groupSetting) {
			continue
		}
		g, err := enrollment.Decode(values[key])
		if err != nil {
			return nil, fmt.Errorf("cannot read the setting %s: %w", key, err)
		}
		list = append(list, g)
	}
	return list, nil
}

// findGroup returns the group with an ID, or enrollment.ErrGroupNotFound.
func findGroup(groups []enrollment.Enrollment, id string) (*enrollment.Enrollment, error) {
	for i := range groups {
		if strings.EqualFold(groups[i].ID, id) {
			return &groups[i], nil
		}
	}
	return nil, fmt.Errorf("%w: %s", enrollment.ErrGroupNotFound, id)
}

// Groups is like KnownGroups, but it first catches up with the changes of other nodes.
func (c *Catalog) Groups(ctx context.Context) ([]enrollment.Enrollment, error) {
	if err := c.CatchUp(ctx); err != nil {
		return nil, err
	}
	return c.KnownGroups()
}

// Group returns a group.
func (c *Catalog) Group(ctx context.Context, id string) (enrollment.Enrollment, error) {
	if err := enrollment.ValidID(id); err != nil {
		return enrollment.Enrollment{}, err
	}
	groups, err := c.Groups(ctx)
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	g, err := findGroup(groups, id)
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	return *g, nil
}

func (c *Catalog) putGroup(ctx context.Context, e enrollment.Enrollment, ifMatch string, a device.Audit) (enrollment.Enrollment, error) {
	action := enrollment.ActionChange
	if ifMatch == "" {
		action = enrollment.ActionCreate
	}
	var value []byte
	err := c.changeGroup(ctx, e.ID, action, a, func(groups []enrollment.Enrollment) ([]byte, error) {
		next, err := c.nextGroup(groups, e, ifMatch)
		if err == nil {
			value, err = next.Encode()
		}
		return value, err
	})
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	return enrollment.Decode(value)
}

// nextGroup returns the group that a client's request results in, given all stored groups.
func (c *Catalog) nextGroup(groups []enrollment.Enrollment, e enrollment.Enrollment, ifMatch string) (enrollment.Enrollment, error) {
	stored, err := findGroup(groups, e.ID)
	switch {
	case ifMatch == "" && stored != nil:
		return e, fmt.Errorf("%w: %s", enrollment.ErrGroupExists, stored.ID)
	case ifMatch == "" && len(groups) >= enrollment.MaxGroups:
		return e, fmt.Errorf("a hub can have at most %d enrollment groups; delete a group first%.0w", enrollment.MaxGroups, enrollment.ErrTooManyGroups)
	case ifMatch != "" && stored == nil:
		return e, err
	case ifMatch != "":
		if err := enrollment.Match(stored.ID, stored.ETag, ifMatch); err != nil {
			return e, err
		}
	}
	next, err := c.prepare(e, stored)
	if err != nil {
		return e, err
	}
	for i := range groups {
		if other := &groups[i]; other != stored && sharesCA(&next, other) {
			return e, fmt.Errorf("%w: %s; remove the certificate from that enrollment group first", enrollment.ErrCertificateInUse, other.ID)
		}
	}
	// The etag is random, because the version of the settings starts over when a backup is restored.
	next.ETag, next.Updated = rand.Text(), c.o.Now().UTC()
	if next.Created = next.Updated; stored != nil {
		next.Created = stored.Created
	}
	return next, nil
}

// sharesCA reports whether two groups have a CA certificate in common. A device with a certificate from
// that CA would belong to both groups.
func sharesCA(a, b *enrollment.Enrollment) bool {
	return slices.ContainsFunc([]*enrollment.Certificate{a.PrimaryCertificate, a.SecondaryCertificate}, func(c *enrollment.Certificate) bool {
		return c.Same(b.PrimaryCertificate) || c.Same(b.SecondaryCertificate)
	})
}

// DeleteGroup deletes a group. Its registrations and their devices stay.
func (c *Catalog) DeleteGroup(ctx context.Context, id, ifMatch string, a device.Audit) error {
	if err := enrollment.ValidID(id); err != nil {
		return err
	}
	return c.changeGroup(ctx, id, enrollment.ActionDelete, a, func(groups []enrollment.Enrollment) ([]byte, error) {
		stored, err := findGroup(groups, id)
		if err != nil {
			return nil, err
		}
		return nil, enrollment.Match(stored.ID, stored.ETag, ifMatch)
	})
}

// changeGroup replaces the setting of a group by the value that change returns; nil deletes the group.
func (c *Catalog) changeGroup(ctx context.Context, id, action string, a device.Audit, change func(groups []enrollment.Enrollment) ([]byte, error)) error {
	key := groupSetting + enrollment.Key(id)
	audit := &device.SettingChange{Setting: key, Action: action, Object: "enrollmentGroups/" + enrollment.Key(id), Audit: a}
	return c.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		groups, err := decodeGroups(values)
		if err != nil {
			return nil, err
		}
		value, err := change(groups)
		return []settings.Entry{{Key: key, Value: value, Audit: audit}}, err
	})
}
