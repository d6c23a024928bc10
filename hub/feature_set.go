package hub

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/topicapi"
	"github.com/gemello/gemello/hub/topicadmin"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/nodecall"
)

// featureSet has the hooks of a node's open features, in the order of [Options.Features]. Each method
// combines one hook of all features.
type featureSet []*Hooks

// openFeatures opens all features, or none. The caller must close the set.
func openFeatures(list []Feature, parts *Parts) (featureSet, error) {
	var s featureSet
	providers := map[string]string{} // the feature that has set each exclusive hook
	for _, f := range list {
		h, err := f.Open(parts)
		if err != nil {
			s.close()
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		s = append(s, h)
		for _, hook := range h.exclusive() {
			if first, taken := providers[hook]; taken {
				s.close()
				return nil, fmt.Errorf("the features %s and %s both set the hook %s, which only one feature may set; remove one of them", first, f.Name, hook)
			}
			providers[hook] = f.Name
		}
		if h.Past != nil {
			parts.Past, parts.Rewriter = h.Past, h.Rewriter
		}
		if h.Issuer != nil {
			parts.Issuer = h.Issuer
		}
	}
	return s, nil
}

func (s featureSet) close() {
	for _, h := range slices.Backward(s) {
		if h.Close != nil {
			h.Close()
		}
	}
}

func (s featureSet) configure(ctx context.Context, writes *startWrites) error {
	for _, h := range s {
		if h.Configure != nil {
			if err := writes.do(ctx, h.Configure); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s featureSet) tasks() (list []func(context.Context)) {
	for _, h := range s {
		if h.Run != nil {
			list = append(list, h.Run)
		}
	}
	return list
}

func (s featureSet) adminRoutes(a *api.Admin) (list []rest.Route) {
	for _, h := range s {
		if h.AdminRoutes != nil {
			list = append(list, h.AdminRoutes(a)...)
		}
	}
	return list
}

func (s featureSet) serviceRoutes(g rest.Guard) (list []rest.ServiceRoutes) {
	for _, h := range s {
		if h.ServiceRoutes != nil {
			list = append(list, h.ServiceRoutes(g))
		}
	}
	return list
}

func (s featureSet) mounts() (list []Mount) {
	for _, h := range s {
		if h.HTTPS != nil {
			list = append(list, *h.HTTPS)
		}
	}
	return list
}

func (s featureSet) changeAMQP(o *amqp.Options) {
	for _, h := range s {
		if h.AMQP != nil {
			h.AMQP(o)
		}
	}
}

func (s featureSet) registrar() ingest.Registrar {
	for _, h := range s {
		if h.Registrar != nil {
			return h.Registrar
		}
	}
	return nil
}

func (s featureSet) signOn() *access.SignOn {
	for _, h := range s {
		if h.SignOn != nil {
			return h.SignOn
		}
	}
	return nil
}

func (s featureSet) writable() api.WritableFields {
	for _, h := range s {
		if h.Writable != nil {
			return h.Writable
		}
	}
	return nil
}

func (s featureSet) broker() bus.Broker {
	for _, h := range s {
		if h.Broker != nil {
			return h.Broker
		}
	}
	return nil
}

func (s featureSet) logins() bus.Logins {
	for _, h := range s {
		if h.Broker != nil {
			return h.Logins
		}
	}
	return nil
}

func (s featureSet) histories() topicadmin.Histories {
	for _, h := range s {
		if h.Histories != nil {
			return h.Histories
		}
	}
	return nil
}

func (s featureSet) repairs() pipelineapi.Repairs {
	for _, h := range s {
		if h.Repairs != nil {
			return h.Repairs
		}
	}
	return nil
}

func (s featureSet) health() (list []api.Component) {
	for _, h := range s {
		if h.Health != nil {
			list = append(list, h.Health()...)
		}
	}
	return list
}

func (s featureSet) calls() (all nodecall.Router) {
	for _, h := range s {
		all = append(all, h.Calls...)
	}
	return all
}

func (s featureSet) topicReaders(ctx context.Context, topic string) (list []topicapi.Reader) {
	for _, h := range s {
		if h.TopicReaders != nil {
			list = append(list, h.TopicReaders(ctx, topic)...)
		}
	}
	return list
}

func (s featureSet) keySource(ctx context.Context, deviceID string) (string, error) {
	for _, h := range s {
		if h.KeySource != nil {
			if source, err := h.KeySource(ctx, deviceID); source != "" || err != nil {
				return source, err
			}
		}
	}
	return "", nil
}

// sensorMoves returns nil if no feature has sensors.
func (s featureSet) sensorMoves() api.SensorMoves {
	for _, h := range s {
		if h.SensorMoves != nil {
			return h.SensorMoves
		}
	}
	return nil
}

func (s featureSet) hasImages() bool {
	return slices.ContainsFunc(s, func(h *Hooks) bool { return h.HasImages != nil && h.HasImages() })
}
