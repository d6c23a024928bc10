package panels

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Choices is the kind of job that lists the choices of a variable. Its outcome has the field Choices.
const Choices definition.Kind = "choices"

const (
	// settledAfter is how long after its end a fixed range is taken to be complete.
	settledAfter = time.Minute
	// The least intervals between two runs, for a complete range and for the choices of a variable.
	settledInterval = 5 * time.Minute
	choicesInterval = 30 * time.Second
)

// Fleet runs device queries, from any node of a cluster.
type Fleet interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

// Sources are where jobs get their data.
type Sources struct {
	Past   pastsql.Service
	Fleet  Fleet
	Groups group.Finder
	// Freshness returns when the fields of the types turn stale. If it is nil, no field does.
	Freshness func() query.Freshness
	// MemoBytes limits the partial results that one job keeps for its next run.
	MemoBytes int
}

// Group is the state of a limited user's group when a job is asked for.
type Group struct {
	*group.Group
	// Epoch is that of the group's members, so no result is shown again after one of its devices has left.
	Epoch uint64
	// Size is the number of members.
	Size int
}

// Job is a query with all that its result depends on. It implements results.Job.
type Job struct {
	Sources
	// User is the viewer who has started the job. The caller has checked that this user may run the query.
	User users.User
	// Dashboard is the name of the dashboard that the viewer looks at, for the admins' list of queries.
	Dashboard string
	// Group is the user's group of devices. It is the zero value unless the user is limited.
	Group Group
	Kind  definition.Kind
	definition.Query
	Values definition.Values
	// From and To are the range as the viewer has written it, so a relative range moves with each run. If
	// From is empty, the range has the length Span.
	From, To, Span string
	// Zone is the dashboard's time zone. It is empty for UTC.
	Zone string
	// Last, if it is not empty, is a duration that limits the query to the end of the range.
	Last string
	// Measured and Arrival say which time the query goes by, as in [pastsql.Range].
	Measured, Arrival bool
	// Compare is empty unless the panel compares its values with earlier ones.
	Compare definition.Comparison
	// Edition changes with each import into the history and each deletion from it.
	Edition string
}

// Key returns a text that is equal for jobs with equal results. Rows depend on the user's group, and the
// details in errors and warnings depend on the user's rights.
func (j *Job) Key() string {
	key := fmt.Appendf(nil, "%q %t %t %s %d:%s", j.Edition, j.User.May(users.ReadHub), j.User.May(users.Administer), j.shape(), len(j.Devices), j.Devices)
	if j.User.Limited() {
		key = fmt.Appendf(key, " %q %d", j.User.Devices, j.Group.Epoch)
	}
	if len(j.User.GroupTopics) > 0 { // the two lists decide whether a topic gives all rows
		key = fmt.Appendf(key, " %q %q", j.User.Topics, j.User.GroupTopics)
	}
	if j.SQL != "" {
		key = fmt.Appendf(key, " %d:%s %q %q %q %q %q %t %t %q", len(j.SQL), j.SQL, j.From, j.To, j.Span, j.Zone, j.Last, j.Measured, j.Arrival, j.Compare)
	}
	if j.IsPostgres() { // the table that a name means depends on the user's topics
		key = fmt.Appendf(key, " %s %v %q %q", j.Dialect, j.rendering(), j.User.Role, j.User.Topics)
	}
	for _, name := range slices.Sorted(maps.Keys(j.Values)) {
		key = fmt.Appendf(key, " %s=%#v", name, j.Values[name])
	}
	return string(key)
}

// shape returns the kind, or Table for all kinds whose result is only a list of rows.
func (j *Job) shape() definition.Kind {
	if j.Kind.OverTime() || j.Kind == Choices || j.Kind == definition.Alarms {
		return j.Kind
	}
	return definition.Table
}

// Range returns the time range of the job at a moment.
func (j *Job) Range(now time.Time) (pastsql.Range, error) {
	r, err := pastsql.ParseRange(j.From, j.To, now)
	r.Measured, r.Arrival = j.Measured || j.IsPostgres(), j.Arrival
	if span, invalid := duration.Parse(j.Span); invalid == nil && j.From == "" {
		r.Span = r.WithFromMillis(max(r.ToMillis()-span.Milliseconds(), 0))
	}
	// For a dashboard without a zone, the console sends From, because only it knows the viewer's zone.
	if j.From == "" && definition.IsCalendarRange(j.Span) {
		r.Span = windows.SpanOfMillis(definition.CalendarRange(j.Span, j.Zone, r.ToMillis()))
	}
	if last, invalid := duration.Parse(j.Last); invalid == nil {
		r.Span = r.WithFromMillis(max(r.ToMillis()-last.Milliseconds(), 0))
	}
	return r, err
}

// calendarRange returns the name of the job's range if that begins at midnight, and otherwise "".
func (j *Job) calendarRange() string {
	if j.From == "" && j.Last == "" && definition.IsCalendarRange(j.Span) {
		return j.Span
	}
	return ""
}

