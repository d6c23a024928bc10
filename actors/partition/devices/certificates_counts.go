package devices

import (
	"time"

	"github.com/gemello/gemello/device"
)

// certificateTally counts the entries of the index by expiry for each CA and hour, so that counting a
// large fleet does not read its entries. One scan builds the tally, and each change then updates it. It
// has at most one item for each entry, and usually far fewer.
type certificateTally struct {
	hours   map[expiryHour]hourCounts
	blocked int64
}

type expiryHour struct {
	ca    string
	start time.Time
}

type hourCounts struct {
	inUse, enabled, pending int64
	last                    time.Time // no certificate of the hour expires later
}

// add counts an entry n times. A nil tally counts nothing.
func (t *certificateTally) add(e expiryEntry, n int64) {
	if t == nil {
		return
	}
	hour := expiryHour{e.ca, e.notAfter.Truncate(time.Hour)}
	c := t.hours[hour]
	if e.letter == nameRenewal {
		c.pending += n
	} else if c.inUse += n; e.status == device.Enabled {
		c.enabled += n
	}
	if e.notAfter.After(c.last) {
		c.last = e.notAfter
	}
	if t.hours[hour] = c; c.inUse+c.pending == 0 {
		delete(t.hours, hour)
	}
}

func (d *Core) loadTally() error {
	t := &certificateTally{hours: map[expiryHour]hourCounts{}}
	for _, letter := range [...]string{nameExpiry, nameRenewal, nameBlocked} {
		err := d.values.scan(letter, "", func(name string, stored []byte) (bool, error) {
			if letter == nameBlocked {
				t.blocked++
				return true, nil
			}
			e, err := decodeExpiryEntry(name, stored)
			t.add(e, +1)
			return true, err
		})
		if err != nil {
			return err
		}
	}
	d.issued.tally = t
	return nil
}

// CertificateCounts counts the partition's certificates. For each time, it reads only the entries of
// that time's hour.
func (d *Core) CertificateCounts(before []time.Time) (device.CertificateCounts, error) {
	if d.issued.tally == nil {
		if err := d.loadTally(); err != nil {
			return device.CertificateCounts{}, err
		}
	}
	counts := device.CertificateCounts{CAs: map[string]device.CACounts{}, Revoked: d.issued.tally.blocked}
	for hour, c := range d.issued.tally.hours {
		part := device.CACounts{Devices: c.inUse, Pending: c.pending, Last: c.last, Before: make([]int64, len(before))}
		for i, t := range before {
			if hour.start.Before(t.Truncate(time.Hour)) {
				part.Before[i] = c.enabled
			}
		}
		counts.Add(hour.ca, part)
	}
	for i, t := range before {
		err := d.values.scan(nameExpiry, timedName(nameExpiry, t.Truncate(time.Hour), ""), func(name string, stored []byte) (bool, error) {
			e, err := decodeExpiryEntry(name, stored)
			if err != nil || !e.notAfter.Before(t) {
				return false, err
			}
			if e.status == device.Enabled {
				counts.CAs[e.ca].Before[i]++
			}
			return true, nil
		})
		if err != nil {
			return device.CertificateCounts{}, err
		}
	}
	return counts, nil
}
