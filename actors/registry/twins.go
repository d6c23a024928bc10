package registry

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

// PatchReported merges a patch into an entity's reported properties; done runs
// once, when the patch has been applied, with the new version, or with
// device.ErrUnavailable when the partition does not answer.
func (reg *Registry) PatchReported(ctx context.Context, ref device.Ref, patch []byte, a device.Audit, done func(int64, error)) {
	reg.PatchReportedIf(ctx, ref, patch, 0, a, done)
}

// PatchReportedIf is PatchReported that depends, above 0, on the version that the
// reported properties have: device.ErrPrecondition refuses it with another.
func (reg *Registry) PatchReportedIf(ctx context.Context, ref device.Ref, patch []byte, version int64, a device.Audit, done func(int64, error)) {
	h := devices.ControlHeaders(ref, a)
	if version > 0 {
		h = devices.IfMatch(h, strconv.FormatInt(version, 10))
	}
	reg.Submit(ctx, device.KindReported, ref.Device, patch, h, func(r partition.Reply) {
		reg.twinChanged(ref)
		done(r.Version, r.Err)
	})
}

// Identity returns one device or module, or device.ErrNotFound or
// device.ErrModuleNotFound.
func (reg *Registry) Identity(ctx context.Context, ref device.Ref) (device.Entry, error) {
	doc, err := reg.Twin(ctx, ref)
	return doc.Entry, err
}

// Modules returns the modules of a device in order of id, or device.ErrNotFound.
func (reg *Registry) Modules(ctx context.Context, deviceID string) ([]device.Entry, error) {
	return ReadDevice(ctx, reg, deviceID, getModules{deviceID})
}

// Twin returns a device or module with its twin; errors are those of Identity.
func (reg *Registry) Twin(ctx context.Context, ref device.Ref) (device.Document, error) {
	return ReadDevice(ctx, reg, ref.Device, getDocument{ref})
}

// PutIdentity creates or updates a device or module by the rules of
// device.Change; device.ErrScope refuses a scope that no edge device has.
func (reg *Registry) PutIdentity(ctx context.Context, c device.Change) (device.Entry, error) {
	if err := reg.checkScopes(ctx, &c.Wanted); err != nil {
		return device.Entry{}, err
	}
	body, err := c.AppendBinary(nil)
	if err != nil {
		return device.Entry{}, err
	}
	h := devices.ControlHeaders(c.Wanted.Ref(), c.Audit)
	if c.Wanted.IoTEdge || slices.Contains(device.EdgeModules(), c.Wanted.ModuleID) {
		h = append(h, partition.Header{Key: device.HeaderEdge, Value: []byte("true")})
	}
	r, err := reg.Call(ctx, device.KindIdentity, c.Wanted.DeviceID, body, h)
	if err != nil {
		return device.Entry{}, err
	}
	reg.noteIdentity(ctx, c.Wanted.Ref())
	return r.Document.Entry, nil
}

// DeleteIdentity deletes a module, or a device with its modules, and the twins;
// ifMatch is "", "*" or an etag.
func (reg *Registry) DeleteIdentity(ctx context.Context, ref device.Ref, ifMatch string, a device.Audit) error {
	_, err := reg.Call(ctx, device.KindDelete, ref.Device, nil, devices.IfMatch(devices.ControlHeaders(ref, a), ifMatch))
	if err == nil {
		reg.noteIdentity(ctx, ref)
	}
	return err
}

// OnIdentityChange sets the function that this node's PutIdentity and DeleteIdentity call before they succeed.
func (reg *Registry) OnIdentityChange(f func(context.Context, device.Ref)) {
	reg.identityChanged.Store(&f)
}

func (reg *Registry) noteIdentity(ctx context.Context, ref device.Ref) {
	if f := reg.identityChanged.Load(); f != nil {
		(*f)(ctx, ref)
	}
}

// PatchTwin changes tags and desired properties.
func (reg *Registry) PatchTwin(ctx context.Context, c device.TwinChange) (device.Document, error) {
	r, err := reg.Call(ctx, device.KindTwin, c.DeviceID, c.Body, devices.TwinHeaders(&c))
	if err != nil {
		return device.Document{}, err
	}
	return *r.Document, nil
}

// Statistics counts the devices of all partitions.
func (reg *Registry) Statistics(ctx context.Context) (device.Statistics, error) {
	var sum device.Statistics
	all, errs := fanout.Gather(reg.Partitions(), func(p int32) (device.Statistics, error) { return Read(ctx, reg, p, getStatistics{}) })
	for _, s := range all {
		sum.Total += s.Total
		sum.Enabled += s.Enabled
		sum.Disabled += s.Disabled
		sum.Connected += s.Connected
	}
	return sum, errors.Join(errs...)
}
