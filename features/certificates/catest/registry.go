package catest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// Registry keeps devices in memory, and changes their certificates by the rules of the devices core.
type Registry struct {
	Devices map[string]*device.Identity
	Changes []device.CertificateChange // that were applied
	// BeforeChange, if set, runs once before the next change.
	BeforeChange func()
	// Err makes the calls that read all devices fail, and Scans counts those calls.
	Err   error
	Scans int

	now     func() time.Time
	offset  int64
	revoked map[string][]device.Revocation
}

// Create creates a device with keys, or creates it again.
func (r *Registry) Create(id string) *device.Identity {
	r.offset++
	r.Devices[id] = &device.Identity{
		DeviceID: id, GenerationID: fmt.Sprint(r.offset), ETag: "new", Status: device.Enabled, Auth: device.Auth{Type: device.AuthSAS},
	}
	return r.Devices[id]
}

// Identity returns a device.
func (r *Registry) Identity(_ context.Context, ref device.Ref) (device.Entry, error) {
	id := r.Devices[ref.Device]
	if id == nil {
		return device.Entry{}, device.ErrNotFound
	}
	return device.Entry{Identity: *id}, nil
}

// ChangeCertificate applies a change.
func (r *Registry) ChangeCertificate(_ context.Context, c device.CertificateChange) (device.Entry, error) {
	if before := r.BeforeChange; before != nil {
		r.BeforeChange = nil
		before()
	}
	if err := c.Validate(); err != nil {
		return device.Entry{}, err
	}
	id := r.Devices[c.DeviceID]
	if id == nil {
		return device.Entry{}, device.ErrNotFound
	}
	r.offset++
	next, err := c.Apply(id, device.Position{Offset: r.offset, Time: r.now()})
	if err != nil {
		return device.Entry{}, err
	}
	if r.revoked == nil {
		r.revoked = map[string][]device.Revocation{}
	}
	if c.Action == device.CertificateRevoke {
		for _, ended := range id.Issued.Certificates() {
			r.revoked[c.DeviceID] = append(r.revoked[c.DeviceID], device.Revocation{Certificate: ended, At: r.now(), Reason: device.ReasonRevoked})
		}
	}
	*id, r.Changes = next, append(r.Changes, c)
	return device.Entry{Identity: next}, nil
}

// Revoke revokes the certificates of a device.
func (r *Registry) Revoke(id string) {
	Must(r.ChangeCertificate(context.Background(), device.CertificateChange{DeviceID: id, Action: device.CertificateRevoke}))
}

// Certificates returns a page of devices in the order of expiry.
func (r *Registry) Certificates(_ context.Context, q device.CertificateQuery) (page []device.CertificateHolder, _ error) {
	r.Scans++
	for _, id := range r.Devices {
		end := id.Issued.InUse().NotAfter
		cursor := end.Format(time.RFC3339) + id.DeviceID
		if id.Issued != nil && id.Issued.IsRevoked() == q.Revoked && cursor > q.After && (q.Before.IsZero() || end.Before(q.Before)) {
			page = append(page, device.CertificateHolder{Cursor: cursor, DeviceID: id.DeviceID, Status: id.Status, Issued: *id.Issued})
		}
	}
	slices.SortFunc(page, func(a, b device.CertificateHolder) int { return strings.Compare(a.Cursor, b.Cursor) })
	return page[:min(len(page), q.Limit)], r.Err
}

// CertificateCounts counts the devices by CA.
func (r *Registry) CertificateCounts(_ context.Context, before ...time.Time) (device.CertificateCounts, error) {
	r.Scans++
	sum := device.CertificateCounts{CAs: map[string]device.CACounts{}}
	for _, id := range r.Devices {
		c := id.Issued.InUse()
		if id.Issued.IsRevoked() {
			sum.Revoked++
		} else if !c.IsZero() {
			one := device.CACounts{Devices: 1, Before: make([]int64, len(before)), Last: c.NotAfter}
			for i, t := range before {
				if id.Status == device.Enabled && c.NotAfter.Before(t) {
					one.Before[i] = 1
				}
			}
			sum.Add(c.CA, one)
		}
	}
	return sum, r.Err
}

// Revocations returns a page of the revoked certificates.
func (r *Registry) Revocations(_ context.Context, after string, limit int) (page []device.Revocations, _ error) {
	r.Scans++
	for _, id := range slices.Sorted(maps.Keys(r.revoked)) {
		if id > after && len(page) < limit {
			page = append(page, device.Revocations{DeviceID: id, Entries: r.revoked[id]})
		}
	}
	return page, r.Err
}
