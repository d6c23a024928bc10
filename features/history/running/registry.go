package running

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/sql/past"
)

const (
	idLength = 10
	// maxText and maxListed keep a node's answer to another node small.
	maxText   = 4 << 10
	maxListed = 250
)

// The states of a query.
const (
	Waiting = "waiting"
	Running = "running"
)

// Query describes a query to an admin.
type Query struct {
	ID            string    `json:"id"`
	Node          string    `json:"node"`
	User          string    `json:"user"`
	Origin        string    `json:"origin"`
	Client        string    `json:"client,omitempty"`
	Text          string    `json:"text"`
	TextTruncated bool      `json:"textTruncated,omitempty"`
	State         string    `json:"state"`
	Started       time.Time `json:"started"`
	ElapsedMs     int64     `json:"elapsedMs"`
	TimeoutMs     int64     `json:"timeoutMs"`
	Done          float64   `json:"done"` // the share of the records that has been read, from 0 to 1
}

// Options configure a Registry. All but Peers and Registerer are required.
type Options struct {
	Node string
	// Timeout is the setting history.query_timeout.
	Timeout time.Duration
	Peers   nodecall.Peers
	// Audit appends records to the audit trail.
	Audit      func(context.Context, ...device.SettingChange) error
	Now        func() time.Time
	Registerer prometheus.Registerer
}

// Registry has the queries of a node. It is safe for concurrent use. The pool in which the queries wait
// for their places limits the number of entries.
type Registry struct {
	o      Options
	active *prometheus.GaugeVec

	mu      sync.Mutex // guards entries, and the field query of each entry
	entries map[string]*Entry
}

// New returns a registry and registers its metrics.
func New(o Options) (*Registry, error) {
	r := &Registry{o: o, entries: map[string]*Entry{}, active: prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "gemello_sql_active_queries", Help: "SQL queries over the past that have not ended, by state: running, or waiting for a place.",
	}, []string{"state"})}
	r.active.WithLabelValues(Waiting)
	r.active.WithLabelValues(Running)
	if o.Registerer != nil {
		if err := o.Registerer.Register(r.active); err != nil {
			return nil, fmt.Errorf("cannot register the metrics of queries: %w", err)
		}
	}
	return r, nil
}

// Entry is a query in a registry.
type Entry struct {
	registry *Registry
	stop     context.CancelCauseFunc
	timer    *time.Timer
	query    Query
}

// Add lists a query as waiting. It returns a context that ends when the query reaches its time limit or an
// admin cancels the query; see [Stopped]. The caller must close the entry.
func (r *Registry) Add(ctx context.Context, t *pastsql.Task) (context.Context, *Entry) {
	limit := r.o.Timeout
	if t.Timeout > 0 {
		limit = min(limit, t.Timeout)
	}
	e := &Entry{registry: r, query: Query{
		ID: strings.ToLower(rand.Text()[:idLength]), Node: r.o.Node, User: t.User.Name, Origin: t.Origin, Client: t.Client,
		Text: strings.ToValidUTF8(t.Text[:min(len(t.Text), maxText)], ""), TextTruncated: len(t.Text) > maxText,
		State: Waiting, Started: r.o.Now().UTC(), TimeoutMs: limit.Milliseconds(),
	}}
	ctx, e.stop = context.WithCancelCause(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	e.timer = time.AfterFunc(limit, func() { e.stop(e.timeoutError(limit)) })
	r.entries[e.query.ID] = e
	r.active.WithLabelValues(Waiting).Inc()
	return ctx, e
}

func (e *Entry) timeoutError(limit time.Duration) error {
	r := e.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.query.State == Waiting {
		return fmt.Errorf("the query did not start within its time limit of %s, because other queries keep the node busy; "+
			"try again later, or ask an admin to check them with gemello sql list%.0w", duration.Format(limit), rest.ErrQueryTimeout)
	}
	raise := "ask an admin to raise history.query_timeout"
	if limit < r.o.Timeout {
		raise = "raise the query's timeout, up to " + duration.Format(r.o.Timeout)
	}
	return fmt.Errorf("the query did not finish within its time limit of %s; choose a shorter time range, select fewer devices or rows, or %s%.0w",
		duration.Format(limit), raise, rest.ErrQueryTimeout)
}

// Stopped returns the error for the client if a time limit or an admin has ended ctx, and otherwise nil.
func Stopped(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, rest.ErrQueryTimeout) || errors.Is(cause, rest.ErrQueryCanceled) {
		return cause
	}
	return nil
}

// Admitted records that the query has got its place.
func (e *Entry) Admitted() {
	r := e.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	e.query.State = Running
	r.active.WithLabelValues(Waiting).Dec()
	r.active.WithLabelValues(Running).Inc()
}

// Report records the progress of the query.
func (e *Entry) Report(p past.Progress) {
	e.registry.mu.Lock()
	defer e.registry.mu.Unlock()
	e.query.Done = float64(p.Read) / float64(max(p.Total, p.Read, 1))
}

// Finish takes the query off the list and lifts its time limit, while its client downloads the result.
func (e *Entry) Finish() {
	r := e.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.timer.Stop(); r.entries[e.query.ID] == e {
		delete(r.entries, e.query.ID)
		r.active.WithLabelValues(e.query.State).Dec()
	}
}

// Close is like Finish, and also ends the query's context. The entry may be nil.
func (e *Entry) Close() {
	if e != nil {
		e.Finish()
		e.stop(nil)
	}
}

// describeLocked returns the entry's query as it is now.
func (e *Entry) describeLocked() Query {
	q := e.query
	q.ElapsedMs = max(e.registry.o.Now().Sub(q.Started).Milliseconds(), 0)
	return q
}

// own returns the queries of this node.
func (r *Registry) own() List {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]Query, 0, len(r.entries))
	for _, e := range r.entries {
		all = append(all, e.describeLocked())
	}
	sortQueries(all)
	return List{Queries: all[:min(len(all), maxListed)], Omitted: max(len(all)-maxListed, 0)}
}

// sortQueries puts the running queries first, and the oldest first within each state.
func sortQueries(all []Query) {
	slices.SortFunc(all, func(a, b Query) int {
		return cmp.Or(cmp.Compare(a.State, b.State), a.Started.Compare(b.Started), cmp.Compare(a.ID, b.ID))
	})
}

// cancelOwn cancels a query of this node. It returns a list with that query, or an empty list.
func (r *Registry) cancelOwn(id string) List {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[id]
	if e == nil {
		return List{}
	}
	e.stop(fmt.Errorf("an admin has canceled the query; ask the admin before you run the query again%.0w", rest.ErrQueryCanceled))
	return List{Queries: []Query{e.describeLocked()}}
}
