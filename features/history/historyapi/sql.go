package historyapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/pastquery"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/topicname"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/users"
	"github.com/gemello/gemello/windows/sql"
)

// maxSQLBody has room for the longest query, even if a client escapes each of its bytes.
const maxSQLBody = 8 * sql.MaxText

// Summary describes the rows of a query's result.
type Summary struct {
	Columns       []string `json:"columns"`
	From          string   `json:"from"`
	To            string   `json:"to"`
	Truncated     bool     `json:"truncated"` // the query has more rows than the request's limit
	RowsScanned   int64    `json:"rowsScanned"`
	ElapsedMs     int64    `json:"elapsedMs"`
	CanBePipeline bool     `json:"canBePipeline"`
}

// sqlRun is a query that has passed all checks.
type sqlRun struct {
	query *pastquery.Query
	timeRange
	format      encode.Format
	limit       int64
	skipDamaged bool
	grant       *budget.Grant
}

// sql runs a query. The call's context bounds only the wait for a place.
func (h *handler) sql(ctx context.Context, c *rest.Call) error {
	run, err := h.admitQuery(ctx, c)
	if err != nil {
		h.metrics.countQuery(c.R.Context(), err)
		return err
	}
	defer run.grant.Release()
	ctx, cancel := h.admin.Endless(c)
	defer cancel()
	d := export.Download{ContentType: contentType(run.format), HoldHeader: true, Now: h.Now, Logger: h.Logger}
	if run.format != formatJSON {
		d.Filename = "query." + string(run.format)
	}
	return d.Send(ctx, c, func(w *export.Response) (export.Status, error) {
		status, err := h.execute(ctx, c, run, w)
		err = explain(ctx, err)
		h.metrics.countQuery(ctx, err)
		return status, err
	})
}

// admitQuery reads and checks the request. The caller must release the grant of the result.
func (h *handler) admitQuery(ctx context.Context, c *rest.Call) (run *sqlRun, err error) {
	var body struct {
		Query, Format string
		From, To      timeText
		Limit         int64
		SkipDamaged   bool
	}
	switch err := c.Decode(maxSQLBody, &body); {
	case err != nil:
		return nil, err
	case strings.TrimSpace(body.Query) == "":
		return nil, fmt.Errorf(`%w: the request has no query; send a JSON object such as {"query": "SELECT COUNT(*) AS n FROM devices", "from": "1h"}`, device.ErrArgument)
	case body.Limit < 0:
		return nil, fmt.Errorf("%w: 'limit' is %d; use a positive number of rows, or leave it out", device.ErrArgument, body.Limit)
	}
	run = &sqlRun{limit: body.Limit, skipDamaged: body.SkipDamaged}
	if run.format, err = chooseFormat(body.Format, c.R.Header, formatJSON, encode.JSONL, encode.CSV, encode.Parquet); err != nil {
		return nil, err
	}
	if run.timeRange, err = parseRange(string(body.From), string(body.To), h.Now()); err != nil {
		return nil, err
	}
	// The place comes first, because compiling can take much memory.
	if run.grant, err = h.Budget.AdmitQuery(ctx); err != nil {
		return nil, err
	}
	admitted := false
	defer func(grant *budget.Grant) {
		if !admitted {
			grant.Release()
		}
	}(run.grant)
	if run.query, err = pastquery.Compile(body.Query, pastquery.CompileOptions{}); err != nil {
		return nil, fmt.Errorf("%w: %w", rest.ErrSQL, err)
	}
	if err := h.permitQuery(c, run.query); err != nil {
		return nil, err
	}
	admitted = true
	return run, nil
}

// permitQuery returns an error unless the user may read everything that the query reads. It does not
// reveal which topics exist.
func (h *handler) permitQuery(c *rest.Call, q *pastquery.Query) error {
	for _, source := range q.Sources {
		if err := h.permitSource(c, source); err != nil {
			return err
		}
	}
	if q.ReadsTwin {
		if err := h.admin.Permit(c, users.ReadHub); err != nil {
			return fmt.Errorf("the query reads $twin: %w", err)
		}
	}
	return nil
}

