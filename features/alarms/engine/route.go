package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/nodecall"
)

const (
	// maxAskPause is the longest pause before a request that found no owner is repeated.
	maxAskPause = 250 * time.Millisecond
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
	opSave           = "save"
)

// ownerCall reaches the engine of the node that runs the rules.
var ownerCall = nodecall.Call[request, response]{Prefix: `{"alarms":`}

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

	// A second try in the same session would not return the announcements of a lost answer.
	onlyOnce := q.Inquiry.Session != ""

	var r response
	nodecall.Repeat(within, maxAskPause, func() (done bool) {
		if e.owns() {
			r = e.answerInGroup(within, q)
		} else {
			r = e.forward(within, q)
		}
		return !r.Retry || onlyOnce
	})

	if r.Retry {
		return response{}, cmp.Or(ctx.Err(), errNoAnswer)
	}
	return r, r.err()
}

func (e *Engine) forward(ctx context.Context, q *request) response {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()

	r, err := ownerCall.Ask(ctx, e.o.AskOwner, q.toWire())
	if err != nil {
		e.o.Logger.Debug("cannot reach the node that runs the alarm rules", "err", err)
		return response{Retry: true}
	}
	return r
}

// Calls returns the handler for the requests of other nodes' engines.
func (e *Engine) Calls() nodecall.Router { return nodecall.Router{ownerCall.Handle(e.answerForwarded)} }

func (e *Engine) answerForwarded(q request) (response, error) {
	if !e.owns() {
		return response{Retry: true}, nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), forwardTimeout)
	defer cancel()
	return e.answerInGroup(ctx, new(q.fromWire())), nil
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
