package api

import (
	"context"
	"encoding/json"

	"github.com/gemello/gemello/device"
)

// A request must not end a device's issued certificates by accident, because nothing brings them back.
// Two kinds of request therefore leave the stored credentials alone:
//
//   - One without the member authentication, if the device has issued certificates. A device with
//     keys survives such a request too.
//   - A copy of a device that had issued certificates, such as a line of an export. The device may
//     have renewed any number of times since. The copy's thumbprints are of no use in any case,
//     because the hub accepts an issued certificate only from the identity that received it.

// copiesIssued reports whether the authentication only repeats the member certificate.
func (in *deviceInput) copiesIssued() bool {
	var c struct {
		State, Thumbprint string
		Pending           struct{ Thumbprint string }
	}
	a := in.Authentication
	if a == nil || len(in.Certificate) == 0 || json.Unmarshal(in.Certificate, &c) != nil || c.State == "" {
		return false
	}
	kind := device.AuthSelfSigned
	if c.Thumbprint == "" {
		kind = device.AuthNone
	}
	return a.Type == kind.String() && text(a.X509Thumbprint.Primary) == c.Thumbprint && text(a.X509Thumbprint.Secondary) == c.Pending.Thumbprint
}

// keepingIssued returns the input with the authentication that applies to the stored identity, which is
// nil for a new device.
func (in *deviceInput) keepingIssued(stored *device.Identity) *deviceInput {
	out, copied := *in, in.copiesIssued()
	switch {
	case stored != nil && (copied || in.Authentication == nil && stored.Issued != nil):
		d, _ := deviceOf(nil, device.Entry{Identity: *stored}) // which fails only when it opens keys
		out.Authentication = &d.Authentication
	case copied:
		out.Authentication = &authenticationJSON{Type: device.AuthNone.String()}
	}
	return &out
}

// keepIssued is keepingIssued for a caller that has not read the identity. creates says that the
// request fails if the identity exists.
func (in *deviceInput) keepIssued(ctx context.Context, hub Hub, ref device.Ref, creates bool) (*deviceInput, error) {
	if creates || ref.Module != "" || ref.Valid() != nil || in.Authentication != nil && !in.copiesIssued() {
		return in.keepingIssued(nil), nil
	}
	e, err := hub.Identity(ctx, ref)
	switch {
	case isNotFound(err):
		return in.keepingIssued(nil), nil
	case err != nil:
		return nil, err
	}
	return in.keepingIssued(&e.Identity), nil
}
