package api

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
)

// maxTwinTries is how often a limited user's change is checked again because the twin has changed.
const maxTwinTries = 32

// protectedTags returns the tags that the limited user of a call must not change.
func (a *Admin) protectedTags(c *rest.Call) protect.Tags {
	own := protect.Tags(c.Group.Tags())
	if a.o.ProtectedTags == nil {
		return own
	}
	return own.With(a.o.ProtectedTags())
}

// forbidden turns a refusal of package protect into status 403, and returns other errors as they are.
func (a *Admin) forbidden(err error) error {
	if errors.Is(err, protect.ErrRefused) {
		return a.countRefusal(fmt.Errorf("%w: %w", rest.ErrForbidden, err))
	}
	return err
}

// checkPatch refuses a limited user's twin patch that could change a protected tag of any device.
func (a *Admin) checkPatch(c *rest.Call, body []byte) error {
	if c.Group == nil {
		return nil
	}
	return a.forbidden(a.protectedTags(c).CheckPatch(body))
}

// checkModule refuses a gateway's system modules to a limited user.
func (a *Admin) checkModule(c *rest.Call, moduleID string) error {
	if c.Group == nil {
		return nil
	}
	return a.forbidden(protect.CheckModule(moduleID))
}

// refToChange is adminRef for an operation that changes or calls the device or module.
func (a *Admin) refToChange(c *rest.Call) (device.Ref, error) {
	ref, err := adminRef(c)
	if err != nil {
		return ref, err
	}
	return ref, a.checkModule(c, ref.Module)
}

// changeTwin changes a twin. A limited user's change is checked against the twin as it is now, and is made
// only if that twin is still the current one. Otherwise the change could undo an admin's move of the device.
func (a *Admin) changeTwin(ctx context.Context, c *rest.Call, change device.TwinChange) (device.Document, error) {
	if c.Group == nil || change.ModuleID != "" { // no right depends on the tags of a module
		return a.o.Hub.PatchTwin(ctx, change)
	}
	ref, isConditional := device.Ref{Device: change.DeviceID}, change.IfMatch != "" && change.IfMatch != "*"
	for range maxTwinTries {
		d, err := a.o.Hub.Twin(ctx, ref)
		if err != nil {
			return device.Document{}, err
		}
		if !c.Group.Contains(ref.Device, &d.Twin) {
			return device.Document{}, ref.NotFound()
		}
		if err := a.protectedTags(c).CheckChange(&d.Twin, &change); err != nil {
			return device.Document{}, a.forbidden(err)
		}
		checked := change
		checked.IfMatch = d.Twin.ETag()
		if d, err = a.o.Hub.PatchTwin(ctx, checked); isConditional || !errors.Is(err, device.ErrPrecondition) {
			return d, err
		}
	}
	return device.Document{}, fmt.Errorf("%w: the twin of device %s is changing too quickly to check this update; try again", device.ErrBusy, ref.Device)
}
