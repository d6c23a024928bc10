package devices

import (
	"bytes"
	"time"

	"github.com/gemello/gemello/device"
)

// pruneRevocations is how many devices' outdated revocations one change of certificates deletes. A
// change adds the revocations of at most one device, so outdated ones cannot pile up.
const pruneRevocations = 16

// followRevocations updates a device's entries of the revocation list, and deletes outdated ones.
func (d *Core) followRevocations(id string, before, after *device.Identity, now time.Time) error {
	stored, err := d.values.get(nameRevocations + id)
	if err != nil {
		return err
	}
	list, err := device.DecodeRevocations(id, stored)
	if err != nil {
		return err
	}
	oldEnd := list.End()
	list.Follow(before, after, now)
	if next := list.Encode(); !bytes.Equal(next, stored) {
		d.values.put(nameRevocations+id, next)
		if stored != nil {
			d.values.put(timedName(nameRevocationsEnd, oldEnd, id), nil)
		}
		if end := list.End(); next != nil {
			d.values.put(timedName(nameRevocationsEnd, end, id), []byte{certificatesVersion})
			if end.Before(d.issued.nextPrune) {
				d.issued.nextPrune = end
			}
		}
	}
	return d.forgetRevocations(now)
}

// forgetRevocations deletes the revocations of devices whose certificates can no longer be used or renewed.
func (d *Core) forgetRevocations(now time.Time) error {
	if now.Before(d.issued.nextPrune) {
		return nil
	}
	var outdated []string
	next := now.Add(device.RenewalGrace) // if nothing is left, any time will do, because additions lower it
	err := d.values.scan(nameRevocationsEnd, "", func(name string, _ []byte) (bool, error) {
		end, id, err := parseTimedName(name)
		if err != nil || end.After(now) || len(outdated) == 2*pruneRevocations {
			next = end
			return false, err
		}
		outdated = append(outdated, name, nameRevocations+id)
		return true, nil
	})
	if err != nil {
		return err
	}
	for _, name := range outdated {
		d.values.put(name, nil)
	}
	d.issued.nextPrune = next
	return nil
}

// Revocations returns the stored device.Revocations of up to limit device IDs above after.
func (d *Core) Revocations(after string, limit int) (StoredPage, error) {
	return d.storedPage(nameRevocations, after, limit)
}