func (h *handler) permitSource(c *rest.Call, source string) error {
	if source == history.Devices {
		return h.admin.Permit(c, users.ReadHub)
	}
	if err := topicname.Check(source); err != nil {
		return fmt.Errorf("%w: invalid topic name %.40q: %w; a topic name must have %s", rest.ErrSQL, source, err, topicname.Allowed)
	}
	if err := h.admin.Permit(c, users.ReadTopics, source); err != nil {
		return err
	}
	if eventlog.ClosedTopic(h.Hub, source) || source == eventlog.NamesOf(h.Hub).DeviceLog {
		return fmt.Errorf("%w: topic %q contains internal state and cannot be queried; for the messages of devices, use FROM devices", rest.ErrForbidden, source)
	}
	return nil
}

// permittedReader opens only the sources that a user may read. The rights then hold even if a query
// should read a source that it has not declared.
type permittedReader struct {
	h *handler
	c *rest.Call
}

// Open implements history.Reader.
func (r permittedReader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if err := r.h.permitSource(r.c, source); err != nil {
		return nil, err
	}
	s, err := r.h.readerFor(r.c).Open(ctx, source, f)
	// The topic is not looked up first, because after a restore it may have a history but no log.
	if errors.Is(err, eventlog.ErrNoTopic) {
		if hint := spelling.DidYouMean(source, []string{history.Devices}); hint != "" {
			return nil, fmt.Errorf("%w: topic %q does not exist%s", device.ErrNoObject, source, hint)
		}
		err = cmp.Or(r.h.FindTopic(ctx, source), err)
	}
	return s, err
}

// execute runs the query and writes its result.
func (h *handler) execute(ctx context.Context, c *rest.Call, run *sqlRun, w *export.Response) (export.Status, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	out := newResult(run, w)
	defer out.close()
	o := pastquery.Options{
		Reader: permittedReader{h, c}, From: run.from, To: run.to, Limit: run.limit, SkipDamaged: run.skipDamaged,
		Workers: run.grant.Workers, MaxMemory: run.grant.Memory, ScratchDir: run.grant.Dir, MaxDisk: run.grant.SortDisk, Pace: run.grant.Pace,
		Row:  out.add,
		Warn: func(warning history.Warning) { w.Warn(export.Warning(warning)) },
		Progress: func(p pastquery.Progress) {
			if err := w.Progress(float64(p.Read) / float64(max(p.Total, p.Read, 1))); err != nil {
				cancel(err)
			}
		},
	}
	if run.query.ReadsTwin {
		twinMemory := o.MaxMemory / 4
		o.Twin, o.MaxMemory = newTwins(h.Devices, twinMemory).get, o.MaxMemory-twinMemory
	}
	began := h.Now()
	stats, err := run.query.Run(ctx, o)
	h.metrics.records.Add(float64(stats.Records))
	h.metrics.spilled.Add(float64(stats.SpilledBytes + out.spilled()))
	if err != nil {
		return export.Status{}, err
	}
	summary := Summary{
		Columns: out.names.list, From: string(appendTime(nil, run.from)), To: string(appendTime(nil, run.to)),
		Truncated: stats.Truncated, RowsScanned: stats.Records, ElapsedMs: max(h.Now().Sub(began).Milliseconds(), 0), CanBePipeline: run.query.IsPipeline,
	}
	if stats.Truncated && run.format != formatJSON { // the other formats have no place for the summary
		w.Warn(export.Warning{Code: "truncated", Message: fmt.Sprintf("the query has more rows than the limit of %d", run.limit)})
	}
	return export.Status{Rows: stats.Rows, Summary: rest.Marshal(summary)}, out.finish(ctx, summary)
}
