package engine

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// askAgainAfter is the pause before a request that found no owner is repeated.
	askAgainAfter = 25 * time.Millisecond
	// forwardTimeout bounds one try on another node, which may be frozen.
	forwardTimeout = 5 * time.Second
	// maxCalls is how many requests may wait for the term.
	maxCalls = 1024
)

// The operations. Each one can be repeated without harm.
const (
	opList           = "list"
	opStatus         = "status"
	opAcknowledge    = "acknowledge"
	opAcknowledgeAll = "acknowledge-all"
	opClear          = "clear"
	opMute           = "mute"
	opAnnounce       = "announce"
	opSync           = "sync"
)

// request is a call of a method of the engine. Its JSON is sent between nodes.
type request struct {
	Op      string         `json:"alarms"`
	Filter  tracker.Filter `json:"filter,omitzero"`
	Rule    string         `json:"rule,omitempty"`
	Key     string         `json:"key,omitempty"`
	By      string         `json:"by,omitempty"`
	Note    string         `json:"note,omitempty"`
	For     time.Duration  `json:"for,omitempty"`
	Since   time.Time      `json:"since,omitzero"`
	Inquiry alarm.Inquiry  `json:"inquiry,omitzero"`
	// Group is the condition of a group of devices, to which a request about alarms is limited.
	Group   string          `json:"group,omitempty"`
	members tracker.Members // of Group, on the node that answers
}

type response struct {
	// Retry says that the node does not run the rules at the moment.
	Retry bool `json:"retry,omitempty"`
	// Error is the text of an error, and Code is its key in errorCodes.
	Error string `json:"error,omitempty"`
	Code  string `json:"code,omitempty"`

	Page   tracker.Page  `json:"page,omitzero"`
	Status Status        `json:"status,omitzero"`
	Alarm  alarm.Alarm   `json:"alarm,omitzero"`
	Count  int           `json:"count,omitempty"`
	More   bool          `json:"more,omitempty"`
	Until  time.Time     `json:"until,omitzero"`
	Events []alarm.Event `json:"events,omitempty"`
}

// errorCodes returns the errors that keep their identity between nodes.
func errorCodes() map[string]error {
	return map[string]error{"no-rule": tracker.ErrNoRule, "not-active": tracker.ErrNotActive, "no-memory": tracker.ErrNoMemory, "unavailable": ErrUnavailable}
}

// fail puts an error, which may be nil, into the response.
func (r *response) fail(err error) {
	if err == nil {
		return
	}
	r.Error = err.Error()
	for code, sentinel := range errorCodes() {
		if errors.Is(err, sentinel) {
			r.Code = code
		}
	}
}

func (r *response) err() error {
	if r.Error == "" {
		return nil
	}
	if sentinel := errorCodes()[r.Code]; sentinel != nil {
		return fmt.Errorf("%s%.0w", r.Error, sentinel)
	}
	return errors.New(r.Error)
}

var errNoAnswer = fmt.Errorf("the node that runs the alarm rules did not answer in time, usually because it is starting or another node is taking over; try again in a few seconds%.0w", ErrUnavailable)

// ask has the owner answer a request, and repeats the request through a failover.
func (e *Engine) ask(ctx context.Context, q *request, timeout time.Duration) (response, error) {
	within, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	retry := pause.Backoff{First: askAgainAfter, Max: 10 * askAgainAfter}
	for {
		var r response
		if e.owns() {
			r = e.answerInGroup(within, q)
		} else {
			r = e.forward(within, q)
		}
		if !r.Retry {
			return r, r.err()
		}
		// A second try in the same session would not return the announcements of a lost answer.
		if q.Inquiry.Session != "" || !retry.Wait(within) {
			return response{}, cmp.Or(ctx.Err(), errNoAnswer)
		}
	}
}

func (e *Engine) forward(ctx context.Context, q *request) (r response) {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	body, err := json.Marshal(q.toWire())
	if err == nil {
		body, err = e.o.AskOwner(ctx, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &r)
	}
	if err != nil {
		e.o.Logger.Debug("cannot reach the node that runs the alarm rules", "err", err)
		return response{Retry: true}
	}
	return r
}

// Answer answers a request of another node's engine. It returns false if the request is of another kind.
func (e *Engine) Answer(body []byte) (answer []byte, ok bool, err error) {
	var q request
	if json.Unmarshal(body, &q) != nil || q.Op == "" {
		return nil, false, nil //nolint:nilerr // another feature can decode the request
	}
	ctx, cancel := context.WithTimeout(context.Background(), forwardTimeout)
	defer cancel()
	r := response{Retry: true}
	if e.owns() {
		r = e.answerInGroup(ctx, new(q.fromWire()))
	}
	answer, err = json.Marshal(r)
	return answer, true, err
}

// answerHere answers a request on the node that should run the rules.
func (e *Engine) answerHere(ctx context.Context, q *request) (r response) {
	defer e.calls.Add(-1)
	if e.calls.Add(1) > maxCalls {
		e.metrics.busy.Inc()
		r.fail(fmt.Errorf("%d requests about alarms are already waiting; try again later%.0w", maxCalls, ErrUnavailable))
		return r
	}
	if q.Op == opSync && e.o.Rules.CatchUp(ctx) != nil {
		return response{Retry: true}
	}
	if (q.Op == opList || q.Op == opStatus) && e.o.Trouble != nil {
		if trouble := e.o.Trouble(); trouble != nil {
			return e.answerFromStored(ctx, q, trouble)
		}
	}
	e.mu.Lock()
	front, dormant, failure := e.desk, e.dormant, e.failure
	e.mu.Unlock()
	switch {
	case front != nil:
		return front.call(ctx, q)
	case failure != nil && q.Op == opStatus:
		r.Status.Problem = failure.text()
	case failure != nil:
		r.fail(fmt.Errorf("%s%.0w", failure.text(), ErrUnavailable))
	case dormant && !e.hasRules():
		r = answerFrom(tracker.New(tracker.Options{}), q, e.now())
	default:
		r.Retry = true
	}
	return r
}
