package leader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/nodecall"
)

const (
	// callTimeout bounds a call, which may have to wait for a new leader. attemptTimeout bounds each attempt.
	callTimeout    = 20 * time.Second
	attemptTimeout = 5 * time.Second
	// maxCallPause is the longest pause between two attempts.
	maxCallPause = 500 * time.Millisecond
)

// The operations. Each one can be repeated without harm.
const opStatus, opRequest, opCancel = "status", "request", "cancel"

// leaderCall reaches the service of the node that runs the repairs.
var leaderCall = nodecall.Call[call, answer]{Prefix: `{"repairs":`}

// call is a call of the leader. Its JSON is sent between nodes, as is that of an answer.
type call struct {
	Op       string             `json:"repairs"`
	Pipeline string             `json:"pipeline,omitempty"` // empty for the status of all pipelines
	Repair   pipelineapi.Repair `json:"repair,omitzero"`
}

type answer struct {
	// Retry says that no leader has taken the call. Failure is the reason, if there is more to it than a start.
	Retry    bool                                 `json:"retry,omitempty"`
	Failure  string                               `json:"failure,omitempty"`
	Refusal  string                               `json:"refusal,omitempty"`
	Statuses map[string]*pipelineapi.RepairStatus `json:"statuses,omitempty"`
}

// ask repeats a call until the leader answers, and returns the status of the call's pipeline.
func (s *Service) ask(ctx context.Context, c call) (*pipelineapi.RepairStatus, error) {
	if !s.o.Pipelines.UsesRepairs() {
		return &pipelineapi.RepairStatus{}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	var a answer
	nodecall.Repeat(ctx, maxCallPause, func() (done bool) {
		a = s.attempt(ctx, c, attemptTimeout)
		return !a.Retry
	})

	switch {
	case a.Refusal != "": // the leader has rejected the call itself
		return nil, fmt.Errorf("%s%.0w", a.Refusal, device.ErrArgument)
	case a.Retry: // no leader has taken the call in time
		reason := cmp.Or(a.Failure, "their node is starting, or another node is taking over")
		return nil, fmt.Errorf("the repairs do not answer: %s; try again later%.0w", reason, device.ErrUnavailable)
	}
	return cmp.Or(a.Statuses[c.Pipeline], &pipelineapi.RepairStatus{}), nil
}

func (s *Service) attempt(ctx context.Context, c call, timeout time.Duration) answer {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if s.o.AskLeader == nil {
		return s.answerHere(ctx, c)
	}

	a, err := leaderCall.Ask(ctx, s.o.AskLeader, c)
	if err != nil {
		s.o.Logger.Debug("cannot reach the node that runs the repairs", "err", err)
		return answer{Retry: true}
	}
	return a
}

// Calls returns the handler for the calls of any node's service.
func (s *Service) Calls() nodecall.Router {
	return nodecall.Router{leaderCall.Handle(func(c call) (answer, error) {
		ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
		defer cancel()
		return s.answerHere(ctx, c), nil
	})}
}

func (s *Service) answerHere(ctx context.Context, c call) answer {
	s.mu.Lock()
	t := s.term
	s.mu.Unlock()
	if t != nil && c.Op != opStatus {
		switch err := t.change(ctx, c); {
		case errors.Is(err, device.ErrArgument), errors.Is(err, device.ErrNoObject):
			return answer{Refusal: err.Error()}
		case err != nil:
			return answer{Retry: true, Failure: err.Error()}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case t == nil || t != s.term:
		return answer{Retry: true, Failure: s.failure}
	case c.Pipeline == "":
		return answer{Statuses: maps.Clone(s.statuses)}
	}
	return answer{Statuses: map[string]*pipelineapi.RepairStatus{c.Pipeline: s.statuses[c.Pipeline]}}
}