// isSettled reports whether a range neither moves nor gets further records. A late upload can add readings
// to any range by measurement.
func (j *Job) isSettled(r pastsql.Range, now time.Time) bool {
	later, err := j.Range(now.Add(time.Second))
	standsStill := err == nil && later == r
	return standsStill && !r.Measured && r.ToMillis() < now.Add(-settledAfter).UnixMilli()
}

// Run implements results.Job.
func (j *Job) Run(ctx context.Context, lane results.Lane, previous any) (results.Outcome, error) {
	if j.SQL == "" {
		return j.runDevices(ctx)
	}
	ctx, place, err := j.Past.Start(ctx, pastsql.Task{User: j.User, Origin: "dashboard", Client: j.Dashboard, Text: j.SQL, Holder: holderOf(lane)})
	if errors.Is(err, rest.ErrQueryCanceled) { // the other lane must not start the query again
		return results.Outcome{}, err
	} else if err != nil {
		return results.Outcome{}, fmt.Errorf("%w%.0w", err, results.ErrNoPlace)
	}
	defer place.Release()
	now := j.Past.Now()
	r, err := j.Range(now)
	if err != nil {
		return results.Outcome{}, err
	}
	earlier, _ := previous.(*state)
	q, err := j.compile(ctx, place, r, earlier.periodsAt(now), now)
	if err != nil {
		return results.Outcome{}, err
	}

	s := j.resume(earlier, q.hash, now)
	s.periods = q.periods
	if j.IsPostgres() {
		place = renderingPlace{place, j.rendering()}
	}
	var outcome results.Outcome
	if j.Kind == Choices {
		outcome, err = runChoices(ctx, place, q, pastsql.Request{Range: r, Memo: &s.memo})
	} else {
		outcome.JSON, err = panelRun{j, place, q}.run(ctx, s, r, now)
	}
	if outcome.Cost = j.Past.Now().Sub(now); err == nil {
		s.succeeded(&outcome, now)
	}
	// Twins change, and a repair can change the rows of a topic in any range.
	canChange := slices.ContainsFunc(q.Sources, func(source string) bool { return source != history.Devices })
	if j.isSettled(r, now) && !q.ReadsClock && !canChange {
		outcome.MinInterval = settledInterval
	}
	outcome.State, outcome.StateBytes = s, s.size()
	return outcome, err
}

// holderOf returns who holds the place of a lane's query in the node's pool. The queries are not charged
// to the viewer, whose own queries would then wait. The quick lane can use the place that is reserved for
// admins, so the two lanes together always leave a place free. No user can have this name.
func holderOf(lane results.Lane) share.Holder {
	holder := share.Hub("dashboards")
	if lane == results.Quick {
		return holder
	}
	return share.User(holder.Name)
}

// collector turns the rows of a query into a result.
type collector interface {
	// add takes a row, which is a JSON object.
	add(row []byte) error
	// limit returns how many rows to read.
	limit() int
	// finish returns the result. more says that the query has more rows than the limit.
	finish(n notes, more bool) results.Outcome
}

func (j *Job) collector(columns []string) collector {
	if j.Kind == Choices {
		return newChoiceList(columns)
	}
	return newTable(columns)
}

func runChoices(ctx context.Context, place pastsql.Place, q *compiled, r pastsql.Request) (results.Outcome, error) {
	c := newChoiceList(q.Columns)
	var n notes
	r.Limit, r.Row, r.Warn = int64(c.limit()), c.add, n.warn
	stats, err := place.Run(ctx, q.Query, r)
	if err != nil {
		return results.Outcome{}, err
	}
	n.take(stats)
	return c.finish(n, stats.Truncated), nil
}

// devicePage is how many rows a device query fetches at once.
const devicePage = 1000

func (j *Job) runDevices(ctx context.Context) (results.Outcome, error) {
	began := j.Past.Now()
	q, err := j.CompileDevices(j.Values.Lookup)
	if err != nil {
		return results.Outcome{}, err
	}
	if j.Kind == definition.Alarms && selectsAll(q) {
		return results.Outcome{JSON: []byte(`{"everyDevice":true}`)}, nil
	}
	q.MessageJobs, q.Present = true, j.Kind != Choices
	view := ingroup.NewView(j.Group.Group, func(deviceID string) (bool, error) { return j.Groups.Has(ctx, j.Group.Group, deviceID) })
	limited, err := view.Restrict(q)
	if err != nil {
		return results.Outcome{}, err
	}
	var columns []string
	for _, item := range q.Items {
		columns = append(columns, item.Name)
	}
	c, present := j.collector(columns), newPresentState(q)
	next := &query.Cursor{}
	for left := c.limit(); next != nil && left > 0; {
		page, err := j.Fleet.Query(ctx, limited, *next, min(left, devicePage))
		if err != nil {
			return results.Outcome{}, err
		}
		present.addPage(&page)
		for _, row := range page.Rows {
			if row, err = view.Row(q, row); err == nil {
				present.add(row)
				err = c.add(row)
			}
			if err != nil {
				return results.Outcome{}, err
			}
		}
		next, left = page.Next, left-len(page.Rows)
	}
	outcome := c.finish(present.notes(), next != nil)
	outcome.Cost = j.Past.Now().Sub(began)
	return outcome, nil
}
