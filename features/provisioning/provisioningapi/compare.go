package provisioningapi

import (
	"context"
	"reflect"

	"github.com/gemello/gemello/device/enrollment/document"
)

// isStored reports whether an update with the object would change nothing.
func (k collection) isStored(ctx context.Context, d *document.Enrollment) (bool, error) {
	given, err := k.objects.ToEnrollment(d, k.group)
	if err != nil {
		return false, err
	}
	stored, err := k.find(ctx, given.ID)
	if err != nil {
		return false, err
	}
	given.ETag, given.Created, given.Updated = stored.ETag, stored.Created, stored.Updated
	d.KeepOptions(&given, &stored)
	given.Inherit(&stored)
	// Sealed secrets differ each time that they are sealed, so the objects are compared.
	a, err := k.objects.FromEnrollment(&given, document.Whole)
	if err != nil {
		return false, err
	}
	b, err := k.objects.FromEnrollment(&stored, document.Whole)
	return err == nil && reflect.DeepEqual(a, b), err
}
