package pubsub

import (
	"context"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// orphanedWills returns the function that stores the will of a killed node's device as its telemetry.
func orphanedWills(p *hub.Parts) func(context.Context, bus.Principal, string, *bus.Will) {
	return func(ctx context.Context, who bus.Principal, generation string, will *bus.Will) {
		if will.Message.Retain && len(will.Message.Payload) == 0 { // it only clears a retained message
			return
		}

		report := func(err error) {
			if err != nil {
				p.Logger.Warn("cannot store the will of a device as its telemetry", "device", who.Name, "err", err)
			}
		}
		ref := device.ParseRef(who.Name)
		id, err := p.Actors.SealedIdentity(ctx, ref)
		if err != nil || id.Status == device.Disabled {
			report(err)
			return
		}
		m := registry.Telemetry{DeviceID: ref.Device, ModuleID: ref.Module, Bag: will.Bag, Auth: "hub;will", GenerationID: generation, Body: will.Message.Payload}
		if will.Telemetry != nil {
			m.Body = will.Telemetry
		}
		// The sweep ends before the message is written, and must not cancel it.
		p.Actors.Publish(context.WithoutCancel(ctx), m, report)
	}
}

// loginWills returns the function that passes the will of a shared login's client to the sensor rules.
func loginWills(p *hub.Parts) func(string, *bus.Message) {
	return func(generation string, will *bus.Message) {
		gateway := p.Access.LoginGateway(will.From.Name, generation)
		if !gateway.Wants() {
			return
		}

		mark := ingest.Property{Key: "iothub-MessageType", Value: "Will"}
		m := mapping.Publication{Topic: will.Topic, Payload: will.Payload, Retain: will.Retain, Properties: []ingest.Property{mark}}
		gateway.Store([]mapping.Publication{m}, func(err error) {
			if err != nil {
				p.Logger.Warn("cannot store a will as the telemetry of its sensor", "client", will.From.String(), "err", err)
			}
		})
	}
}
