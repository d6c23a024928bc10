package api

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// maxBehind is how far behind the end of its topic a stream may be. A reader that is slower
// than the topic for longer is shown what comes now, and how much was left out.
const maxBehind = time.Second

// topicFollower puts the records of a topic into a feed.
//
// What was there when it began is never left out: the log keeps it until the client takes it.
// From then on the follower looks at how long ago it last had all that the log had. After
// maxBehind it counts records instead of putting them, which is much faster than any client,
// until it is at the end again.
//
// Why not drop what finds the feed full: a burst of a fetch fills it as well, although the
// client reads it within milliseconds.
type topicFollower struct {
	ctx   context.Context
	feed  *liveFeed
	rate  recordRate
	left  prometheus.Counter // records that were left out
	at    partitionOffsets   // what is read next
	begun bool               // what was there is out
	since time.Time          // when reading what was there began

	behind   time.Time // until when the feed may be waited for; zero: at the end of the log
	skipping bool
}

// followTopics puts the records of a topic into a feed, and those of another one that is made under
// the same name after it was deleted.
func (a *Admin) followTopics(ctx context.Context, c *rest.Call, q *topicQuery, f *liveFeed) error {
	if err := a.permitView(c, users.ReadTopics, q.Topic); err != nil {
		return err
	}
	for again := false; ; again = true {
		err := a.followTopic(ctx, c, q, f, again)
		if !errors.Is(err, device.ErrNoObject) {
			return err
		}
		if err := f.put(ctx, a.errorJSON(c, err), ""); err != nil {
			return err
		}
		f.resume = ""
		err = every(ctx, topicEvery, func() error {
			if err := a.o.Topics.Find(ctx, q.Topic); !errors.Is(err, device.ErrNoObject) {
				return cmp.Or(err, errFound)
			}
			return nil
		})
		if !errors.Is(err, errFound) {
			return err
		}
	}
}

var errFound = errors.New("the topic exists")

// topicEvery is how often a page looks for a topic that is missing.
const topicEvery = 2 * time.Second

func (a *Admin) followTopic(ctx context.Context, c *rest.Call, q *topicQuery, f *liveFeed, again bool) error {
	r, err := q.request()
	if err != nil {
		return err
	}
	r.Follow, r.FromStart = true, r.FromStart || again && r.Last == 0
	if f.resume != "" {
		at, err := device.ParsePositions(f.resume)
		if err != nil {
			return err
		}
		// A partition that the position does not have was made since.
		r.From, r.Last, r.Since, r.FromStart = make(map[int32]int64, len(at)), 0, time.Time{}, true
		for _, p := range at {
			r.From[p.Partition] = p.Next
		}
	}
	places, err := a.openReader(ctx, &r, q.Where)
	if err != nil {
		return err
	}
	defer places.release()
	finding, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	if err := a.o.Topics.Find(finding, r.Topic); err != nil {
		return err
	}
	// The topic may have become that of alarm events while the feed waited for it.
	if err := a.permitView(&rest.Call{User: a.withAlarmTopics(c.User)}, users.ReadTopics, q.Topic); err != nil {
		return err
	}
	view, err := a.openView(finding, c, r.Topic)
	if err != nil {
		return err
	}
	defer view.close()
	t := &topicFollower{ctx: ctx, feed: f, rate: recordRate{rate: q.Rate}, left: a.Metrics.Skipped, since: time.Now()}
	r.Progress = func(p TailProgress) error {
		places.search.Release()
		return t.progress(p)
	}
	r.Rest = func() time.Duration { return t.rate.rest(time.Now()) }
	view.limit(&r)
	return a.o.Topics.Tail(ctx, r, func(record *TopicRecord) error {
		if record = view.show(record); record == nil {
			return nil
		}
		return t.record(record)
	})
}

func (t *topicFollower) record(r *TopicRecord) error {
	now := time.Now()
	t.at.move(r.Partition, r.Offset+1)
	if t.begun && t.behind.IsZero() {
		t.behind = now.Add(maxBehind)
	}
	// The newest records come before the first progress, and are as many as were asked for.
	if t.skipping || t.at.known() && !t.rate.pass(now) {
		t.skip(1, now)
		return nil
	}
	line, position := recordLine(r), t.at.short()
	for !t.feed.offer(line, position) {
		wait := maxBehind
		if t.begun {
			if wait = t.behind.Sub(now); wait <= 0 {
				t.skipping = true
				t.skip(1, now)
				return nil
			}
		}
		if err := t.feed.await(t.ctx, wait); err != nil {
			return err
		}
		now = time.Now()
	}
	return nil
}

func (t *topicFollower) skip(n int64, now time.Time) {
	if n > 0 {
		t.feed.skip(n, now)
		t.left.Add(float64(n))
	}
}

func (t *topicFollower) progress(p TailProgress) error {
	now := time.Now()
	t.at.join(p.Next)
	t.skip(p.Skipped, now)
	t.feed.move(t.at.text())
	if p.Begun && !t.begun {
		// What came meanwhile is read in less time than that took, by a reader that keeps up.
		t.begun, t.behind = true, now.Add(max(maxBehind, now.Sub(t.since)))
		if err := t.feed.put(t.ctx, []byte(`{"end":true}`), ""); err != nil {
			return err
		}
	}
	if p.AtEnd {
		t.behind, t.skipping = time.Time{}, false
	}
	return nil
}
