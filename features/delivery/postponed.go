package delivery

import (
	"context"
	"errors"
	"maps"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/sinks/definition"
)

// errNotYet marks a sink that is valid, but cannot be stored until the hub has a topic of alarm events,
// or a pipeline that gives the sink its key.
var errNotYet = errors.New("the hub is not ready for the sink")

// postponed is a sink of the configuration that waits because of errNotYet.
type postponed struct {
	definition definition.Sink
	cause      error
}

// postpone keeps a configured sink for later, because a missing topic or pipeline must not keep
// a node from starting.
func (m *Manager) postpone(d definition.Sink, cause error) {
	m.o.Logger.Warn("a sink of the configuration cannot be created yet; the node keeps trying", "sink", d.Name, "err", cause)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.postponed[d.Name] = postponed{d, cause}
}

// configurePostponed tries again to store the postponed sinks.
func (m *Manager) configurePostponed(ctx context.Context) {
	m.mu.Lock()
	all := maps.Clone(m.postponed)
	m.mu.Unlock()
	for name, p := range all {
		p.cause = m.Configure(ctx, p.definition)
		m.mu.Lock()
		if m.postponed[name] = p; p.cause == nil {
			delete(m.postponed, name)
		}
		m.mu.Unlock()
	}
}

func (p *postponed) component() api.Component {
	return api.Component{
		Name: "sink " + p.definition.Name, State: api.Degraded, Cause: "the sink of the configuration cannot be created yet",
		Detail: p.cause.Error(), Impact: "the sink delivers nothing", Next: "remove the cause; the node then creates the sink",
	}
}
