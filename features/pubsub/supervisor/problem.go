package supervisor

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Problem says why the broker does not work as it should.
type Problem struct {
	Since time.Time
	Err   error
	// Running is true if messages pass, but the state cannot be saved.
	Running bool
}

// problemDelay hides what a start or a change of the leader causes anyway.
const problemDelay = 5 * time.Second

// Problem returns what has been wrong for some seconds, or nil.
func (s *Supervisor) Problem() *Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.problem == nil || s.o.Router.Now().Sub(s.problem.Since) < problemDelay {
		return nil
	}
	return s.problem
}

// report notes why the broker cannot start or save. A nil error says that a running broker is well again.
func (s *Supervisor) report(err error) {
	s.mu.Lock()
	p := &Problem{Since: s.o.Router.Now(), Err: err, Running: s.Router() != nil}
	if s.problem != nil {
		p.Since = s.problem.Since
	}
	if s.problem = p; err == nil {
		s.problem = nil
	}
	s.mu.Unlock()
	switch {
	case s.Problem() == nil:
	case p.Running:
		s.warn("cannot save the sessions and retained messages of the mqtt broker; trying again", err)
	default:
		s.warn("cannot start the mqtt broker; trying again", err)
	}
}

type metrics struct{ saves, resets prometheus.Counter }

func newMetrics(r prometheus.Registerer) metrics {
	f := promauto.With(r)
	return metrics{
		saves: f.NewCounter(prometheus.CounterOpts{Name: "gemello_pubsub_saves_total",
			Help: "Transactions in which this node saved the sessions and retained messages of the MQTT broker."}),
		resets: f.NewCounter(prometheus.CounterOpts{Name: "gemello_pubsub_log_resets_total",
			Help: "Times that this node found the MQTT broker's log without the saved position, as after a restore, and dropped all queued messages."}),
	}
}
