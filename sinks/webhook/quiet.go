package webhook

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sinks/rows"
)

const (
	maxQuiet     = 30 * 24 * time.Hour // less than the retention of the journal's topic
	maxQuietKeys = 100_000
	// warningTime is how long a warning is shown after its cause last occurred.
	warningTime = 10 * time.Minute
)

// quietKey is the hash of an alert's key, so that a long key takes no more memory than a short one.
type quietKey [16]byte

// posting records that an alert was posted.
type posting struct {
	key quietKey
	at  int64 // Unix time in milliseconds
}

// quiet lets one alert for each key pass in a period.
//
// The period begins when the receiver has accepted an alert, so an alert that fails is never the
// reason why another one is left out. Each posting is then appended to a journal, which every node
// reads before it posts. That makes the period hold after a restart or a failover, and for a key
// that occurs in the partitions of several nodes. Reading the sink's topic again could not replace
// the journal: whether a row was posted depends on all earlier rows of its key, and on the clock.
//
// When in doubt, quiet lets the alert pass: if there are too many keys, or if a node dies between
// a post and its entry in the journal.
type quiet struct {
	period  time.Duration
	columns []string // none: the record's key
	maxKeys int
	journal *journal
	now     func() time.Time

	mu        sync.Mutex
	last      map[quietKey]int64         // the time of each key's last posting
	order     []posting                  // oldest first; may include postings that were superseded
	inFlight  map[quietKey]chan struct{} // closed when the post has ended
	overflow  time.Time                  // when a key was last forgotten early
	missing   string                     // a key column that a row did not have
	missingAt time.Time
}

func newQuiet(period string, columns []string, o SinkOptions) (*quiet, error) {
	d, err := duration.Parse(period)
	if err != nil || d <= 0 || d > maxQuiet {
		return nil, fmt.Errorf("the quiet time %q, during which repeated alerts are suppressed, must be a positive duration of at most 30d, such as 10m", period)
	}
	return &quiet{
		period: d, columns: columns, maxKeys: maxQuietKeys, journal: newJournal(o, d), now: o.Now,
		last: map[quietKey]int64{}, inFlight: map[quietKey]chan struct{}{},
	}, nil
}

// pass calls post, unless an alert with the same key was posted within the period. It reports
// whether post was called and has succeeded.
func (q *quiet) pass(ctx context.Context, sinkID string, a *alert, post func() error) (posted bool, err error) {
	key := q.keyOf(a)
	release, err := q.lock(ctx, key)
	if err != nil {
		return false, err
	}
	defer release()
	// A retried alert is old, so it silences only other retried alerts.
	silenced := key
	if a.retried {
		silenced[0] ^= 0xff
	}
	if q.isQuiet(key) || q.isQuiet(silenced) {
		return false, nil
	}
	if err := q.journal.read(ctx, sinkID, q.remember); err != nil {
		return false, err
	}
	if q.isQuiet(key) || q.isQuiet(silenced) {
		return false, nil
	}
	if err := post(); err != nil {
		return false, err
	}
	p := posting{silenced, q.now().UnixMilli()}
	q.remember(p)
	q.journal.append(ctx, sinkID, p)
	return true, nil
}

// keyOf returns the hash of the key columns, or else of the record's key. A record without a key
// is identified by its device.
func (q *quiet) keyOf(a *alert) quietKey {
	h := sha256.New()
	add := func(text []byte) { fmt.Fprintf(h, "%d:%s", len(text), text) }
	for _, name := range q.columns {
		v, found := a.Column(name)
		if !found {
			q.mu.Lock()
			q.missing, q.missingAt = name, q.now()
			q.mu.Unlock()
		}
		if v.Kind == rows.Null {
			v.Text = nil
		}
		add(v.Text)
	}
	if len(q.columns) == 0 {
		key := a.Record.Key
		if len(key) == 0 {
			device, _ := a.Column("deviceId")
			key = device.Text
		}
		add(key)
	}
	return quietKey(h.Sum(nil))
}

// lock waits until no other partition posts an alert with the key. The caller calls release.
func (q *quiet) lock(ctx context.Context, key quietKey) (release func(), err error) {
	for {
		q.mu.Lock()
		done, busy := q.inFlight[key]
		if !busy {
			done = make(chan struct{})
			q.inFlight[key] = done
		}
		q.mu.Unlock()
		if !busy {
			return func() {
				q.mu.Lock()
				defer q.mu.Unlock()
				delete(q.inFlight, key)
				close(done)
			}, nil
		}
		select {
		case <-done:
		case <-ctx.Done():
			return nil, fmt.Errorf("cannot send the alert yet, because the webhook has not answered an earlier alert with the same key: %w", ctx.Err())
		}
	}
}

func (q *quiet) isQuiet(key quietKey) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	at, ok := q.last[key]
	return ok && q.within(at)
}

// within reports whether the period of a posting includes the present. The posting may lie in the
// future, because clocks differ and are set back, but that silences a key for two periods at most.
func (q *quiet) within(at int64) bool { return q.now().Sub(time.UnixMilli(at)).Abs() < q.period }

// remember adds a posting, and forgets the postings that have expired or exceed the limit.
func (q *quiet) remember(p posting) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if last, ok := q.last[p.key]; !q.within(p.at) || ok && last >= p.at && q.within(last) {
		return
	}
	q.last[p.key], q.order = p.at, append(q.order, p)
	for len(q.order) > 0 && (len(q.order) > q.maxKeys || !q.within(q.order[0].at)) {
		oldest := q.order[0]
		q.order = q.order[1:]
		if q.last[oldest.key] != oldest.at {
			continue
		}
		delete(q.last, oldest.key)
		if q.within(oldest.at) {
			q.overflow = q.now()
		}
	}
}

func (q *quiet) warnings() (all []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.now().Sub(q.overflow) < warningTime {
		all = append(all, fmt.Sprintf("more than %d keys have had an alert within the quiet time, so the oldest keys may be posted again early; choose a key with fewer values", q.maxKeys))
	}
	if q.now().Sub(q.missingAt) < warningTime {
		all = append(all, fmt.Sprintf("some rows do not have the key column %q, so these rows share one quiet time; check the column's name", q.missing))
	}
	return all
}
