package provisioningapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

// Limits of requests.
const (
	maxBody     = 512 << 10 // of one enrollment: a full twin with Azure's metadata, and two certificates
	defaultPage = 100
	maxPage     = 1000
)

// page selects the items whose enrollment.Key follows after.
type page struct {
	after string
	limit int
}

// collection is either the individual enrollments or the groups. Both have the same operations.
type collection struct {
	handlers
	group bool
}

// withID returns a handler that calls f with the ID in a segment of the path.
func withID(segment int, f func(ctx context.Context, c *rest.Call, id string) error) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		if err := enrollment.ValidID(c.Path[segment]); err != nil {
			return err
		}
		return f(ctx, c, c.Path[segment])
	}
}

// listMember is the name of the JSON member that lists the collection's objects.
func (k collection) listMember() string {
	if k.group {
		return "enrollmentGroups"
	}
	return "enrollments"
}

func (k collection) find(ctx context.Context, id string) (enrollment.Enrollment, error) {
	if k.group {
		return k.catalog.Group(ctx, id)
	}
	return k.catalog.Enrollment(ctx, id)
}

func (k collection) remove(ctx context.Context, id, ifMatch string, a device.Audit) error {
	if k.group {
		return k.catalog.DeleteGroup(ctx, id, ifMatch, a)
	}
	return k.catalog.DeleteEnrollment(ctx, id, ifMatch, a)
}

// object returns the object of one enrollment with its registration state.
func (k collection) object(ctx context.Context, id string, detail document.Detail) (document.Enrollment, error) {
	e, err := k.find(ctx, id)
	if err != nil {
		return document.Enrollment{}, err
	}
	d, err := k.objects.FromEnrollment(&e, detail)
	if err == nil {
		err = k.addRegistration(ctx, &d)
	}
	return d, err
}

// addRegistration sets the registration state of an individual enrollment whose device has registered.
func (k collection) addRegistration(ctx context.Context, d *document.Enrollment) error {
	if k.group {
		return nil
	}
	r, err := k.catalog.Registration(ctx, d.RegistrationID)
	if errors.Is(err, enrollment.ErrNoRegistration) {
		return nil
	}
	if err == nil && r.Group == "" {
		d.RegistrationState = new(document.FromRegistration(&r, k.objects.OwnHub()))
	}
	return err
}

// list returns a page of objects, and the key after which the next page begins. That key is empty
// on the last page.
func (k collection) list(ctx context.Context, p page, detail document.Detail) (list []document.Enrollment, next string, err error) {
	var found []enrollment.Enrollment
	if k.group {
		found, err = k.catalog.Groups(ctx)
		found = slices.DeleteFunc(slices.Clone(found), func(e enrollment.Enrollment) bool { return enrollment.Key(e.ID) <= p.after })
	} else {
		found, err = k.catalog.Enrollments(ctx, p.after, p.limit+1)
	}
	if err != nil {
		return nil, "", err
	}
	if len(found) > p.limit {
		found, next = found[:p.limit], enrollment.Key(found[p.limit-1].ID)
	}
	list = make([]document.Enrollment, len(found))
	for i := range found {
		if list[i], err = k.objects.FromEnrollment(&found[i], detail); err != nil {
			return nil, "", err
		}
	}
	return list, next, nil
}

// decode reads the body of a PUT. The body may leave out the ID of the path.
func (k collection) decode(c *rest.Call, id string) (*document.Enrollment, error) {
	var d document.Enrollment
	if err := c.Decode(maxBody, &d); err != nil {
		return nil, err
	}
	switch given := d.ID(k.group); {
	case given == "" && k.group:
		d.GroupID = id
	case given == "":
		d.RegistrationID = id
	case enrollment.Key(given) != enrollment.Key(id):
		return nil, fmt.Errorf("%w: the request body has the ID %.130q, but the path has %q", device.ErrArgument, given, id)
	}
	return &d, nil
}

// putTries is how often an update without a specific etag starts over because another update came first.
const putTries = 32

// put stores an object, and keeps the stored options that the object leaves out. admin is false for
// operators and policies.
func (k collection) put(ctx context.Context, d *document.Enrollment, ifMatch string, admin bool, a device.Audit) (enrollment.Enrollment, error) {
	given, err := k.objects.ToEnrollment(d, k.group)
	if err != nil {
		return given, err
	}
	for range putTries {
		e, stored := given, enrollment.Enrollment{}
		if ifMatch != "" {
			if stored, err = k.find(ctx, e.ID); err == nil {
				err = enrollment.Match(stored.ID, stored.ETag, ifMatch)
			}
			if err != nil {
				return e, err
			}
			d.KeepOptions(&e, &stored)
		}
		if !admin {
			if err := checkIssuing(e, stored); err != nil {
				return e, err
			}
		}
		// The change depends on what was read, or it could bring back an option that an admin has just removed.
		if e, err = k.catalog.Put(ctx, e, stored.ETag, a); ifMatch != "*" || !errors.Is(err, device.ErrPrecondition) {
			return e, err
		}
	}
	return given, fmt.Errorf("%w: other clients keep changing the enrollment %s; try again", device.ErrBusy, given.ID)
}

func (k collection) delete(ctx context.Context, c *rest.Call, id string) error {
	if err := k.remove(ctx, id, rest.IfMatch(c.R.Header), c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func replyEnrollment(c *rest.Call, status int, d *document.Enrollment) error {
	rest.SetETag(c.W.Header(), rest.BareETag(d.ETag))
	return c.Reply(status, rest.Marshal(d))
}
