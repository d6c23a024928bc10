package panels

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
)

// compiled is the SQL of a job for one run, fitted to the range and to the periods of its topics' rows.
type compiled struct {
	*past.Query
	// written is the query before its rows were placed by their periods. It says what the columns mean.
	written *past.Query
	job     *Job
	text    *queryText
	tables  func(name string) (sql.SourceTable, error)
	periods periods
	// hash covers all that partial results depend on besides the job: the text, @bucket and the tables' columns.
	hash uint64

	// Query was compiled with these.
	edits  []edit
	bucket length
	now    time.Time
}

// compile compiles the job's SQL. known has the periods that an earlier run has found, if any.
func (j *Job) compile(ctx context.Context, place pastsql.Place, r pastsql.Range, known periods, now time.Time) (*compiled, error) {
	c := &compiled{job: j, text: readText(j.Query), tables: j.tables(ctx), periods: known}

	// A query that computes with @bucket, as a rate does, needs windows of exactly so many seconds.
	ofCalendar := !c.text.countsSeconds

	// The first attempt has the user's own text, so that an error has the right place.
	first := bucketFor(j.Kind, r, length{}, false)
	if err := c.use(nil, first, r, now); err != nil {
		return nil, fmt.Errorf("%w%.0w", err, rest.ErrSQL)
	}
	c.written = c.Query

	if !known.sampled && !r.Arrival && c.mayShowPeriods() {
		found, err := findPeriods(ctx, place, c, r, now)
		if err != nil {
			return nil, err
		}
		c.periods = found
	}

	// After each further attempt, a failure leaves the previous query, which is valid too.
	bucket := bucketFor(j.Kind, r, c.periods.longest, ofCalendar)
	edits := c.text.inMonths(bucket)
	if c.text.usesBucket && bucket != first {
		if c.use(edits, bucket, r, now) != nil {
			return c, nil
		}
		c.written = c.Query
	}
	if placing := c.placeRows(); placing != nil {
		_ = c.use(append(edits, placing...), bucket, r, now)
	}
	return c, nil
}

// use compiles the text with some edits. It changes nothing if that fails.
func (c *compiled) use(edits []edit, bucket length, r pastsql.Range, now time.Time) error {
	j, hash := c.job, fnv.New64a()
	edited := j.Query
	edited.SQL = c.text.with(edits)
	fmt.Fprint(hash, edited.SQL, bucket)

	tables := func(name string) (sql.SourceTable, error) {
		t, err := c.tables(name)
		fmt.Fprint(hash, t.Source, t.Columns)
		return t, err
	}
	q, err := edited.CompileSQL(func(name string) (any, error) {
		if name == definition.Bucket {
			return float64(bucket.usual().Millis() / 1000), nil
		}
		return j.Values.Lookup(name)
	}, past.CompileOptions{Now: now, Zone: j.Zone, Measured: r.Measured, Tables: tables})
	if err != nil {
		return err
	}

	c.Query, c.hash = q, hash.Sum64()
	c.edits, c.bucket, c.now = edits, bucket, now
	return nil
}

// placeRows returns the edits that put each row into the bucket of its period, or nil if it gets there anyway.
func (c *compiled) placeRows() []edit {
	if len(c.periods.list) == 0 || slices.Contains(c.Sources, history.Devices) {
		return nil
	}
	if len(c.text.times) > 0 {
		return c.text.bucketsByMiddle()
	}

	// Windows that include their start come from functions such as date_trunc, which keep their meaning.
	w := c.Outputs[0].FixedWindow()
	isTumbling := w != nil && w.Size > 1 && w.Size == w.Hop
	if isTumbling && !w.StartInclusive && c.periods.straddle(w) {
		return c.text.windowsByMiddle()
	}
	return nil
}

// groupsByTime reports whether the query has buckets or windows.
func (c *compiled) groupsByTime() bool { return c.text.usesBucket || c.Windowed }

// mayShowPeriods reports whether periods could matter to the query, before any are known.
func (c *compiled) mayShowPeriods() bool {
	copiesMembers := c.Star || slices.ContainsFunc(c.Columns, func(name string) bool { return c.memberOf(name) != "" })
	return c.job.Kind != Choices && (c.groupsByTime() || copiesMembers)
}

// needsPeriods reports whether periods matter to the query, given the members that are their bounds.
func (c *compiled) needsPeriods(p *periods) bool {
	return c.groupsByTime() || c.Star || slices.ContainsFunc(c.Columns, func(name string) bool {
		_, isBound := p.bounds[c.memberOf(name)]
		return isBound
	})
}
