package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/internal/users"
)

// maxTwinTries is how often a limited user's change is checked again because the twin has changed.
const maxTwinTries = 32

// TagWarning is the code of the warnings of [TagGuard.Watch] in the header [export.HeaderWarnings].
const TagWarning = "writable-tag"

// TagGuard knows which tags the stored conditions, keys and queries read. Package hub/groups implements it.
type TagGuard interface {
	Check(context.Context, protect.Change) error
	Watch(ctx context.Context, resource string) (warnings func() []string)
}

// checkTags refuses a limited user's change of protected tags.
func (a *Admin) checkTags(ctx context.Context, c *rest.Call, twin device.Ref, tags protect.Tags) error {
	switch {
	case len(tags) == 0:
		return nil
	case a.o.Tags == nil:
		return rest.ErrNotYet
	}
	change := protect.Change{Tags: tags, Twin: twin, Group: c.User.Devices, Writable: c.User.WritableTags}
	// The user's own group counts even if an admin has just changed or deleted the user.
	if err := change.CheckReader(protect.Reader{Tags: c.Group.Tags(), Rights: true}); err != nil {
		return a.forbidden(err)
	}
	return a.forbidden(a.o.Tags.Check(ctx, change))
}

// warnOfNewReaders makes the response warn if the call stores a reader of a tag that a limited operator
// can change.
func (a *Admin) warnOfNewReaders(ctx context.Context, c *rest.Call, o adminOperation) {
	stores := c.R.Method != http.MethodGet && c.R.Method != http.MethodDelete && (o.right == users.Operate || o.right == users.Administer)
	if !stores || a.o.Tags == nil || c.Group != nil {
		return
	}
	warnings := a.o.Tags.Watch(ctx, strings.ToLower(c.Path[2]))
	c.BeforeReply = func() { export.SetWarnings(c.W.Header(), TagWarning, warnings()) }
}

// forbidden turns a refusal of package protect into status 403, and returns other errors as they are.
func (a *Admin) forbidden(err error) error {
	if errors.Is(err, protect.ErrRefused) {
		return a.countRefusal(fmt.Errorf("%w: %w", rest.ErrForbidden, err))
	}
	return err
}

// checkJob refuses a limited user's job that could reveal a hidden gateway, or change a protected tag.
func (a *Admin) checkJob(ctx context.Context, c *rest.Call, j *device.Job) error {
	if err := a.View(ctx, c).CheckStored(j.Condition); err != nil || j.Type != device.JobTwin {
		return err
	}
	tags, err := protect.Patched(j.Twin)
	if err != nil {
		return err
	}
	j.WritableTags = c.User.WritableTags
	return a.checkTags(ctx, c, device.Ref{}, tags)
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

// refToCall is refToChange for cloud-to-device messages and method calls.
func (a *Admin) refToCall(ctx context.Context, c *rest.Call) (device.Ref, error) {
	ref, err := a.refToChange(c)
	if err != nil {
		return ref, err
	}
	return ref, a.forbidden(a.checkUnshared(ctx, c, ref.Device))
}

// checkUnshared returns an error if a device may speak for sensors outside the user's group.
func (a *Admin) checkUnshared(ctx context.Context, c *rest.Call, deviceID string) error {
	if c.Group == nil || a.o.SensorGateways == nil {
		return nil
	}
	return a.o.SensorGateways.CheckUnshared(ctx, c.User.Devices, deviceID)
}

// changeTwin changes a twin. A limited user's change is checked against the twin as it is now, and is made
// only if that twin is still the current one. Otherwise the change could undo an admin's move of the device.
func (a *Admin) changeTwin(ctx context.Context, c *rest.Call, change device.TwinChange) (device.Document, error) {
	if c.Group == nil {
		return a.o.Hub.PatchTwin(ctx, change)
	}
	ref, isConditional := device.Ref{Device: change.DeviceID, Module: change.ModuleID}, change.IfMatch != "" && change.IfMatch != "*"
	for range maxTwinTries {
		d, err := a.o.Hub.Twin(ctx, ref)
		if err != nil {
			return device.Document{}, err
		}
		if ref.Module == "" && !c.Group.Contains(ref.Device, &d.Twin) {
			return device.Document{}, ref.NotFound()
		}
		tags, err := protect.Changed(&d.Twin, &change)
		if err == nil {
			err = a.checkTags(ctx, c, ref, tags)
		}
		if err != nil {
			return device.Document{}, err
		}
		checked := change
		checked.IfMatch = d.Twin.ETag()
		if d, err = a.o.Hub.PatchTwin(ctx, checked); isConditional || !errors.Is(err, device.ErrPrecondition) {
			return d, err
		}
	}
	return device.Document{}, fmt.Errorf("%w: the twin of device %s is changing too quickly to check this update; try again", device.ErrBusy, ref.Device)
}
