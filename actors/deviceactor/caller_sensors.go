package deviceactor

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
)

// Sensors knows the devices that report through another device's connection (docs/reference/sensors.md).
type Sensors interface {
	group.Gateways
	Sensor(ctx context.Context, ref device.Ref) (*device.Sensor, error)
	// GatewayOf returns the device that speaks for a sensor, or "". It takes no lock.
	GatewayOf(deviceID string) string
	// CountByGateway returns the number of sensors of each gateway.
	CountByGateway() map[string]int
}

type noSensors struct{}

func (noSensors) GatewayOf(string) string                                    { return "" }
func (noSensors) CountByGateway() map[string]int                             { return nil }
func (noSensors) Shared(group.Members) []string                              { return nil }
func (noSensors) CheckUnshared(context.Context, string, string) error        { return nil }
func (noSensors) Sensor(context.Context, device.Ref) (*device.Sensor, error) { return nil, nil }

// SetSensors sets the result of [Caller.Sensors].
func (c *Caller) SetSensors(s Sensors) { c.sensors.Store(&s) }

// Sensors returns the hub's sensors. There are none before [Caller.SetSensors].
func (c *Caller) Sensors() Sensors {
	if s := c.sensors.Load(); s != nil {
		return *s
	}
	return noSensors{}
}

// Sensor returns nil if no gateway speaks for ref.
func (c *Caller) Sensor(ctx context.Context, ref device.Ref) (*device.Sensor, error) {
	return c.Sensors().Sensor(ctx, ref)
}

// CheckCall refuses a cloud-to-device message or a method call. The error wraps device.ErrArgument for a
// sensor that would never receive it, and protect.ErrRefused for a shared gateway of the caller's group.
// condition is empty unless the caller is limited to a group. pollable is set for a message without an MQTT topic.
func (c *Caller) CheckCall(ctx context.Context, ref device.Ref, condition string, pollable bool) error {
	if err := c.Sensors().CheckUnshared(ctx, condition, ref.Device); err != nil {
		return err
	}

	s, err := c.Sensor(ctx, ref)
	switch {
	case s == nil: // no sensor, or the lookup failed
		return err
	case s.Connects: // the call can use the sensor's direct connection
		return err
	case pollable && s.MayPoll: // the sensor can fetch the message over HTTPS
		return err
	}
	return fmt.Errorf("%w: %s is a sensor without a direct connection, so it receives no messages or method calls; send to its gateway, or use gemello device set with a field that has 'write: topic.TOPIC'", device.ErrArgument, ref)
}
