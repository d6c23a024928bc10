package devices

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// timedName returns a name that sorts by time: the letter, Unix seconds as 10 hex digits, a slash, and
// the device's ID.
func timedName(letter string, t time.Time, id string) string {
	return fmt.Sprintf("%s%010x/%s", letter, max(0, t.Unix()), id)
}

func parseTimedName(name string) (t time.Time, id string, err error) {
	digits, id, _ := strings.Cut(name[1:], "/")
	seconds, err := strconv.ParseInt(digits, 16, 64)
	if err != nil || id == "" {
		return t, "", corruptCertificateValue(name)
	}
	return time.Unix(seconds, 0).UTC(), id, nil
}

// expiryEntry is a certificate in the index by expiry.
type expiryEntry struct {
	letter   string // nameExpiry or nameRenewal
	notAfter time.Time
	status   device.Status
	ca       string
}

func expiryEntries(id *device.Identity) (entries []expiryEntry) {
	letters := [...]string{nameExpiry, nameRenewal}
	for i, c := range issuedOf(id).Certificates() {
		entries = append(entries, expiryEntry{letters[i], c.NotAfter, id.Status, c.CA})
	}
	return entries
}

func (e expiryEntry) encode() []byte {
	return append([]byte{certificatesVersion, byte(e.status)}, e.ca...)
}

func decodeExpiryEntry(name string, stored []byte) (expiryEntry, error) {
	notAfter, _, err := parseTimedName(name)
	if err != nil || len(stored) < 3 || stored[0] != certificatesVersion {
		return expiryEntry{}, corruptCertificateValue(name)
	}
	return expiryEntry{name[:1], notAfter, device.Status(stored[1]), string(stored[2:])}, nil
}

// reindexExpiry replaces the entries of a device in the index by expiry.
func (d *Core) reindexExpiry(id string, before, after *device.Identity) {
	old, next := expiryEntries(before), expiryEntries(after)
	for _, e := range old {
		if !slices.Contains(next, e) {
			d.values.put(timedName(e.letter, e.notAfter, id), nil)
			d.issued.tally.add(e, -1)
		}
	}
	for _, e := range next {
		if !slices.Contains(old, e) {
			d.values.put(timedName(e.letter, e.notAfter, id), e.encode())
			d.issued.tally.add(e, +1)
		}
	}
}

// Certificates returns up to q.Limit devices that the query selects, in the order of their cursors.
func (d *Core) Certificates(q device.CertificateQuery) (page []device.CertificateHolder, err error) {
	letter := nameExpiry
	if q.Revoked {
		letter = nameBlocked
	}
	err = d.values.scan(letter, letter+q.After, func(name string, stored []byte) (bool, error) {
		h := device.CertificateHolder{Cursor: name[1:], DeviceID: name[1:]}
		var at time.Time
		var err error
		if q.Revoked {
			at, err = decodeBlocked(name, stored)
		} else if at, h.DeviceID, err = parseTimedName(name); !q.Before.IsZero() && !at.Before(q.Before) {
			return false, err
		}
		if err != nil {
			return false, err
		}
		doc, err := d.cache.get(h.DeviceID)
		if h.Deleted = doc == nil; doc != nil {
			h.Status = doc.Identity.Status
			if s := doc.Identity.Issued; s != nil {
				h.Issued = *s
				h.Issued.Former = nil
			}
		}
		if q.Revoked {
			h.Issued.Revoked = at
		}
		page = append(page, h)
		return len(page) < q.Limit, err
	})
	return page, err
}
