package provisioningapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/enrollment/document"
)

// adminOnlyChange names the part of a PUT that an operator must not make, or returns empty text.
//
// An enrollment gives its credentials to a device that exists already. So whoever chooses an
// enrollment's key or certificate can take over a device, and so can the holder of one device's key who
// changes the enrollment's device ID. The allocation decides which other system gets a device's
// keys and twin. An operator may leave these members as they are, or at their defaults in a new enrollment.
//
// It also returns the precondition for the change, which fails if the enrollment changes in the meantime.
func (k collection) adminOnlyChange(ctx context.Context, d *document.Enrollment, ifMatch string) (part, match string, err error) {
	given, err := k.objects.ToEnrollment(d, k.group)
	if err != nil {
		return "", "", err
	}
	stored := enrollment.Enrollment{ID: given.ID, Attestation: enrollment.SymmetricKey, Allocation: enrollment.Hashed}
	if ifMatch != "" {
		if stored, err = k.find(ctx, given.ID); err != nil {
			return "", "", err
		}
		if ifMatch != "*" && ifMatch != stored.ETag {
			return "", "", fmt.Errorf("%w: the enrollment %q has changed; read it again", device.ErrPrecondition, given.ID)
		}
	}
	// A key is refused even if it is the stored key, so that an operator cannot test a guess.
	givesKey, givesWebhook := len(given.Primary)+len(given.Secondary) > 0, len(given.Webhook) > 0
	given.Inherit(&stored)
	switch {
	case givesKey, !sameAttestation(&given, &stored):
		part = "keys, certificates or attestation type"
	case cmp.Or(given.DeviceID, stored.ID) != cmp.Or(stored.DeviceID, stored.ID):
		part = "deviceId"
	case d.AdoptExisting != nil && given.AdoptExisting != stored.AdoptExisting:
		part = "adoptExisting"
	case givesWebhook, given.WebhookAPIVersion != stored.WebhookAPIVersion, given.Allocation != stored.Allocation,
		given.HubName != stored.HubName, !slices.Equal(given.Hubs, stored.Hubs):
		part = "allocation policy, hubs or webhook"
	}
	return part, stored.ETag, nil
}

// KeySource names an enrollment or a group that would give its keys to a device that was created by
// hand, once the device registers. It returns empty text if there is none. KeySource reads all
// enrollments, because they are not indexed by device ID.
func KeySource(ctx context.Context, catalog Catalog, deviceID string) (string, error) {
	if catalog.IDScope() == "" {
		return "", nil // provisioning is not available yet
	}
	groups, err := catalog.Groups(ctx)
	if err != nil {
		return "", err
	}
	for i := range groups {
		if g := &groups[i]; g.AdoptExisting && g.Attestation != enrollment.X509 {
			return "the enrollment group " + g.ID, nil
		}
	}
	const pageSize = 1000
	for after := ""; ; {
		found, err := catalog.Enrollments(ctx, after, pageSize)
		if err != nil || len(found) == 0 {
			return "", err
		}
		for i := range found {
			if e := &found[i]; strings.EqualFold(cmp.Or(e.DeviceID, e.ID), deviceID) && e.Attestation != enrollment.X509 {
				return "the enrollment " + e.ID, nil
			}
		}
		after = enrollment.Key(found[len(found)-1].ID)
	}
}

// parentWarnings warns if an enrollment's key can reach a gateway, because the enrollment's device exists
// and has a parent. An operator may have created that child before the enrollment.
func (h handlers) parentWarnings(ctx context.Context, e *enrollment.Enrollment) (warnings []string) {
	if h.identity == nil || e.Group || e.Attestation == enrollment.X509 {
		return nil
	}
	id := cmp.Or(e.DeviceID, e.ID)
	d, err := h.identity(ctx, device.Ref{Device: id})
	if err != nil && !errors.Is(err, device.ErrNotFound) {
		return []string{fmt.Sprintf("cannot check whether the device %s has a parent, which could receive its key; run gemello device show", id)}
	}
	for _, scope := range slices.Compact(slices.Clone(d.Identity.Scopes())) {
		if gateway, ok := device.ScopeOwner(scope); ok && gateway != id {
			warnings = append(warnings, fmt.Sprintf("the device %s already exists as a child of the gateway %s, which can receive the device's key if the device registers "+
				"without a certificate request; if you did not expect that parent, delete the device", id, gateway))
		}
	}
	return warnings
}

// sameAttestation compares the credentials of two enrollments, except for symmetric keys.
func sameAttestation(a, b *enrollment.Enrollment) bool {
	return a.Attestation == b.Attestation &&
		sameThumbprints(a.PrimaryCertificate, b.PrimaryCertificate) && sameThumbprints(a.SecondaryCertificate, b.SecondaryCertificate) &&
		bytes.Equal(a.EndorsementKey, b.EndorsementKey) && bytes.Equal(a.StorageRootKey, b.StorageRootKey)
}

// sameThumbprints compares both thumbprints, because either of them may admit a device.
func sameThumbprints(a, b *enrollment.Certificate) bool {
	return a == b || a != nil && b != nil && a.SHA1 == b.SHA1 && a.SHA256 == b.SHA256
}

// hideWebhook leaves only the host of a webhook's URL, because some services put their key in the path.
func hideWebhook(d *document.Enrollment) {
	if d.CustomAllocation == nil {
		return
	}
	shown := document.Mask
	if u, err := url.Parse(d.CustomAllocation.WebhookURL); err == nil && u.Host != "" {
		shown = u.Scheme + "://" + u.Host + "/" + document.Mask
	}
	d.CustomAllocation.WebhookURL = shown
}
