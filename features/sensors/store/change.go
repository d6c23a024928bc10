package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/mapping"
)

// NotFound returns the error for a rule that does not exist.
func NotFound(name string) error {
	return fmt.Errorf("%w: the sensor rule %.64q does not exist; to see the rules, run 'gemello mqtt sensors list'", device.ErrNoObject, name)
}

// Apply stores a rule for the device that has the ID r.Via now. If the rule had another gateway that still
// exists, the rule's sensors move to the new gateway. The result is "created", "updated" or "unchanged".
func (s *Store) Apply(ctx context.Context, r Rule, by device.Audit) (result string, err error) {
	if err := r.Check(); err != nil {
		return "", fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	r.NameFrom = r.NameFrom.Given()
	generation, err := s.prepareGateway(ctx, r.Via)
	if errors.Is(err, device.ErrNotFound) {
		err = fmt.Errorf("%w; create the device first with 'gemello device create'", err)
	}
	if err != nil {
		return "", fmt.Errorf("cannot use %.128q as the rule's gateway: %w", r.Via, err)
	}
	next := &rule{Version: formatVersion, Rule: r, ViaGeneration: generation}
	err = s.change(ctx, by, func(x *index) (entries []settings.Entry, _ error) {
		effect, own, err := collection().Put(ctx, s.node.SharedSettings().Snapshot(), r.Name, next, by)
		if err != nil {
			return nil, err
		}
		result = effect.Result
		old := x.rules[r.Name]
		if old == nil || old.gateway() == next.gateway() {
			return own, nil
		}
		effect.Costs = []string{"the rule passes to another gateway, or to a gateway that was deleted and created again"}
		for a := range x.sensors.all() {
			switch moved := a.Assignment; {
			case a.Rule != r.Name || old.Via == r.Via:
			case a.gateway() != old.gateway() || a.DeviceID == r.Via: // a name must not get two devices
				entries = append(entries, a.removal())
				effect.Losses = []string{"the assignments that cannot pass to the new gateway end"}
			default:
				moved.Via, moved.ViaGeneration = r.Via, generation
				entries = append(entries, moved.entry(""))
			}
		}
		return append(entries, own...), nil
	})
	return result, err
}

// Delete removes a rule. The assignments stay, so that a corrected rule finds the gateway's sensors again.
func (s *Store) Delete(ctx context.Context, name string, by device.Audit) error {
	return s.change(ctx, by, func(x *index) ([]settings.Entry, error) {
		effect, entries, err := collection().Delete(ctx, s.node.SharedSettings().Snapshot(), name, by)
		if err == nil && cmp.Or(x.rules[name], &rule{}).sensors.len() > 0 {
			effect.Costs = []string{"the rule's sensors keep their devices and assignments, but get no more messages or queued writes through this rule"}
		}
		return entries, err
	})
}

// Assign gives the messages with a sensor's name to an existing device. It replaces the earlier
// assignments of that name and of that device. It returns the other device that had the name, or "".
func (s *Store) Assign(ctx context.Context, ruleName, name, deviceID string, by device.Audit) (previous string, _ error) {
	generation, err := s.prepare(ctx, deviceID)
	if err != nil {
		return "", fmt.Errorf("cannot assign the device %.128q: %w", deviceID, err)
	}
	err = s.change(ctx, by, func(x *index) (entries []settings.Entry, _ error) {
		r := x.rules[ruleName]
		switch {
		case r == nil:
			return nil, NotFound(ruleName)
		case name == "" || len(name) > mapping.MaxName:
			return nil, fmt.Errorf("%w: the name of a sensor must have 1 to %d bytes", device.ErrArgument, mapping.MaxName)
		case deviceID == r.Via:
			return nil, fmt.Errorf("%w: the gateway %s cannot be its own sensor; assign another device", device.ErrArgument, r.Via)
		case s.lostGateway(ctx, r):
			return nil, fmt.Errorf("%w: the gateway %s was deleted; apply the rule %s again first", rest.ErrConflict, r.Via, r.Name)
		case x.sensors.get(deviceID) == nil && x.sensors.len() >= MaxSensors:
			return nil, fmt.Errorf("%w: the hub already has %d sensors, which is the limit; delete one first", rest.ErrConflict, MaxSensors)
		}
		if old := r.sensors.get(name); old != nil && old.DeviceID != deviceID {
			entries, previous = append(entries, old.removal()), old.DeviceID
		}
		a := Assignment{Rule: r.Name, Name: name, DeviceID: deviceID, Generation: generation, Via: r.Via, ViaGeneration: r.ViaGeneration}
		return append(entries, audited(a.entry(""), "assign", r.Name+"/"+deviceID, by)...), nil
	})
	return previous, err
}

// Unassign ends the assignment of a sensor's name. The device stays.
func (s *Store) Unassign(ctx context.Context, ruleName, name string, by device.Audit) error {
	return s.change(ctx, by, func(x *index) ([]settings.Entry, error) {
		a := cmp.Or(x.rules[ruleName], &rule{}).sensors.get(name)
		if a == nil {
			return nil, fmt.Errorf("%w: no rule %.64q has a sensor named %.128q; to see the names, run 'gemello mqtt sensors show RULE'", device.ErrNoObject, ruleName, name)
		}
		return audited(a.removal(), "unassign", ruleName+"/"+a.DeviceID, by), nil
	})
}

// prepare checks that a change can be bound to a device, and returns the device's present generation.
func (s *Store) prepare(ctx context.Context, deviceID string) (string, error) {
	if err := cmp.Or(device.ValidID(deviceID), s.catchUp(ctx)); err != nil {
		return "", err
	}
	entry, err := s.node.Identity(ctx, device.Ref{Device: deviceID})
	return entry.Identity.GenerationID, err
}

// transact is [settings.Settings.Transact] with decoded values.
func (s *Store) transact(ctx context.Context, change func(*index) ([]settings.Entry, error)) error {
	defer s.latest()
	return s.node.SharedSettings().Transact(ctx, func(map[string][]byte) ([]settings.Entry, error) { return change(s.latest()) })
}

func audited(e settings.Entry, action, object string, by device.Audit) []settings.Entry {
	e.Audit = &device.SettingChange{Setting: e.Key, Action: action, Object: "mqtt/sensors/" + object, Audit: by}
	return []settings.Entry{e}
}

func (a Assignment) removal() settings.Entry { return settings.Entry{Key: devicePrefix + a.DeviceID} }

func (a Assignment) entry(thumbprint string) settings.Entry {
	return settings.Entry{Key: devicePrefix + a.DeviceID, Value: rest.Marshal(&sensor{Version: formatVersion, Assignment: a, Thumbprint: thumbprint})}
}
