package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

const (
	// callsPerRound is how many waiting requests are taken at once, so that they share a commit or a result.
	callsPerRound = 128
	// readTime is how long a term answers reads without evaluating rules. It then takes no read for
	// restFactor times as long as it has worked on reads.
	readTime   = 10 * time.Millisecond
	restFactor = 3
	// maxAnswers is how many different answers to reads a term keeps, until its alarms change.
	maxAnswers = 8
)

// desk is where other goroutines hand their requests to a term.
type desk struct {
	reads, changes chan *call
	closed         chan struct{}
}

type call struct {
	*request
	abandoned <-chan struct{}
	reply     chan response // has room for the response
	response  response      // of a change, until the commit
	changes   uint64        // of a sync: the number of the last change of a rule that it waits for
}

func (d *desk) call(ctx context.Context, q *request) response {
	c, queue := &call{request: q, abandoned: ctx.Done(), reply: make(chan response, 1)}, d.changes
	if q.Op == opList || q.Op == opStatus {
		queue = d.reads
	}
	for {
		select {
		case queue <- c:
			queue = nil
		case r := <-c.reply:
			return r
		case <-ctx.Done():
			return response{Retry: true}
		case <-d.closed:
			if len(c.reply) == 0 {
				return response{Retry: true}
			}
		}
	}
}

// frontDesk is the part of a term that answers requests.
type frontDesk struct {
	front       *desk
	unconfirmed []*call // changes that wait for the next commit
	syncs       []*call
	answers     map[string]response // to reads, by request
	readsAt     time.Time           // no read is taken before this time
}

func (t *term) openDesk() {
	t.front = &desk{reads: make(chan *call), changes: make(chan *call), closed: make(chan struct{})}
	t.answers = map[string]response{}
	t.locked(func() { t.desk = t.front })
}

func (t *term) closeDesk() {
	if t.front != nil {
		t.locked(func() { t.desk, t.trouble = nil, nil })
		close(t.front.closed)
	}
}

// reads returns the channel of reads, or nil while the term rests from them.
func (t *term) reads() chan *call {
	if time.Now().Before(t.readsAt) {
		return nil
	}
	return t.front.reads
}

// waiting returns a request that is waiting in a queue, or nil.
func waiting(queue chan *call) *call {
	select {
	case c := <-queue:
		return c
	default:
		return nil
	}
}

// takeChanges applies a request and those that wait behind it. The next commit confirms them.
func (t *term) takeChanges(ctx context.Context, c *call) {
	for n := 1; c != nil; n++ {
		if c.Op == opSync {
			t.readRules(ctx, nil)
			c.changes = t.changeCount
			t.syncs = append(t.syncs, c)
		} else {
			c.response = answerFrom(t.tracker, c.request, t.now())
			if c.Op == opAnnounce && len(c.Inquiry.Sent)+len(c.Inquiry.Delivered)+len(c.response.Events) == 0 {
				c.reply <- c.response // nothing has changed, and the sinks ask every second
			} else {
				t.unconfirmed = append(t.unconfirmed, c)
			}
		}
		if n == callsPerRound || t.tracker.Pending() >= commitSize {
			return
		}
		c = waiting(t.front.changes)
	}
}

// confirmChanges answers the changes that a commit has stored.
func (t *term) confirmChanges() {
	for _, c := range t.unconfirmed {
		t.metrics.countRepetitions(c.response.Events)
		c.reply <- c.response
	}
	t.unconfirmed = nil
}

// confirm answers the syncs whose changes are in force. A round commits the changes that it makes.
func (t *term) confirm() {
	t.syncs = slices.DeleteFunc(t.syncs, func(c *call) bool {
		select {
		case <-c.abandoned:
			return true
		default:
		}
		done := t.inForce(c.changes) && !t.latest.starting(t.now())
		if done {
			c.reply <- response{}
		}
		return done
	})
}

// takeReads answers a read and some of those that wait behind it.
func (t *term) takeReads(ctx context.Context, c *call) error {
	began := time.Now()
	if t.tracker.Pending() > 0 {
		if err := t.commit(ctx); err != nil {
			return err
		}
	}
	for n := 1; c != nil; n++ {
		r, cached := t.read(c.request)
		c.reply <- r
		// The first result may take long, and the requests behind it often want the same.
		if n == callsPerRound || n > 1 && !cached && time.Since(began) >= readTime {
			break
		}
		c = waiting(t.front.reads)
	}
	t.readsAt = time.Now().Add(restFactor * time.Since(began))
	return nil
}

func (t *term) read(q *request) (r response, cached bool) {
	if q.Group != "" { // the answer also depends on the members, so it is not kept
		r = answerFrom(t.tracker, q, t.now())
		r.Status.Problem = t.problem(t.now()).text()
		return r, false
	}
	key, _ := json.Marshal(q) // texts, numbers and booleans always encode
	if r, cached = t.answers[string(key)]; !cached {
		r = answerFrom(t.tracker, q, t.now())
		if len(t.answers) >= maxAnswers {
			clear(t.answers)
		}
		t.answers[string(key)] = r
	}
	if q.Op == opStatus {
		r.Status = t.explain(r.Status.Rules)
	}
	return r, cached
}

// answerFrom carries out a request on a tracker.
func answerFrom(t *tracker.Tracker, q *request, now windows.Tick) (r response) {
	var err error
	switch q.Op {
	case opList:
		f := q.Filter
		f.Members = q.members
		r.Page = t.List(f, now)
	case opStatus:
		for _, s := range t.StatusOf(q.members, now) {
			r.Status.Rules = append(r.Status.Rules, RuleStatus{RuleStatus: s})
		}
	case opAcknowledge:
		r.Alarm, err = t.Acknowledge(q.members, q.Rule, q.Key, q.By, q.Note, now)
	case opAcknowledgeAll:
		var done bool
		r.Count, done, err = t.AcknowledgeAll(q.members, q.Rule, q.By, q.Note, now)
		r.More = !done
	case opClear:
		r.Alarm, err = t.Clear(q.members, tracker.Clearing{Rule: q.Rule, Key: q.Key, By: q.By, Note: q.Note, Since: q.Since}, now)
	case opMute:
		until := now + windows.Ticks(q.For)
		if err = t.Mute(q.Rule, q.Key, until, now); err == nil && q.For > 0 {
			r.Until = until.Time()
		}
	case opAnnounce:
		r.Events = t.Announce(&q.Inquiry, now)
	case opSync, opSave:
	default:
		err = fmt.Errorf("the node that runs the alarm rules does not know the request %q; check that all nodes run the same version", q.Op)
	}
	r.fail(err)
	return r
}
