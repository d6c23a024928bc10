package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
)

// recheckDeviceEvery is how often a long request about one device checks that the device is still in
// the user's group.
const recheckDeviceEvery = time.Second

// groupUses returns how each operation applies a group, by the operation's name.
func groupUses(mounted []rest.Route) map[string]rest.GroupUse {
	uses := ownGroupUses()
	for _, r := range mounted {
		if r.Group != rest.Closed {
			uses[r.Name] = r.Group
		}
	}
	return uses
}

// setGroup sets the group of a call whose user is limited. A condition that this node cannot parse
// denies all access.
func setGroup(c *rest.Call) (err error) {
	if !c.User.Limited() {
		return nil
	}
	if c.Group, err = group.Parse(c.User.Devices); err != nil {
		return fmt.Errorf("%w: user %q has an %s; ask an admin to correct it with gemello user update", rest.ErrForbidden, c.User.Name, err.Error())
	}
	return nil
}

// mayCall reports whether a user has the right to call an operation, apart from its topic.
func (a *Admin) mayCall(u users.User, o adminOperation) bool {
	return u.MayInGroup(o.right) && (!u.Limited() || a.groupOf[o.name] != rest.Closed)
}

// deviceInPath returns the device that a limited user's call is about, if the operation is declared as
// [rest.PathDevice].
func (a *Admin) deviceInPath(c *rest.Call, r *adminRoute, o adminOperation, path []string) (deviceID string, ok bool) {
	if !c.User.Limited() || a.groupOf[o.name] != rest.PathDevice {
		return "", false
	}
	if i := slices.Index(strings.Split(r.path, "/"), "{device}"); i >= 0 {
		deviceID = path[i]
	}
	return deviceID, true
}

// CheckDevice returns the error for a device that does not exist, unless the call's user is unlimited or
// has the device in the group. A limited user therefore cannot tell the two cases apart.
func (a *Admin) CheckDevice(ctx context.Context, c *rest.Call, deviceID string) error {
	if !c.User.Limited() {
		return nil
	}
	ref := device.Ref{Device: deviceID}
	if err := ref.Valid(); err != nil {
		return err
	}
	if a.o.Groups == nil || c.Group == nil {
		return rest.ErrNotYet
	}
	has, err := a.o.Groups.Has(ctx, c.Group, deviceID)
	if err == nil && !has {
		err = ref.NotFound()
	}
	return err
}

// handleInGroup calls the handler of an operation. If the operation is about one device of a limited user,
// the handler runs only while that device is in the user's group.
func (a *Admin) handleInGroup(ctx context.Context, c *rest.Call, r *adminRoute, o adminOperation) error {
	deviceID, ok := a.deviceInPath(c, r, o, c.Path[2:])
	if !ok {
		a.warnOfNewReaders(ctx, c, o)
		return o.handle(ctx, c)
	}
	if err := a.CheckDevice(ctx, c, deviceID); err != nil {
		return err
	}
	// A stream uses the context of the HTTP request, which has no deadline.
	original, asker := c.R, &rest.Call{User: c.User, Group: c.Group}
	ctx, cancelCall := context.WithCancelCause(ctx)
	stream, cancelStream := context.WithCancelCause(original.Context())
	c.R = original.WithContext(stream)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		left := a.awaitLeaving(stream, asker, deviceID)
		cancelStream(left)
		cancelCall(left)
	})
	err := o.handle(ctx, c)
	if left := context.Cause(stream); err != nil && errors.Is(left, device.ErrNotFound) {
		err = left
	}
	cancelStream(nil)
	watcher.Wait()
	c.R = original
	return err
}

// awaitLeaving returns why a device can no longer be shown, or the cause of ctx when it ends.
func (a *Admin) awaitLeaving(ctx context.Context, c *rest.Call, deviceID string) error {
	for pause.Tick(ctx, recheckDeviceEvery) {
		// The device must disappear within 5 seconds, even if its partition does not answer.
		check, cancel := context.WithTimeout(ctx, 3*recheckDeviceEvery)
		err := a.CheckDevice(check, c, deviceID)
		cancel()
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}
