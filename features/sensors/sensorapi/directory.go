package sensorapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Directory implements deviceactor.Sensors. All fields but Broker are required.
type Directory struct {
	Store    *store.Store
	Groups   group.Finder
	Identity func(context.Context, device.Ref) (device.Entry, error)
	Broker   bus.Publisher // takes the writes to the sensors of shared logins
}

// Sensor returns nil if no gateway speaks for ref. It reads both devices, because the store keeps an
// assignment for a moment after either device was deleted.
func (d Directory) Sensor(ctx context.Context, ref device.Ref) (*device.Sensor, error) {
	a, ok := d.Store.AssignmentOf(ref.Device)
	if !ok || ref.Module != "" {
		return nil, nil
	}
	sensor, err := d.Identity(ctx, ref)
	if err != nil {
		return nil, err
	}
	gateway, err := d.gatewayOf(ctx, a)
	if err != nil && !errors.Is(err, device.ErrNotFound) {
		return nil, fmt.Errorf("%w: cannot look up the gateway of %s; try again", device.ErrUnavailable, ref) // err could name a hidden gateway
	}
	if sensor.Identity.GenerationID != a.Generation || gateway.Identity.GenerationID != a.ViaGeneration {
		return nil, nil
	}
	s := &device.Sensor{Name: a.Name, Via: a.Via, Assignment: a.Key(), Connects: !sensor.Presence.Updated.IsZero()}
	s.MayPoll = !a.Created || sensor.Identity.Auth.Type != device.AuthSelfSigned
	if store.IsLogin(a.Via) {
		s.Publish = d.publish
	}

	rules := slices.DeleteFunc(d.Store.Rules(), func(r store.Rule) bool {
		serves := r.Name == a.Rule || mapping.ID(r.Prefix, a.Name) == a.DeviceID
		return r.Via != a.Via || !serves
	})
	// Only a name that spans levels in the gateway's own topics may do so in a write.
	spansLevels := slices.ContainsFunc(rules, func(r store.Rule) bool { return strings.Contains(r.Template, "{deviceId...}") })
	isJoined := strings.Contains(a.Name, ":") && slices.ContainsFunc(rules, func(r store.Rule) bool { return r.Name == a.Rule && r.JoinsNames() })

	switch {
	case sensor.Identity.Status == device.Disabled || gateway.Identity.Status == device.Disabled:
		s.Unwritable = "the sensor or its gateway is disabled; enable it first"
	case isJoined:
		s.Unwritable = fmt.Sprintf("the sensor's name %.80q has several parts, so it is no level of the gateway's topics; give the device a writable field for each channel instead", a.Name)
	case strings.ContainsAny(a.Name, "+#"), strings.Contains(a.Name, "/") && !spansLevels:
		s.Unwritable = fmt.Sprintf("the sensor's name %.80q has +, # or /, so it cannot be a level of a topic; rename the sensor in its gateway", a.Name)
	}
	return s, nil
}

// GatewayOf implements deviceactor.Sensors.
func (d Directory) GatewayOf(deviceID string) string {
	if a, ok := d.Store.AssignmentOf(deviceID); ok && !store.IsLogin(a.Via) {
		return a.Via
	}
	return ""
}

// CountByGateway implements deviceactor.Sensors.
func (d Directory) CountByGateway() map[string]int { return d.Store.CountByGateway() }

// Shared implements [group.Gateways].
func (d Directory) Shared(members group.Members) (gateways []string) {
	for _, r := range d.Store.Rules() {
		if members.Has(r.Via) && d.hasOutsider(members, r.Via) {
			gateways = append(gateways, r.Via)
		}
	}
	return gateways
}

func (d Directory) hasOutsider(members group.Members, gateway string) bool {
	return slices.ContainsFunc(d.Store.Behind(gateway), func(a store.Assignment) bool { return !members.Has(a.DeviceID) })
}

// CheckUnshared implements [group.Gateways].
func (d Directory) CheckUnshared(ctx context.Context, condition, deviceID string) error {
	if condition == "" || len(d.Store.Behind(deviceID)) == 0 {
		return nil
	}
	members, err := group.Watch(ctx, d.Groups, condition)
	if err != nil {
		return err
	}
	defer members.Close()
	if !d.hasOutsider(members, deviceID) || members.Err() != nil {
		return members.Err()
	}
	return fmt.Errorf("you cannot use the messages and methods of %s, because it is also the gateway of sensors outside your group; use gemello device set on your own sensors, or ask an admin%.0w", deviceID, protect.ErrRefused)
}

// TagWriters returns the tags that rules give to the devices which a gateway names.
func TagWriters(rules ...store.Rule) (writers []protect.Writer) {
	for _, r := range rules {
		tags := protect.Tags{{"label"}}
		for name := range r.Tags {
			tags = append(tags, []string{name})
		}
		if r.Create > 0 {
			writers = append(writers, protect.Writer{What: "the sensor rule " + r.Name, Tags: tags, Advice: "make sure that every new sensor of " + r.Via + " belongs there"})
		}
	}
	return writers
}
