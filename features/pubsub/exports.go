package pubsub

import (
	"github.com/gemello/gemello/features/pubsub/logins"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct {
	publisher bus.Publisher
	logins    *logins.Store
}

// Publisher returns the way to MQTT subscribers. It returns nil without the setting mqtt.broker.
func (e *Exports) Publisher() bus.Publisher { return e.publisher }

// LoginGeneration returns what tells a shared login from an earlier one of its name, or "" if there is none.
func (e *Exports) LoginGeneration(name string) string {
	login, _, _ := e.logins.Find(name)
	return login.Generation
}
