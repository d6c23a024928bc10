package catalog

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// Registration returns a registration.
func (c *Catalog) Registration(ctx context.Context, id string) (enrollment.Registration, error) {
	if err := enrollment.ValidID(id); err != nil {
		return enrollment.Registration{}, err
	}
	return c.o.Registry.Registration(ctx, id)
}

// Registrations returns a page of the registrations of a group, or of all registrations if group is
// empty. The group may have been deleted.
func (c *Catalog) Registrations(ctx context.Context, group, after string, limit int) ([]enrollment.Registration, error) {
	if group != "" {
		if err := enrollment.ValidID(group); err != nil {
			return nil, err
		}
	}
	return c.o.Registry.Registrations(ctx, group, after, limit)
}

// PutRegistration creates a registration if ifMatch is empty, and otherwise replaces the registration
// with that etag. It returns the registration with its new etag and times. Every conflict is
// device.ErrPrecondition, also if the registration exists already or has been deleted.
func (c *Catalog) PutRegistration(ctx context.Context, r enrollment.Registration, ifMatch string, a device.Audit) (enrollment.Registration, error) {
	err := enrollment.ValidID(r.ID)
	if err == nil && r.Group != "" {
		err = enrollment.ValidID(r.Group)
	}
	if err != nil {
		return enrollment.Registration{}, err
	}
	return c.o.Registry.PutRegistration(ctx, &r, ifMatch, a)
}

// DeleteRegistration deletes a registration. Its device stays.
func (c *Catalog) DeleteRegistration(ctx context.Context, id, ifMatch string, a device.Audit) error {
	if err := enrollment.ValidID(id); err != nil {
		return err
	}
	return c.o.Registry.DeleteRegistration(ctx, id, ifMatch, a)
}
