package store

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

// devices is what the sweeps know of the identities of gateways and sensors. A sweep reads an identity only
// if the device or its assignment has changed since the last reading, so an idle fleet costs nothing.
type devices struct {
	mu        sync.Mutex          // held during a sweep
	gateways  map[string]string   // the generation of each gateway that has been read and has not changed
	unread    map[string]struct{} // the IDs of the sensors that the next sweep must read
	version   uint64              // of the settings whose assignments have been noted in unread
	positions map[int32]int64     // of each partition's last report
	swept     time.Time
}

// sweepLocked marks the disabled sensors, and ends the assignments of deleted devices. A device that cannot
// be read within the timeout keeps its state. Its partition checks each message again before routing it.
func (s *Store) sweepLocked(ctx context.Context, timeout time.Duration) error {
	d := &s.devices
	s.noteAssignments()
	x := s.latest() // not older than the noted assignments
	if x.sensors.len() == 0 {
		clear(d.unread)
		return nil
	}

	errs := s.noteChangedDevices(ctx, x, timeout)
	reading, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	read := func(id string) (_ device.Identity, ok bool) { // a deleted device has no generation
		if errs[s.node.PartitionOf(id)] != nil || reading.Err() != nil {
			return device.Identity{}, false
		}
		entry, err := s.node.Identity(reading, device.Ref{Device: id})
		return entry.Identity, err == nil || errors.Is(err, device.ErrNotFound)
	}

	ended := append(s.behindLostGateways(x, read), s.deletedSensors(x, read)...)
	removals := make([]settings.Entry, len(ended))
	for i, a := range ended {
		removals[i] = a.removal()
	}
	d.swept = s.now()
	return s.replace(ctx, ended, removals)
}

// behindLostGateways returns the assignments whose gateways have been deleted.
func (s *Store) behindLostGateways(x *index, read func(id string) (device.Identity, bool)) (ended []*sensor) {
	lost := map[gateway]bool{}
	for g := range x.gateways {
		if IsLogin(g.id) {
			if s.LoginGeneration(g.id) != g.generation {
				lost[g] = true
			}
			continue
		}
		if s.devices.gateways[g.id] == g.generation {
			continue
		}
		if found, ok := read(g.id); ok && found.GenerationID == g.generation {
			s.devices.gateways[g.id] = g.generation
		} else if ok {
			lost[g] = true
		}
	}
	if len(lost) == 0 {
		return nil
	}

	for a := range x.sensors.all() {
		if lost[a.gateway()] {
			ended = append(ended, a)
		}
	}
	return ended
}

// deletedSensors reads the unread sensors, marks those that are disabled, and returns those that are deleted.
func (s *Store) deletedSensors(x *index, read func(id string) (device.Identity, bool)) (ended []*sensor) {
	left := map[string]struct{}{} // a new map, because a map that was large stays slow to iterate
	for id := range s.devices.unread {
		a := x.sensors.get(id)
		if a == nil || a.Generation == "" { // the end of a reservation is another change
			continue
		}

		switch found, ok := read(id); {
		case !ok:
			left[id] = struct{}{}
		case found.GenerationID != a.Generation:
			left[id] = struct{}{} // in case the removal fails
			ended = append(ended, a)
		default:
			a.disabled.Store(found.Status != device.Enabled)
		}
	}
	s.devices.unread = left
	return ended
}

// noteAssignments marks the sensors whose assignments have changed as unread.
func (s *Store) noteAssignments() {
	d, shared := &s.devices, s.node.SharedSettings()
	if shared.Version() == d.version {
		return
	}

	changes := shared.SensorsSince(d.version)
	for key := range changes.Assignments {
		d.unread[strings.TrimPrefix(key, devicePrefix)] = struct{}{}
	}
	d.version = changes.Version
}

// noteChangedDevices marks the changed devices as unread, and returns the error of each partition.
func (s *Store) noteChangedDevices(ctx context.Context, x *index, timeout time.Duration) []error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	d := &s.devices
	all, errs := fanout.Gather(s.node.Partitions(), func(p int32) (registry.ChangedTwins, error) { return s.node.TwinsChangedSince(ctx, p, d.positions[p]) })

	unknown := map[int32]bool{} // the partitions in which any device may have changed
	for p, changed := range all {
		if errs[p] != nil {
			continue
		}
		if !changed.Known {
			unknown[int32(p)] = true
		}
		for _, key := range changed.Keys {
			id := device.ParseKey(key).Device
			delete(d.gateways, id)
			d.unread[id] = struct{}{}
		}
		d.positions[int32(p)] = changed.Position
	}

	if len(unknown) > 0 {
		maps.DeleteFunc(d.gateways, func(id, _ string) bool { return unknown[s.node.PartitionOf(id)] })
		for a := range x.sensors.all() {
			if unknown[s.node.PartitionOf(a.DeviceID)] {
				d.unread[a.DeviceID] = struct{}{}
			}
		}
	}
	return errs
}

// IdentityChanged applies a change of a sensor at once. Until the next sweep, the node would otherwise
// drop the messages of an enabled sensor, and store messages under the ID of a deleted sensor.
func (s *Store) IdentityChanged(ctx context.Context, ref device.Ref) {
	if a := s.current.Load().sensors.get(ref.Device); a != nil && a.Generation != "" {
		s.devices.mu.Lock()
		defer s.devices.mu.Unlock()
		_ = s.sweepLocked(ctx, time.Second) // the next sweep tries again
	}
}

// catchUp applies all earlier changes of rules and devices.
func (s *Store) catchUp(ctx context.Context) error {
	err := s.node.SharedSettings().CatchUpShared(ctx)
	s.devices.mu.Lock()
	defer s.devices.mu.Unlock()
	return cmp.Or(err, s.sweepLocked(ctx, time.Second))
}
