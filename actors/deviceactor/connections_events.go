package deviceactor

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Ready tells the device's actor what the session's client has subscribed to. It
// does not block.
func (c *Connections) Ready(ref device.Ref, session string, f ingest.Feature, on bool) {
	change := 0
	var filters *mqtttopic.Set
	c.change(ref, session, func(s *sessionAt) {
		if f < featureCount {
			s.Features[f] = on
		}
		s.Changes++
		change = s.Changes
		filters = s.Filters
	})

	c.system.send(ref.String(), &featureChange{Session: session, Feature: f, On: on, Change: change, Filters: filters})
}

// SetFilters tells the device's actor the generic MQTT subscriptions of the session's client. It does
// not block.
func (c *Connections) SetFilters(ref device.Ref, session string, filters mqtttopic.Set) {
	var m *featureChange
	c.change(ref, session, func(s *sessionAt) {
		var old mqtttopic.Set
		if s.Filters != nil {
			old = *s.Filters
		}
		if filters == old {
			return
		}

		s.Filters = nil
		if filters != "" {
			s.Filters = new(filters)
		}
		s.Changes++
		m = &featureChange{
			Session: session, Feature: ingest.FeatureCommands, On: s.Features[ingest.FeatureCommands],
			Change: s.Changes, Filters: s.Filters,
		}
	})

	if m != nil {
		c.system.send(ref.String(), m)
	}
}

// KeepSubscriptions makes what the client of a session has subscribed to outlive
// the connection and this process. The error wraps devices.ErrSession when the
// session is not the current one or ends with its connection.
func (c *Connections) KeepSubscriptions(ctx context.Context, ref device.Ref, session, subscriptions string) error {
	r, err := ask[*reply](ctx, c.system, ref, &subscriptionsChanged{session, subscriptions})
	if err == nil {
		err = c.system.codec.Unpack(r.Err)
	}
	if err != nil {
		return fmt.Errorf("cannot save the MQTT subscriptions of %s: %w", ref, err)
	}

	h := append(devices.ControlHeaders(ref, device.Audit{Actor: "device:" + ref.String()}),
		partition.Header{Key: device.HeaderSession, Value: []byte(session)})
	if _, err := c.system.registry.Call(ctx, device.KindSubscribed, ref.Device, []byte(subscriptions), h); err != nil {
		c.system.send(ref.String(), &subscriptionsUnknown{session})
		return err
	}
	return nil
}

// MethodResponse is a device's answer to a method.
func (c *Connections) MethodResponse(ref device.Ref, rid string, status int, payload []byte) {
	if len(payload) > device.MaxMethodPayload {
		payload = payload[:device.MaxMethodPayload+1] // enough to be refused
	}
	c.system.send(ref.String(), &methodAnswer{rid, status, payload})
}

// SettleDelivery ends a delivery that was made to a session; done runs once, with
// an error that wraps device.ErrLockLost when the lock is not in force for that session.
func (c *Connections) SettleDelivery(ref device.Ref, session, lock string, o device.Outcome, a device.Audit, done func(error)) {
	h := append(devices.SettleHeaders(devices.ControlHeaders(ref, a), lock, o), partition.Header{Key: device.HeaderSession, Value: []byte(session)})
	ctx, cancel := context.WithTimeout(c.system.ctx, registry.RequestTimeout)
	c.system.registry.Submit(ctx, device.KindSettle, ref.Device, nil, h, func(r partition.Reply) {
		cancel()
		done(r.Err)
	})

	c.system.send(ref.String(), &commandSettled{session})
}
