package pubsub

import (
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct{ publisher bus.Publisher }

// Publisher returns the way to MQTT subscribers. It returns nil without the setting mqtt.broker.
func (e *Exports) Publisher() bus.Publisher { return e.publisher }
