package device

import (
	"slices"
	"time"
)

// maxRevocations is how many entries the revocation list has for one device ID. The limit keeps a device
// that renews in a loop from inflating the list.
const maxRevocations = 32

// Follow updates the entries for a change of the device's identity from before to after, either of
// which is nil if the device does not exist.
//
// An ordinary renewal adds no entry, or the list would be as long as the fleet: the hub refuses the old
// certificate, which soon expires. That certificate is listed only if the device is revoked, disabled or
// deleted before then, or if the identity has no room left to remember it.
func (r *Revocations) Follow(before, after *Identity, now time.Time) {
	var was, is *Issued
	if before != nil {
		was = before.Issued
	}
	reason := ReasonDeleted
	if after != nil {
		is, reason = after.Issued, ReasonSuperseded
	}
	if is.IsRevoked() {
		reason = ReasonRevoked
	}
	r.Entries = slices.DeleteFunc(r.Entries, func(e Revocation) bool {
		return e.Reason == ReasonDisabled || now.After(e.NotAfter.Add(RenewalGrace))
	})
	for _, c := range was.usable(now) {
		if reason == ReasonRevoked || !is.knows(c.Thumbprint) {
			r.add(Revocation{c, now, reason})
		}
	}
	if after != nil && after.Status == Disabled {
		for _, c := range is.usable(now) {
			r.add(Revocation{c, after.StatusUpdated, ReasonDisabled})
		}
	}
	for i := range r.Entries {
		if r.Entries[i].At.IsZero() { // the device was created disabled
			r.Entries[i].At = now
		}
	}
}

// usable returns the certificates that another system might accept, or that the hub might renew.
func (s *Issued) usable(now time.Time) []Certificate {
	return slices.DeleteFunc(s.all(), func(c Certificate) bool {
		if _, renewable := s.Find(c.Thumbprint); renewable {
			return now.After(c.NotAfter.Add(RenewalGrace))
		}
		return now.After(c.NotAfter)
	})
}

// add lists a certificate unless it is listed already. A full list first drops its oldest superseded
// certificate, or else its oldest entry.
func (r *Revocations) add(e Revocation) {
	if slices.ContainsFunc(r.Entries, func(old Revocation) bool { return old.Thumbprint == e.Thumbprint }) {
		return
	}
	if len(r.Entries) == maxRevocations {
		at := max(0, slices.IndexFunc(r.Entries, func(old Revocation) bool { return old.Reason == ReasonSuperseded }))
		r.Entries = slices.Delete(r.Entries, at, at+1)
	}
	r.Entries = append(r.Entries, e)
}

// End returns when the last entry can be forgotten, or the zero time if there are no entries.
func (r *Revocations) End() (end time.Time) {
	for _, e := range r.Entries {
		if t := e.NotAfter.Add(RenewalGrace); t.After(end) {
			end = t
		}
	}
	return end
}
