package api

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

const (
	// resolveWithin keeps a partition that is down from holding up the list of refusals.
	resolveWithin = 2 * time.Second
	// disconnectWithin is how long the hub may take to record that it has disconnected a device.
	disconnectWithin = 5 * time.Second
)

// markResolved marks the refusals of devices that exist, and of those that the hub has admitted since. It asks
// the registry, because the device may have come back through another node or protocol.
func (a *Admin) markResolved(ctx context.Context, list []RefusedSignIn) {
	if a.o.Hub == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, resolveWithin)
	defer cancel()
	entries := map[device.Ref]device.Entry{}
	for i := range list {
		if list[i].Denied != "" {
			continue // the client was connected all along, so its activity proves nothing
		}
		// A registered device usually has its registration ID as its device ID.
		ref := device.ParseRef(strings.TrimPrefix(list[i].Device, "registrations/"))
		if _, ok := entries[ref]; !ok && device.ValidID(ref.Device) == nil && ctx.Err() == nil {
			entries[ref], _ = a.o.Hub.Identity(ctx, ref) // the refusal stands if the device cannot be read
		}

		list[i].Registered = entries[ref].Identity.DeviceID != ""
		if list[i].Certificate {
			list[i].Resolved = issuedAfter(entries[ref].Identity.Issued, list[i].Time)
		} else {
			list[i].Resolved = list[i].isResolvedBy(entries[ref].Presence)
		}
	}
}

func (r *RefusedSignIn) isResolvedBy(p device.Presence) bool {
	since := r.Time
	if r.Disconnected { // the end of that very connection counts as activity
		since = since.Add(disconnectWithin)
	}
	return p.Connected && p.Updated.After(r.Time) || p.LastActivity.After(since)
}

// issuedAfter reports whether a device has got a certificate after t. The hub stores only the expiry.
func issuedAfter(s *device.Issued, t time.Time) bool {
	if s == nil {
		return false
	}
	newest := cmp.Or(s.Pending, s.Current)
	return newest.NotAfter.Add(-s.Validity).After(t)
}
