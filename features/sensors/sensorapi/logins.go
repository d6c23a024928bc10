package sensorapi

import (
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/sensors/store"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// gatewayOf returns the identity of a sensor's gateway. A shared login has only a generation.
func (d Directory) gatewayOf(ctx context.Context, a store.Assignment) (device.Entry, error) {
	if store.IsLogin(a.Via) {
		return device.Entry{Identity: device.Identity{GenerationID: d.Store.LoginGeneration(a.Via)}}, nil
	}
	return d.Identity(ctx, device.Ref{Device: a.Via})
}

// publish implements [device.Sensor.Publish].
func (d Directory) publish(ctx context.Context, user, topic, payload string) error {
	if d.Broker == nil {
		return fmt.Errorf("%w: this node cannot reach the clients of a shared login; set mqtt.broker: true and restart it", device.ErrUnavailable)
	}

	m := bus.Message{Topic: topic, Payload: []byte(payload), QoS: 1}
	switch err := d.Broker.Publish(ctx, bus.Principal{Kind: bus.User, Name: user}, []bus.Message{m}); {
	case err == nil:
		return nil
	case errors.Is(err, ingest.ErrInvalid), errors.Is(err, ingest.ErrTooLarge):
		return fmt.Errorf("%w: cannot publish to %.200q: %s", device.ErrArgument, topic, err.Error())
	default:
		return fmt.Errorf("cannot publish the message: %w%.0w", err, device.ErrUnavailable)
	}
}
