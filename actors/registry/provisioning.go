package registry

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// The methods in this file store and read the individual enrollments and the registrations of the
// provisioning service. Their caller, features/provisioning/catalog, validates IDs and objects, and waits
// until all nodes of a cluster know these records.

// Enrollment returns an individual enrollment, or enrollment.ErrNotFound.
func (reg *Registry) Enrollment(ctx context.Context, id string) (enrollment.Enrollment, error) {
	stored, err := ReadDevice(ctx, reg, enrollment.Key(id), getEnrollment{id})
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	return enrollment.Decode(stored)
}

// Enrollments returns up to limit individual enrollments whose keys lie above after, in order.
func (reg *Registry) Enrollments(ctx context.Context, after string, limit int) ([]enrollment.Enrollment, error) {
	return listStored(ctx, reg, after, limit, enrollment.Decode, func(ctx context.Context, p int32, after string, limit int) (devices.StoredPage, error) {
		return Read(ctx, reg, p, getEnrollments{after, limit})
	})
}

// PutEnrollment creates an individual enrollment if ifMatch is empty, and otherwise replaces the
// enrollment with that etag. It returns the enrollment with its new etag and times.
func (reg *Registry) PutEnrollment(ctx context.Context, e *enrollment.Enrollment, ifMatch string, a device.Audit) (enrollment.Enrollment, error) {
	action := enrollment.ActionChange
	if ifMatch == "" {
		action = enrollment.ActionCreate
	}
	stored, err := e.Encode()
	if err == nil {
		stored, err = reg.callProvisioning(ctx, enrollment.KindEnrollment, e.ID, action, stored, ifMatch, a)
	}
	if err != nil {
		return enrollment.Enrollment{}, err
	}
	return enrollment.Decode(stored)
}

// DeleteEnrollment deletes an individual enrollment; ifMatch is "", "*" or an etag.
func (reg *Registry) DeleteEnrollment(ctx context.Context, id, ifMatch string, a device.Audit) error {
	_, err := reg.callProvisioning(ctx, enrollment.KindEnrollment, id, enrollment.ActionDelete, nil, ifMatch, a)
	return err
}

// Registration returns a registration, or enrollment.ErrNoRegistration.
func (reg *Registry) Registration(ctx context.Context, id string) (enrollment.Registration, error) {
	stored, err := ReadDevice(ctx, reg, enrollment.Key(id), getRegistration{id})
	if err != nil {
		return enrollment.Registration{}, err
	}
	return enrollment.DecodeRegistration(stored)
}

// Registrations returns up to limit registrations whose keys lie above after, in order. Unless group
// is empty, it returns only the registrations of that group.
func (reg *Registry) Registrations(ctx context.Context, group, after string, limit int) ([]enrollment.Registration, error) {
	return listStored(ctx, reg, after, limit, enrollment.DecodeRegistration, func(ctx context.Context, p int32, after string, limit int) (devices.StoredPage, error) {
		return Read(ctx, reg, p, getRegistrations{group, after, limit})
	})
}

// PutRegistration is like PutEnrollment, but every conflict is device.ErrPrecondition.
func (reg *Registry) PutRegistration(ctx context.Context, r *enrollment.Registration, ifMatch string, a device.Audit) (enrollment.Registration, error) {
	stored, err := r.Encode()
	if err == nil {
		stored, err = reg.callProvisioning(ctx, enrollment.KindRegistration, r.ID, string(r.Status), stored, ifMatch, a)
	}
	if err != nil {
		return enrollment.Registration{}, err
	}
	return enrollment.DecodeRegistration(stored)
}

// DeleteRegistration deletes a registration; ifMatch is "", "*" or an etag.
func (reg *Registry) DeleteRegistration(ctx context.Context, id, ifMatch string, a device.Audit) error {
	_, err := reg.callProvisioning(ctx, enrollment.KindRegistration, id, enrollment.ActionDelete, nil, ifMatch, a)
	return err
}

// callProvisioning appends a record to the partition of the ID in lower case, and returns what the
// core has stored. The record's key begins with a slash, so that no reader of the log takes the record
// for one of a device with the same ID.
func (reg *Registry) callProvisioning(ctx context.Context, kind, id, action string, body []byte, ifMatch string, a device.Audit) ([]byte, error) {
	key := enrollment.Key(id)
	r, err := reg.Call(ctx, kind, reg.KeyIn("/"+kind+"s/"+key, reg.PartitionOf(key)), body, devices.ProvisioningHeaders(id, action, ifMatch, a))
	return r.Stored, err
}

// listStored merges the pages of all partitions, and decodes only the items that it returns.
func listStored[T any](ctx context.Context, reg *Registry, after string, limit int, decode func([]byte) (T, error),
	read func(ctx context.Context, p int32, after string, limit int) (devices.StoredPage, error),
) ([]T, error) {
	key := func(item *devices.StoredItem) string { return item.Key }
	items, err := Merge(ctx, reg.Partitions(), enrollment.Key(after), limit, key, func(ctx context.Context, p int32, after string, limit int) ([]devices.StoredItem, bool, error) {
		page, err := read(ctx, p, after, limit)
		return page.Items, page.More, err
	})
	if err != nil {
		return nil, err
	}
	list := make([]T, len(items))
	for i, item := range items {
		if list[i], err = decode(item.Stored); err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", item.Key, err)
		}
	}
	return list, nil
}

type getEnrollment struct{ ID string }

func (q getEnrollment) Serve(c *devices.Core) ([]byte, error) {
	stored, err := c.Enrollment(q.ID)
	if err == nil && stored == nil {
		err = fmt.Errorf("%w: %s", enrollment.ErrNotFound, q.ID)
	}
	return stored, err
}

type getRegistration struct{ ID string }

func (q getRegistration) Serve(c *devices.Core) ([]byte, error) {
	stored, err := c.Registration(q.ID)
	if err == nil && stored == nil {
		err = fmt.Errorf("%w: %s", enrollment.ErrNoRegistration, q.ID)
	}
	return stored, err
}

type getEnrollments struct {
	After string
	Limit int
}

func (q getEnrollments) Serve(c *devices.Core) (devices.StoredPage, error) {
	return c.Enrollments(q.After, q.Limit)
}

type getRegistrations struct {
	Group, After string
	Limit        int
}

func (q getRegistrations) Serve(c *devices.Core) (devices.StoredPage, error) {
	return c.Registrations(q.Group, q.After, q.Limit)
}
