package problems

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/problems/causes"
	"github.com/gemello/gemello/internal/nodecall"
)

const (
	// gatherWithin bounds the wait for the parts of the hub.
	gatherWithin = 10 * time.Second
	// cutOffWithin does so while some parts are known not to answer, because the list matters most then.
	cutOffWithin = time.Second
)

// healthCall asks another node for the components that are not available.
var healthCall = nodecall.Call[healthRequest, causes.NodeHealth]{Prefix: `{"unhealthy":`}

type healthRequest struct {
	Unhealthy bool `json:"unhealthy"`
}

func (s *service) answerHealth(healthRequest) (causes.NodeHealth, error) {
	return s.ownHealth(), nil
}

// gather asks the parts of the hub side by side. It also returns why some have not answered.
func (s *service) gather(ctx context.Context, c *rest.Call) (f *causes.Facts, unchecked map[string]string) {
	own := s.ownHealth()
	within := gatherWithin
	if own.IsCutOff() {
		within = cutOffWithin
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()

	var all sync.WaitGroup
	var mu sync.Mutex
	unchecked = map[string]string{}
	ask := func(part string, read func() error) {
		all.Go(func() {
			if err := read(); err != nil && !errors.Is(err, rest.ErrNotYet) {
				mu.Lock()
				defer mu.Unlock()
				unchecked[part] = whyUnchecked(c, err)
			}
		})
	}

	// Each function sets other fields of the facts.
	f = &causes.Facts{Now: s.p.Clock.Now()}
	isHub, seesHub := !s.p.IsGateway(), c.Group == nil
	ask("rejected clients", func() error { return s.readRefusals(ctx, c, f) })
	if isHub {
		ask("alarm rules", func() error { return s.readRules(ctx, c, f) })
		ask("latest values", func() error { return s.readFleet(ctx, c, &f.Fleet) })
	}
	if seesHub {
		ask("nodes", func() error { return s.readNodes(ctx, own, f) })
		ask("pipelines", func() error {
			return s.get(ctx, c, "pipelines", nil, &struct{ Pipelines *[]causes.Pipeline }{&f.Pipelines})
		})
	}
	if seesHub && isHub {
		ask("sinks", func() error { return s.readSinks(ctx, c, f) })
		ask("backups", func() error { return s.get(ctx, c, "backups", nil, &f.Backups) })
	}
	all.Wait()

	// These questions depend on the answers above. A sensor's gateway may be outside a limited user's group.
	if seesHub && isHub {
		s.findOfflineGateways(ctx, f)
		s.readHistory(ctx, c, f)
	}
	return f, unchecked
}

func whyUnchecked(c *rest.Call, err error) string {
	if c.Group != nil || errors.Is(err, context.DeadlineExceeded) { // an error can name any device
		return "the hub did not answer in time"
	}
	return err.Error()
}

// get decodes the answer of another admin call.
func (s *service) get(ctx context.Context, c *rest.Call, path string, query url.Values, into any) error {
	answer, err := s.admin.Get(ctx, c, query, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(answer, into)
}

func (s *service) readRules(ctx context.Context, c *rest.Call, f *causes.Facts) error {
	return s.get(ctx, c, "alarm-rules", nil, &struct {
		Rules *[]causes.Rule
		Sinks *[]string
	}{&f.Rules, &f.AlarmSinks})
}

func (s *service) readSinks(ctx context.Context, c *rest.Call, f *causes.Facts) error {
	if err := s.get(ctx, c, "sinks", nil, &struct{ Sinks *[]causes.Sink }{&f.Sinks}); err != nil {
		return err
	}
	s.retries.subtract(f.Sinks)
	return nil
}

func (s *service) readRefusals(ctx context.Context, c *rest.Call, f *causes.Facts) error {
	return s.get(ctx, c, "refusals", url.Values{"scope": {"cluster"}}, &struct{ Refusals *[]api.RefusedSignIn }{&f.Refusals})
}

// readNodes reads the health of all nodes.
func (s *service) readNodes(ctx context.Context, own causes.NodeHealth, f *causes.Facts) error {
	others, silent, err := healthCall.AskAll(ctx, s.p.Actors, healthRequest{Unhealthy: true})
	f.Nodes = append(others, own)
	slices.SortFunc(f.Nodes, func(a, b causes.NodeHealth) int { return strings.Compare(a.Node, b.Node) })

	// A node that is known to be down has its problem already.
	silent = slices.DeleteFunc(silent, func(node string) bool {
		return slices.ContainsFunc(own.Components, func(c api.Component) bool { return c.Name == "node "+node })
	})
	if err == nil && len(silent) > 0 {
		return errors.New("these nodes did not respond: " + strings.Join(silent, ", "))
	}
	return err
}

// ownHealth returns the health of this node. A hub that only this machine can reach is a trial, on which
// nobody counts on the listeners that an ordinary user cannot open.
func (s *service) ownHealth() causes.NodeHealth {
	h := causes.HealthOf(s.p.Node, s.admin.Components())
	if s.p.Config.LoopbackOnly() {
		h.Components = slices.DeleteFunc(h.Components, func(c api.Component) bool { return c.Name == "https" || c.Name == "amqps" })
	}
	return h
}

// readHistory reads the history's own problems, if its component is not available. That may take a
// request to a bucket.
func (s *service) readHistory(ctx context.Context, c *rest.Call, f *causes.Facts) {
	isFailing := slices.ContainsFunc(f.Nodes, func(h causes.NodeHealth) bool {
		return slices.ContainsFunc(h.Components, func(c api.Component) bool { return c.Name == "history" })
	})
	if isFailing {
		_ = s.get(ctx, c, "history", nil, &struct{ Problems *[]causes.HistoryProblem }{&f.History}) // the component remains
	}
}
