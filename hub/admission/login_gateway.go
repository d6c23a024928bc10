package admission

import (
	"context"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/ingest/mapping"
)

// LoginGateway implements bus.Gateway for one connection of a shared login.
type LoginGateway struct {
	hub              *Hub
	name, generation string
	usage            Usage
}

// LoginGateway returns the way to the sensor rules for a connection of a shared login.
func (g *Hub) LoginGateway(name, generation string) *LoginGateway {
	return &LoginGateway{hub: g, name: name, generation: generation}
}

// Wants reports whether the login has any sensor rule.
func (l *LoginGateway) Wants() bool {
	return l.hub.Sensors != nil && l.hub.Sensors.ServesLogin(l.name, l.generation)
}

// Store makes telemetry of the messages that a rule gives to a sensor. Only those count toward the rates.
func (l *LoginGateway) Store(all []mapping.Publication, done func(error)) {
	ctx := context.Background() // a will outlives its connection

	l.hub.publishParts(ctx, &l.usage, 0, done, func(emit func(registry.Telemetry)) error {
		return l.hub.Sensors.MapLogin(ctx, l.name, l.generation, all, func(m registry.Telemetry) {
			l.hub.Limiter.delayCompressed(ctx, m.DeviceID, m.Body)
			emit(m)
		})
	})
}
