package provisioningapi

import (
	"context"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// Catalog stores the data of the provisioning service. IDs compare without case, and errors are those
// of package enrollment.
//
// ifMatch is an etag without quotes, or "*" for any etag. When it is empty, a put creates, and a delete
// has no condition. Lists are in the order of enrollment.Key, and begin after the given key.
type Catalog interface {
	// IDScope returns the hub's ID scope.
	IDScope() string
	// CatchUp waits until IDScope reflects the changes that other nodes have made so far.
	CatchUp(ctx context.Context) error
	SetIDScope(ctx context.Context, scope string, a device.Audit) error

	Enrollment(ctx context.Context, id string) (enrollment.Enrollment, error)
	Enrollments(ctx context.Context, after string, limit int) ([]enrollment.Enrollment, error)
	Group(ctx context.Context, id string) (enrollment.Enrollment, error)
	Groups(ctx context.Context) ([]enrollment.Enrollment, error)
	// Put validates and stores an individual enrollment or a group. Secrets that e lacks are kept from
	// the stored enrollment: keys, the webhook's URL, and certificates that e has only as thumbprints.
	// Keys that are still missing are generated.
	Put(ctx context.Context, e enrollment.Enrollment, ifMatch string, a device.Audit) (enrollment.Enrollment, error)
	DeleteEnrollment(ctx context.Context, id, ifMatch string, a device.Audit) error
	DeleteGroup(ctx context.Context, id, ifMatch string, a device.Audit) error

	Registration(ctx context.Context, id string) (enrollment.Registration, error)
	// Registrations lists the registrations of a group, or all registrations if group is empty.
	Registrations(ctx context.Context, group, after string, limit int) ([]enrollment.Registration, error)
	DeleteRegistration(ctx context.Context, id, ifMatch string, a device.Audit) error
}
