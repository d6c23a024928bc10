package catalog

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// updateAttempts is how often an update without a specific etag starts over because another update of
// the same enrollment came first.
const updateAttempts = 32

// Enrollment returns an individual enrollment.
func (c *Catalog) Enrollment(ctx context.Context, id string) (enrollment.Enrollment, error) {
	if err := enrollment.ValidID(id); err != nil {
		return enrollment.Enrollment{}, err
	}
	return c.o.Registry.Enrollment(ctx, id)
}

// Enrollments returns a page of the individual enrollments.
func (c *Catalog) Enrollments(ctx context.Context, after string, limit int) ([]enrollment.Enrollment, error) {
	return c.o.Registry.Enrollments(ctx, after, limit)
}

// putIndividual stores an individual enrollment. An update inherits secrets from the stored enrollment,
// so it always depends on the etag that it has read. Otherwise it could bring back a key that a
// concurrent update has just replaced.
func (c *Catalog) putIndividual(ctx context.Context, e enrollment.Enrollment, ifMatch string, a device.Audit) (enrollment.Enrollment, error) {
	if ifMatch == "" {
		return c.create(ctx, e, a)
	}
	for range updateAttempts {
		stored, err := c.o.Registry.Enrollment(ctx, e.ID)
		if err == nil {
			err = enrollment.Match(stored.ID, stored.ETag, ifMatch)
		}
		if err != nil {
			return enrollment.Enrollment{}, err
		}
		if next, err := c.replace(ctx, e, &stored, a); ifMatch != "*" || !errors.Is(err, device.ErrPrecondition) {
			return next, err
		}
	}
	return enrollment.Enrollment{}, fmt.Errorf("%w: other clients keep changing the enrollment %s; try again", device.ErrBusy, e.ID)
}

// create stores a new enrollment. A fetched enrollment lacks its secrets and can be invalid without them,
// so the conflict with a stored enrollment goes before such an error.
func (c *Catalog) create(ctx context.Context, e enrollment.Enrollment, a device.Audit) (enrollment.Enrollment, error) {
	created, err := c.replace(ctx, e, nil, a)
	if errors.Is(err, device.ErrArgument) {
		if stored, missing := c.o.Registry.Enrollment(ctx, e.ID); missing == nil {
			err = fmt.Errorf("%w: %s", enrollment.ErrExists, stored.ID)
		}
	}
	return created, err
}

// replace stores an enrollment in place of the stored one, or creates it if stored is nil.
func (c *Catalog) replace(ctx context.Context, e enrollment.Enrollment, stored *enrollment.Enrollment, a device.Audit) (enrollment.Enrollment, error) {
	next, err := c.prepare(e, stored)
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	etag := ""
	if stored != nil {
		etag = stored.ETag
	}
	return c.o.Registry.PutEnrollment(ctx, &next, etag, a)
}

// DeleteEnrollment deletes an individual enrollment. Its registration and its device stay.
func (c *Catalog) DeleteEnrollment(ctx context.Context, id, ifMatch string, a device.Audit) error {
	if err := enrollment.ValidID(id); err != nil {
		return err
	}
	return c.o.Registry.DeleteEnrollment(ctx, id, ifMatch, a)
}
