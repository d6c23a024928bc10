package registry

import (
	"context"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// Only an edge gateway calls the methods in this file. They keep its copies of the hub's devices.

// Mirrored is a gateway's copy of a device or module.
type Mirrored struct {
	Document device.Document
	Unsent   device.Unsent // nil if the hub has all reported properties
}

// BeginMirror makes every partition refuse local changes of identities and desired properties from
// now on. It writes nothing to a partition that does so already. The error wraps device.ErrArgument
// if a partition has devices that are not copies.
func (reg *Registry) BeginMirror(ctx context.Context) error {
	for p := range reg.Partitions() {
		state, err := Ask(ctx, reg, p, getMirrorState{})
		if err != nil {
			return err
		}
		for n := 0; !state.Begun; n++ {
			key := "/mirror/" + strconv.Itoa(n)
			if state.Begun = reg.PartitionOf(key) == p; state.Begun {
				_, err = reg.mirror(ctx, device.MirrorBegin, device.Ref{Device: key}, nil, "")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// PutMirror stores what the gateway has read on the hub, and returns the result.
func (reg *Registry) PutMirror(ctx context.Context, ref device.Ref, m *device.Mirror) (device.Document, error) {
	body, err := m.AppendBinary(nil)
	if err != nil {
		return device.Document{}, err
	}
	r, err := reg.mirror(ctx, device.MirrorPut, ref, body, "")
	if err != nil {
		return device.Document{}, err
	}
	return *r.Document, nil
}

// DeleteMirror deletes the copy of a module, or of a device and its modules.
func (reg *Registry) DeleteMirror(ctx context.Context, ref device.Ref) error {
	_, err := reg.mirror(ctx, device.MirrorDelete, ref, nil, "")
	return err
}

// ConfirmReported records that the hub has the reported properties of a local version, and gives
// them the hub's version. The error wraps device.ErrPrecondition if the device has reported since.
func (reg *Registry) ConfirmReported(ctx context.Context, ref device.Ref, local, hub int64) error {
	_, err := reg.mirror(ctx, device.MirrorSent, ref, strconv.AppendInt(nil, hub, 10), strconv.FormatInt(local, 10))
	return err
}

func (reg *Registry) mirror(ctx context.Context, action string, ref device.Ref, body []byte, ifMatch string) (partition.Reply, error) {
	h := devices.IfMatch(devices.ControlHeaders(ref, device.Audit{Actor: "hub"}), ifMatch)
	return reg.Call(ctx, device.KindMirror, ref.Device, body, append(h, partition.Header{Key: device.HeaderAction, Value: []byte(action)}))
}

// Mirrored returns the copy of a device or module; errors are those of Identity.
func (reg *Registry) Mirrored(ctx context.Context, ref device.Ref) (Mirrored, error) {
	return ReadDevice(ctx, reg, ref.Device, getMirrored{ref})
}

// WithUnsent returns the devices and modules whose reported properties have yet to reach the hub.
func (reg *Registry) WithUnsent(ctx context.Context) ([]device.Ref, error) {
	var refs []device.Ref
	for p := range reg.Partitions() {
		state, err := Ask(ctx, reg, p, getMirrorState{})
		if err != nil {
			return nil, err
		}
		refs = append(refs, state.Unsent...)
	}
	return refs, nil
}

type getMirrored struct{ Ref device.Ref }

func (q getMirrored) Serve(c *devices.Core) (Mirrored, error) {
	d, unsent, err := c.Mirrored(q.Ref)
	if err != nil {
		return Mirrored{}, err
	}
	if d == nil {
		return Mirrored{}, q.Ref.NotFound()
	}
	return Mirrored{d.Document, unsent}, nil
}

type getMirrorState struct{}

type mirrorState struct {
	Begun  bool
	Unsent []device.Ref
}

func (getMirrorState) Serve(c *devices.Core) (s mirrorState, err error) {
	if s.Begun, err = c.Mirrors(); err == nil {
		s.Unsent, err = c.WithUnsent()
	}
	return s, err
}
