package actors

import (
	"slices"

	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/actors/fleet"
	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/routing"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/wire"
)

// requests are the types of the requests that nodes send to cores of devices.
func requests() []registry.RequestType {
	return slices.Concat(deviceactor.Requests(), registry.Requests(), fleet.Requests(), queries.Requests(), routing.Requests())
}

// newCodec returns the codec for all that nodes send each other.
func newCodec() (*wire.Codec, error) {
	types := slices.Concat(deviceactor.Messages(), peerMessages(), registry.Messages(), queries.Messages(), routing.Messages(), streams.Messages())
	for _, q := range requests() {
		types = append(types, q.Type)
	}
	return wire.New(registry.Errors(), types...)
}
