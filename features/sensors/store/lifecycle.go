package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/fanout"
)

// create makes devices for some distinct names, as far as a rule's limit allows. The settings and the
// devices cannot change in one transaction, so creation has three steps:
//
//  1. Reserve each ID in the settings, with a random thumbprint. A reservation counts toward the limit.
//  2. Create each device with that thumbprint, which no certificate has.
//  3. Replace the thumbprint in the settings with the device's generation.
//
// After a crash, the sensor's next message repeats the steps. The thumbprint then tells the rule's own
// device from a device that somebody else has given the same ID.
func (s *Store) create(ctx context.Context, r *rule, names []string) error {
	names, err := s.withoutTaken(ctx, r, names)
	if err != nil || len(names) == 0 {
		return err
	}

	err = s.transact(ctx, func(x *index) (entries []settings.Entry, _ error) {
		r := x.present(r)
		for _, name := range names {
			a := Assignment{Rule: r.Name, Name: name, DeviceID: mapping.ID(r.Prefix, name), Via: r.Via, ViaGeneration: r.ViaGeneration, Created: true}
			if r.sensors.get(name) == nil && x.sensors.get(a.DeviceID) == nil && len(entries) < x.room(r) {
				entries = append(entries, a.entry(fmt.Sprintf("%X", sha256.Sum256([]byte(rand.Text())))))
			}
		}
		return entries, nil
	})
	reserved := s.current.Load().reservationsOf(r)
	entries, errs := fanout.Gather(int32(len(reserved)), func(i int32) (settings.Entry, error) { return s.createDevice(ctx, r, reserved[i]) })
	return cmp.Or(err, cmp.Or(errs...), s.replace(ctx, reserved, entries))
}

// withoutTaken removes the names whose IDs belong to devices that are not the rule's sensors, so that such a
// name costs no write.
func (s *Store) withoutTaken(ctx context.Context, r *rule, names []string) ([]string, error) {
	exists := map[string]bool{}
	for _, name := range names {
		if _, err := s.node.Identity(ctx, device.Ref{Device: mapping.ID(r.Prefix, name)}); err == nil {
			exists[name] = true
		}
	}
	if len(exists) == 0 {
		return names, nil
	}

	// Another node may just have created the sensor. Its reservation is older than its device, so settings that
	// are read after the device have that reservation.
	if err := s.node.SharedSettings().CatchUpShared(ctx); err != nil {
		return nil, err
	}

	sensors := s.latest().present(r).sensors
	return slices.DeleteFunc(names, func(name string) bool { return exists[name] && sensors.get(name) == nil }), nil
}

// createDevice creates the device of a reservation, and returns the entry that replaces the reservation.
func (s *Store) createDevice(ctx context.Context, r *rule, a *sensor) (settings.Entry, error) {
	wanted := device.Identity{DeviceID: a.DeviceID, Auth: device.Auth{Type: device.AuthSelfSigned, PrimaryThumbprint: a.Thumbprint}}
	entry, err := s.node.PutIdentity(ctx, device.Change{Wanted: wanted, Twin: r.twin(a.Name), Audit: device.Audit{Actor: "sensors:" + r.Name}})
	if errors.Is(err, device.ErrExists) {
		entry, err = s.node.Identity(ctx, wanted.Ref())
	}
	switch {
	case err != nil:
		return a.entry(a.Thumbprint), err
	case entry.Identity.Auth.PrimaryThumbprint != a.Thumbprint:
		return a.removal(), nil
	}
	confirmed := a.Assignment
	confirmed.Generation = entry.Identity.GenerationID
	return confirmed.entry(""), nil
}

// replace writes the entry of each assignment that nobody has changed since it was read.
func (s *Store) replace(ctx context.Context, read []*sensor, entries []settings.Entry) error {
	if len(read) == 0 {
		return nil
	}
	err := s.change(ctx, hubItself(), func(x *index) (valid []settings.Entry, _ error) {
		for i, a := range read {
			if x.sensors.get(a.DeviceID) == a {
				valid = append(valid, entries[i])
			}
		}
		return valid, nil
	})
	if errors.Is(err, ErrWritesRemain) { // Run tries again
		return nil
	}
	return err
}
