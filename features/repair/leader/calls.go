package leader

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// callTimeout bounds a call, which may have to wait for a new leader. attemptTimeout bounds each attempt.
	callTimeout    = 20 * time.Second
	attemptTimeout = 5 * time.Second
)

// The operations. Each one can be repeated without harm.
const opStatus, opRequest, opCancel = "status", "request", "cancel"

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
	retry := pause.Backoff{First: 25 * time.Millisecond, Max: 500 * time.Millisecond}
	for {
		switch a := s.attempt(ctx, c, attemptTimeout); {
		case a.Refusal != "":
			return nil, fmt.Errorf("%s%.0w", a.Refusal, device.ErrArgument)
		case !a.Retry:
			return cmp.Or(a.Statuses[c.Pipeline], &pipelineapi.RepairStatus{}), nil
		case !retry.Wait(ctx):
			reason := cmp.Or(a.Failure, "their node is starting, or another node is taking over")
			return nil, fmt.Errorf("the repairs do not answer: %s; try again later%.0w", reason, device.ErrUnavailable)
		}
	}
}

func (s *Service) attempt(ctx context.Context, c call, timeout time.Duration) (a answer) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if s.o.AskLeader == nil {
		return s.answerHere(ctx, c)
	}
	body, err := json.Marshal(c)
	if err == nil {
		body, err = s.o.AskLeader(ctx, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &a)
	}
	if err != nil {
		s.o.Logger.Debug("cannot reach the node that runs the repairs", "err", err)
		return answer{Retry: true}
	}
	return a
}

// Answer answers a call of any node's service. It returns false if the body is of another kind.
func (s *Service) Answer(body []byte) (reply []byte, ok bool, err error) {
	var c call
	if json.Unmarshal(body, &c) != nil || c.Op == "" {
		return nil, false, nil //nolint:nilerr // another feature can decode the body
	}
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	reply, err = json.Marshal(s.answerHere(ctx, c))
	return reply, true, err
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
