package problems

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/warning"
)

const (
	// lookEvery is how often a node derives the list for its metric.
	lookEvery = time.Minute
	// followEvery is how often it does so while a problem is dismissed, to notice that problem's end.
	followEvery = 10 * time.Second
)

// Feature returns the feature.
func Feature() hub.Feature {
	return hub.Feature{Name: "problems", Open: open}
}

// service derives the list of problems, and keeps the dismissals.
type service struct {
	p     *hub.Parts
	admin *api.Admin // set before the node serves
	count *prometheus.GaugeVec

	fleet   fleetCache
	retries retries
}

func open(p *hub.Parts) (*hub.Hooks, error) {
	s := &service{p: p, retries: retries{since: p.Clock.Now()}}
	s.count = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_problems", Help: "Problems of the hub within the last minute, including dismissed problems. Each node reports those of the whole hub.",
	}, []string{"severity"})
	p.Registerer.MustRegister(s.count)

	return &hub.Hooks{
		AdminRoutes: func(a *api.Admin) []rest.Route {
			s.admin = a
			return s.routes()
		},
		Calls: nodecall.Router{healthCall.Handle(s.answerHealth)},
		Run:   s.run,
	}, nil
}

// run looks at the problems while nobody asks for them.
func (s *service) run(ctx context.Context) {
	for waited := lookEvery; pause.Tick(ctx, followEvery); {
		waited += followEvery
		if waited >= lookEvery || len(s.dismissals()) > 0 {
			waited = 0
			s.list(ctx, s.admin.OwnCall(ctx))
		}
	}
}

// list returns the problems that a caller may see. A complete list of the whole hub also brings the
// metric and the dismissals up to date.
func (s *service) list(ctx context.Context, c *rest.Call) problemapi.List {
	// The dismissals come first, or one that is newer than the facts could seem to have lost its problem.
	dismissals := s.currentDismissals(ctx)
	facts, unchecked := s.gather(ctx, c)
	all := facts.Problems()

	if c.Group == nil {
		s.setMetric(all)
		if len(unchecked) == 0 && facts.IsSettled() {
			s.follow(ctx, dismissals, all)
		}
	}

	list := problemapi.List{Problems: []problemapi.Entry{}, Dismissed: []problemapi.Entry{}, Unchecked: unchecked}
	for _, e := range all {
		d, ok := dismissals[e.ID]
		if !ok || !d.Covers(&e) {
			list.Problems = append(list.Problems, e)
			continue
		}

		e.Dismissal = &problemapi.Signature{At: d.At}
		if c.Group == nil {
			e.Dismissal.By = d.By
		}
		list.Dismissed = append(list.Dismissed, e)
	}
	return list
}

func (s *service) setMetric(all []problemapi.Entry) {
	counts := map[warning.Severity]float64{warning.Critical: 0, warning.Major: 0, warning.Minor: 0}
	for i := range all {
		counts[all[i].Severity]++
	}
	for severity, n := range counts {
		s.count.WithLabelValues(string(severity)).Set(n)
	}
}
