package devices

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// How the core keeps issued certificates.
//
// A device's certificates are part of its identity, and device.CertificateChange has the rules for them.
// Beside the identities, the core maintains named values for what must be found without reading every
// device, and for what must outlive a device. Each change of an identity passes through trackCertificates,
// which updates these values in the same step. Every name contains the device's ID, so the values follow
// the device when the number of partitions changes (docs/internals/formats/device-certificates.md).
const (
	nameExpiry         = "I" // + timedName: expiryEntry of the certificate in use
	nameRenewal        = "N" // + timedName: expiryEntry of the pending certificate of a device that has two
	nameBlocked        = "K" // + device ID: when the device was revoked
	nameRevocations    = "H" // + device ID: device.Revocations
	nameRevocationsEnd = "J" // + timedName: certificatesVersion; when the device's revocations can be forgotten
)

const certificatesVersion = 1

// certificateCache holds what the core derives from those values. It is loaded on first use, and what
// it holds is not observable.
type certificateCache struct {
	tally     *certificateTally // nil until counts are requested
	nextPrune time.Time         // no revocations can be forgotten before this time; zero if that is not known
}

// CertificateHeaders are the headers of a record of the kind device.KindCertificate.
func CertificateHeaders(c *device.CertificateChange) []partition.Header {
	return append(AuditHeaders(c.Audit), text(device.HeaderAction, string(c.Action)))
}

// certificate applies a record of the kind device.KindCertificate. It causes no event: the twin keeps
// its version, and the device stays the same device.
func (d *Core) certificate(r *partition.Record) error {
	ref := device.Ref{Device: string(r.Key)}
	c, err := device.DecodeCertificateChange(ref.Device, r.Value)
	if err == nil {
		err = c.Validate()
	}
	if err != nil {
		return d.reject(r, err)
	}
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return err
	}
	blocked, err := d.refuseBlocked(ref.Device)
	if err != nil {
		return err
	}
	var next device.Identity
	var refused error
	switch {
	case doc == nil && blocked != nil && c.Action == device.CertificateLift:
	case doc == nil:
		refused = ref.NotFound()
	case blocked != nil && c.Action == device.CertificateIssue && c.Via != device.ViaAdmin:
		refused = blocked
	default:
		next, refused = c.Apply(&doc.Identity, d.at(r))
	}
	if refused != nil {
		d.reply(r, partition.Reply{Err: refused})
		return nil
	}
	// An admin who issues a certificate to a device that was created again has decided to trust it.
	if blocked != nil && (c.Action == device.CertificateLift || c.Action == device.CertificateIssue) {
		d.setBlocked(ref.Device, time.Time{})
	}
	if doc == nil {
		d.reply(r, partition.Reply{})
		return nil
	}
	n := *doc
	if next.ETag != doc.Identity.ETag {
		n.Identity = next
		if err := d.trackCertificates(r, &doc.Identity, &next); err != nil {
			return err
		}
		if err := d.keepConfigured(r, &n); err != nil {
			return err
		}
		var modules []string // they have credentials of their own, so a renewal does not concern them
		if next.Issued.IsRevoked() != doc.Identity.Issued.IsRevoked() {
			modules = n.Modules
		}
		d.notifyIdentity(ref, modules)
	}
	d.reply(r, partition.Reply{Document: &n.Document})
	return nil
}

// trackCertificates updates the named values for a change of an identity. before or after is nil if the
// device does not exist.
func (d *Core) trackCertificates(r *partition.Record, before, after *device.Identity) error {
	if issuedOf(before) == nil && issuedOf(after) == nil {
		return nil
	}
	if mirrors, err := d.Mirrors(); mirrors || err != nil {
		return err // only the hub lists certificates
	}
	id := string(r.Key)
	if s := issuedOf(after); s.IsRevoked() && !issuedOf(before).IsRevoked() {
		if err := d.block(id, s.Revoked); err != nil {
			return err
		}
	}
	d.reindexExpiry(id, before, after)
	return d.followRevocations(id, before, after, r.Arrival.Time().UTC())
}

func issuedOf(id *device.Identity) *device.Issued {
	if id == nil {
		return nil
	}
	return id.Issued
}

// refuseBlocked returns the error that refuses a registration or a certificate for a revoked device ID,
// or nil. Deleting the device does not end the block, because it could then simply register again.
func (d *Core) refuseBlocked(id string) (refused, err error) {
	stored, err := d.values.get(nameBlocked + id)
	if stored != nil {
		refused = device.RevokedError(id)
	}
	return refused, err
}

// Blocked reports whether a device ID is revoked. The device may have been deleted since.
func (d *Core) Blocked(id string) (bool, error) {
	refused, err := d.refuseBlocked(id)
	return refused != nil, err
}

func (d *Core) block(id string, at time.Time) error {
	blocked, err := d.refuseBlocked(id)
	if err == nil && blocked == nil {
		d.setBlocked(id, at)
	}
	return err
}

// setBlocked blocks an ID that is not blocked, or with the zero time lifts the block of an ID that is.
func (d *Core) setBlocked(id string, at time.Time) {
	var stored []byte
	change := int64(-1)
	if !at.IsZero() {
		stored, change = binary.AppendVarint([]byte{certificatesVersion}, at.UnixMilli()), +1
	}
	d.values.put(nameBlocked+id, stored)
	if t := d.issued.tally; t != nil {
		t.blocked += change
	}
}

func decodeBlocked(name string, stored []byte) (time.Time, error) {
	if len(stored) > 1 && stored[0] == certificatesVersion {
		if ms, n := binary.Varint(stored[1:]); 1+n == len(stored) {
			return time.UnixMilli(ms).UTC(), nil
		}
	}
	return time.Time{}, corruptCertificateValue(name)
}

func corruptCertificateValue(name string) error {
	return fmt.Errorf("%w: cannot decode the stored entry %q about a device's certificates", partition.ErrCorrupt, name)
}
