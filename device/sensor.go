package device

import "context"

// Sensor describes a device for which a gateway speaks.
type Sensor struct {
	Name string `json:"name"`          // as the gateway spells it
	Via  string `json:"via,omitempty"` // the gateway's device ID, or login/NAME for a shared login
	// Connects is true if the device also has a connection of its own, or has had one.
	Connects bool `json:"connects"`
	// MayPoll is true if the device may have credentials. A poll over HTTPS leaves no trace in Connects.
	MayPoll bool `json:"-"`
	// Assignment differs for each name of the sensor, and for each device that has had the sensor's ID.
	Assignment string `json:"-"`
	// Unwritable says why nothing may be sent to the gateway on a topic with Name. It is usually empty.
	Unwritable string `json:"-"`
	// Publish is nil unless the gateway is a shared login. Such a gateway has no queue, so Publish passes a
	// user's write to the MQTT broker, and returns when the message is durable.
	Publish func(ctx context.Context, user, topic, payload string) error `json:"-"`
}
