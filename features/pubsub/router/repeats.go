package router

import (
	"bytes"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Retains implements bus.Session.
func (s *session) Retains(m *bus.Message) bool {
	r := s.router
	r.mu.RLock()
	defer r.mu.RUnlock()

	for kept := range r.state.RetainedNear(m.Topic, "") { // a topic is a filter that matches only itself
		_, alive := kept.Remaining(r.o.Now())
		equal := bytes.Equal(kept.Payload, m.Payload) && bytes.Equal(kept.Properties, m.Properties)
		return alive && equal && kept.From == s.hello.Who
	}
	return false
}
