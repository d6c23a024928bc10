package children

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/password"
	"github.com/gemello/gemello/edge/uplink"
)

// stamp is the state of a copy before the hub was asked. An answer of the hub may arrive after a
// newer one that came another way, so it replaces only the parts that have not changed since.
type stamp struct {
	etag string // of the identity
	twin int64  // version of the twin
}

// absent is the stamp of an identity that has no copy. No twin has the version 1.
var absent = stamp{twin: 1}

func stampOf(doc *device.Document) stamp { return stamp{doc.Identity.ETag, doc.Twin.Version} }

// store makes the copy of an identity and of its twin what the hub has said. It reports whether
// the identity has changed.
func (h *Hub) store(ctx context.Context, e *uplink.Identity, before stamp) (bool, error) {
	changed, unreported, err := h.storeCopy(ctx, *e, before)
	if err == nil && unreported {
		err = h.reportUse(ctx, e)
	}
	return changed, err
}

// storeCopy is the part of store that needs no hub. It also reports whether the hub has yet to learn
// that the child uses its pending certificate.
func (h *Hub) storeCopy(ctx context.Context, e uplink.Identity, before stamp) (changed, unreported bool, err error) {
	ref := e.Identity.Ref()
	own := ref.Device == h.o.DeviceID
	if own {
		h.keying.Lock()
		defer h.keying.Unlock()
	}
	done, err := h.writing.Take(ctx, ref.Device)
	if err != nil {
		return false, false, err
	}
	defer done()
	var current *device.Document
	stored, err := h.o.Node.Mirrored(ctx, ref)
	if err == nil {
		current = &stored.Document
	} else if !isNotFound(err) {
		return false, false, err
	}
	if current != nil && current.Identity.ETag != before.etag {
		return false, false, nil
	}
	// The device has been removed since the hub was asked. This does not tell for a module, whose copy
	// also goes when the same answer replaces its device.
	if current == nil && before != absent && ref.Module == "" {
		return false, false, nil
	}
	if unreported = current != nil && hasUnreportedUse(&e.Identity, &current.Identity); unreported {
		usePending(&e.Identity)
	}
	m := device.Mirror{IfVersion: before.twin}
	if m.Identity, err = h.identityOf(&e, current); err != nil {
		return false, false, err
	}
	if m.Twin, err = h.twinOf(ref, e.Twin, current); err != nil {
		return false, false, err
	}
	result, err := h.write(ctx, ref, &m, current, stored.Unsent)
	if err != nil {
		return false, false, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if result.IdentityChanged {
		h.budget.refill(ref)
	}
	if result.IdentityChanged && own {
		close(h.stored)
		h.stored = make(chan struct{})
	}
	if r := h.relays[ref]; r != nil && result.TwinChanged {
		r.request(func(*round) {})
	}
	return result.IdentityChanged, unreported, nil
}

// write appends a mirror record unless it would change nothing, which spares the gateway's disk.
func (h *Hub) write(ctx context.Context, ref device.Ref, m *device.Mirror, current *device.Document, unsent device.Unsent) (device.MirrorResult, error) {
	result, err := m.Apply(current, unsent, device.Position{})
	if err == nil && (result.IdentityChanged || result.TwinChanged) {
		if !result.IdentityChanged {
			m.Identity = nil
		}
		result.Document, err = h.o.Node.PutMirror(ctx, ref, m)
		h.metrics.writes.Inc()
	}
	if err != nil {
		return result, fmt.Errorf("cannot store the gateway's copy of the device or module %s: %w", ref, err)
	}
	return result, nil
}

// remove deletes the copy of an identity that has left the scope, which ends its connection.
func (h *Hub) remove(ctx context.Context, ref device.Ref) error {
	done, err := h.writing.Take(ctx, ref.Device)
	if err != nil {
		return err
	}
	defer done()
	if err := h.o.Node.DeleteMirror(ctx, ref); isNotFound(err) {
		return nil // a module has gone with its device
	} else if err != nil {
		return fmt.Errorf("cannot delete the gateway's copy of the device or module %s: %w", ref, err)
	}
	h.metrics.writes.Inc()
	h.clients.forget(ref)
	h.o.Logger.Info("removed an identity that is not in the gateway's scope anymore", "client", ref.String())
	return nil
}

// identityOf returns the hub's identity as the gateway stores it, with sealed keys.
func (h *Hub) identityOf(e *uplink.Identity, current *device.Document) (*device.Identity, error) {
	id, keys := e.Identity, e.Keys
	if id.ModuleID != "" {
		id.Status = device.Enabled // the node looks at the status of the module's device
	}
	var old credential.Keys
	if current != nil {
		old, _ = h.o.Sealer.OpenDevice(&current.Identity) // keys that cannot be opened are replaced
	}
	switch {
	case id.DeviceID != h.o.DeviceID && id.IoTEdge:
		id.Auth = device.Auth{Type: device.AuthNone} // not even a certificate, because the hub would refuse its messages
	case id.DeviceID != h.o.DeviceID:
	case id.ModuleID == "":
		id.Auth, keys = device.Auth{Type: device.AuthSAS}, credential.Keys{Primary: h.o.Key}
	default:
		// The primary key is made here. A key that someone has given the module on the hub works too,
		// so that a developer can run the module from its connection string.
		id.Auth, keys = device.Auth{Type: device.AuthSAS}, credential.Keys{Primary: old.Primary, Secondary: keys.Primary}
		if keys.Primary.IsZero() {
			var err error
			if keys.Primary, err = credential.NewKey(rand.Reader); err != nil {
				return nil, err
			}
		}
	}
	switch {
	case id.Auth.Type != device.AuthSAS:
	case keys.Primary.IsZero() && keys.Secondary.IsZero():
		id.Auth.Type = device.AuthNone
	case keys.Primary.Reveal() == old.Primary.Reveal() && keys.Secondary.Reveal() == old.Secondary.Reveal():
		id.Auth = current.Identity.Auth // sealing again would give other bytes, which look like a change
	default:
		if err := h.o.Sealer.SealDevice(&id, keys); err != nil {
			return nil, err
		}
	}
	return &id, nil
}

// twinOf returns the hub's twin as the gateway stores it, with sealed registry passwords.
func (h *Hub) twinOf(ref device.Ref, text []byte, current *device.Document) (*device.TwinCopy, error) {
	twin, err := parseTwin(text)
	if err != nil || ref.Module != password.Module {
		return twin, err
	}
	if current != nil {
		// As with keys, passwords that have not changed keep their sealed text.
		stored := current.Twin.Desired.AppendDocument(nil)
		if device.SameMembers(password.Open(h.o.Sealer, stored), twin.Desired) {
			twin.Desired = stored
		}
	}
	if twin.Desired, err = password.SealCopy(h.o.Sealer, twin.Desired); err != nil {
		return nil, fmt.Errorf("cannot encrypt the container registry passwords in the twin of %s: %w", ref, err)
	}
	return twin, nil
}
