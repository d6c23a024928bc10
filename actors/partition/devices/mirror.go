package devices

import (
	"fmt"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
)

// Names of the values that only the core of a gateway has.
const (
	nameMirror = "M" // mirrorMark, since the record that began the mirror
	nameUnsent = "U" // + the device or module: device.Unsent
)

const mirrorMark = "\x01"

// mirrorState caches whether the core mirrors a hub, which every control record has to know.
type mirrorState struct{ loaded, on bool }

// Mirrors reports whether the core belongs to a gateway, and so holds copies of a hub's devices.
func (d *Core) Mirrors() (bool, error) {
	if !d.mirror.loaded {
		v, err := d.values.get(nameMirror)
		if err != nil {
			return false, err
		}
		d.mirror = mirrorState{loaded: true, on: v != nil}
	}
	return d.mirror.on, nil
}

// refuseOnGateway refuses a record that would make a gateway's copies differ from the hub, and
// reports whether it did. The check is here because every way to change a device ends here: the
// admin API, imports, jobs and action sinks.
func (d *Core) refuseOnGateway(kind string, r *partition.Record) (bool, error) {
	switch kind {
	case device.KindIdentity, device.KindDelete, device.KindTwin, device.KindCommand, device.KindJob, device.KindCertificate,
		campaign.KindCampaign, enrollment.KindEnrollment, enrollment.KindRegistration:
	default:
		return false, nil
	}
	on, err := d.Mirrors()
	if on {
		d.reply(r, partition.Reply{Err: fmt.Errorf("this node is an edge gateway, which only has copies of its hub's devices; send the request to the hub%.0w", device.ErrArgument)})
	}
	return on, err
}

// mirrorRecord applies a record of the kind device.KindMirror.
func (d *Core) mirrorRecord(r *partition.Record) error {
	switch action := r.Header(device.HeaderAction); string(action) {
	case device.MirrorBegin:
		return d.beginMirror(r)
	case device.MirrorPut:
		return d.putMirror(r)
	case device.MirrorSent:
		return d.reportedSent(r)
	case device.MirrorDelete:
		return d.deleteMirror(r)
	default:
		err := fmt.Errorf("%w: unknown action %q in a log record that updates the gateway's copy of a device", device.ErrArgument, clip(action))
		return d.reject(r, err)
	}
}

// beginMirror is refused by the core of a hub with devices, because a gateway deletes every device
// that its hub does not know.
func (d *Core) beginMirror(r *partition.Record) error {
	on, err := d.Mirrors()
	if err != nil {
		return err
	}
	if !on && d.counts.Total > 0 {
		d.reply(r, partition.Reply{Err: fmt.Errorf("the data directory belongs to a hub with %d devices; give the gateway an empty directory%.0w", d.counts.Total, device.ErrArgument)})
		return nil
	}
	d.values.put(nameMirror, []byte(mirrorMark))
	d.mirror.on = true
	d.reply(r, partition.Reply{})
	return nil
}

// putMirror stores an identity, a twin or both. It sends no notice of desired properties and no
// event: the hub has routed the change, and the gateway passes the hub's own patches to the device.
func (d *Core) putMirror(r *partition.Record) error {
	ref := refOf(r)
	var m device.Mirror
	err := m.UnmarshalBinary(r.Value)
	if err == nil && m.Identity != nil && m.Identity.Ref() != ref {
		err = fmt.Errorf("%w: the log record that updates the gateway's copy of a device is addressed to %q, but its body refers to %q", device.ErrArgument, ref, m.Identity.Ref())
	}
	if err != nil {
		return d.reject(r, err)
	}
	doc, unsent, err := d.Mirrored(ref)
	if err != nil {
		return err
	}
	var n Device
	var current *device.Document
	if doc != nil {
		n, current = *doc, &doc.Document
	}
	result, refused := m.Apply(current, unsent, d.at(r))
	if refused == nil && doc == nil && ref.Module != "" {
		if refused, err = d.addModule(ref); err != nil {
			return err
		}
	}
	if refused != nil {
		d.reply(r, partition.Reply{Err: refused})
		return nil
	}
	n.Document = result.Document
	if doc != nil {
		d.count(&doc.Entry, -1)
		d.countSession(doc, -1)
	}
	if result.Fresh {
		n.Persistent = nil
		if unsent != nil {
			d.values.put(nameUnsent+ref.String(), nil)
		}
	}
	d.count(&n.Entry, +1)
	d.countSession(&n, +1)
	d.put(ref.Key(), &n)
	if result.IdentityChanged {
		d.notifyIdentity(ref, n.Modules)
	}
	d.reply(r, partition.Reply{Document: &n.Document})
	return nil
}

// deleteMirror deletes a module, or a device with its modules, and their unsent changes.
func (d *Core) deleteMirror(r *partition.Record) error {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	if doc != nil {
		d.values.put(nameUnsent+ref.String(), nil)
		for _, m := range doc.Modules {
			d.values.put(nameUnsent+device.Ref{Device: ref.Device, Module: m}.String(), nil)
		}
	}
	return d.delete(r)
}

// markUnsent notes on a gateway that the reported patch in r, which was applied, has to reach the hub.
func (d *Core) markUnsent(r *partition.Record) error {
	if on, err := d.Mirrors(); !on {
		return err
	}
	name := nameUnsent + refOf(r).String()
	marks, err := d.values.get(name)
	if err == nil {
		marks, err = device.Unsent(marks).Add(r.Value)
	}
	if err == nil {
		d.values.put(name, marks)
	}
	return err
}

// reportedSent clears the marks that the hub has confirmed, and takes over the hub's version. If the
// device has reported again meanwhile, the record is refused and all marks stay: sending a value
// twice does no harm.
func (d *Core) reportedSent(r *partition.Record) error {
	return d.change(r, func(n *Device) (partition.Reply, error) {
		version, err := strconv.ParseInt(string(r.Value), 10, 64)
		if err != nil || version < 1 {
			return partition.Reply{}, fmt.Errorf("%w: %q is not a valid version number for a twin's reported properties", device.ErrArgument, clip(r.Value))
		}
		if err := n.Twin.MatchReported(r.Header(device.HeaderIfMatch)); err != nil {
			return partition.Reply{}, err
		}
		n.Twin.Reported.Version = version
		n.Twin.Version++ // a copy that was read on the hub before the patch must not replace this twin
		d.values.put(nameUnsent+refOf(r).String(), nil)
		return partition.Reply{Version: version}, nil
	})
}

// Mirrored returns a device or module, nil if there is none, and the marks of its unsent reported
// properties.
func (d *Core) Mirrored(ref device.Ref) (*Device, device.Unsent, error) {
	doc, err := d.cache.get(ref.Key())
	if err != nil || doc == nil {
		return nil, nil, err
	}
	marks, err := d.values.get(nameUnsent + ref.String())
	return doc, marks, err
}

// WithUnsent returns the devices and modules that have unsent reported properties.
func (d *Core) WithUnsent() (refs []device.Ref, err error) {
	err = d.values.scan(nameUnsent, "", func(name string, _ []byte) (bool, error) {
		refs = append(refs, device.ParseRef(name[len(nameUnsent):]))
		return true, nil
	})
	return refs, err
}
