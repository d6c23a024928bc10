package registry

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
)

// maxExpiryTimes is how many times one call of CertificateCounts may ask about.
const maxExpiryTimes = 8

// ChangeCertificate issues, uses or revokes a device's certificates, or lifts a revocation, and returns
// the device afterwards. Lifting the block of a deleted device returns the zero entry. The errors are
// those of [device.CertificateChange.Apply], and device.ErrNotFound.
func (reg *Registry) ChangeCertificate(ctx context.Context, c device.CertificateChange) (device.Entry, error) {
	if err := c.Validate(); err != nil {
		return device.Entry{}, err
	}
	body, err := c.Encode()
	if err != nil {
		return device.Entry{}, err
	}
	r, err := reg.Call(ctx, device.KindCertificate, c.DeviceID, body, devices.CertificateHeaders(&c))
	if err != nil || r.Document == nil {
		return device.Entry{}, err
	}
	return r.Document.Entry, nil
}

// Certificates returns a page of the devices that a query selects. A page with fewer than q.Limit items
// is the last.
func (reg *Registry) Certificates(ctx context.Context, q device.CertificateQuery) ([]device.CertificateHolder, error) {
	if err := checkCertificatePage(q.Limit); err != nil {
		return nil, err
	}
	cursor := func(h *device.CertificateHolder) string { return h.Cursor }
	return Merge(ctx, reg.Partitions(), q.After, q.Limit, cursor, func(ctx context.Context, p int32, after string, limit int) ([]device.CertificateHolder, bool, error) {
		part := q
		part.After, part.Limit = after, limit
		page, err := Read(ctx, reg, p, getCertificates{part})
		return page, len(page) == limit, err
	})
}

// CertificateCounts counts the hub's certificates by CA, and those that expire before each of the
// given times. It does not read the devices, so it is cheap for a large fleet.
func (reg *Registry) CertificateCounts(ctx context.Context, before ...time.Time) (device.CertificateCounts, error) {
	if len(before) > maxExpiryTimes {
		return device.CertificateCounts{}, fmt.Errorf("%w: certificates can be counted for at most %d expiry times at once", device.ErrArgument, maxExpiryTimes)
	}
	parts, err := AskAll(ctx, reg, getCertificateCounts{before})
	if err != nil {
		return device.CertificateCounts{}, err
	}
	sum := device.CertificateCounts{CAs: map[string]device.CACounts{}}
	for _, part := range parts {
		sum.Revoked += part.Revoked
		for ca, counts := range part.CAs {
			sum.Add(ca, counts)
		}
	}
	return sum, nil
}

// Revocations returns the entries of the revocation list for up to limit device IDs above after, in
// order. A page with fewer items is the last. Entries remain for a while after their certificates expire.
func (reg *Registry) Revocations(ctx context.Context, after string, limit int) ([]device.Revocations, error) {
	if err := checkCertificatePage(limit); err != nil {
		return nil, err
	}
	key := func(item *devices.StoredItem) string { return item.Key }
	items, err := Merge(ctx, reg.Partitions(), after, limit, key, func(ctx context.Context, p int32, after string, limit int) ([]devices.StoredItem, bool, error) {
		page, err := Read(ctx, reg, p, getRevocations{after, limit})
		return page.Items, page.More, err
	})
	if err != nil {
		return nil, err
	}
	list := make([]device.Revocations, len(items))
	for i, item := range items {
		if list[i], err = device.DecodeRevocations(item.Key, item.Stored); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// Blocked reports whether an admin has revoked a device ID. The device may have been deleted since.
func (reg *Registry) Blocked(ctx context.Context, deviceID string) (bool, error) {
	return ReadDevice(ctx, reg, deviceID, getBlocked{deviceID})
}

func checkCertificatePage(limit int) error {
	if limit < 1 || limit > device.MaxCertificatePage {
		return fmt.Errorf("%w: a page of certificates must have from 1 to %d items, not %d", device.ErrArgument, device.MaxCertificatePage, limit)
	}
	return nil
}

type getBlocked struct{ ID string }

func (q getBlocked) Serve(c *devices.Core) (bool, error) { return c.Blocked(q.ID) }

type getCertificates struct{ Query device.CertificateQuery }

func (q getCertificates) Serve(c *devices.Core) ([]device.CertificateHolder, error) {
	return c.Certificates(q.Query)
}

type getCertificateCounts struct{ Before []time.Time }

func (q getCertificateCounts) Serve(c *devices.Core) (device.CertificateCounts, error) {
	return c.CertificateCounts(q.Before)
}

type getRevocations struct {
	After string
	Limit int
}

func (q getRevocations) Serve(c *devices.Core) (devices.StoredPage, error) {
	return c.Revocations(q.After, q.Limit)
}
