package historyapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/encode"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/payload/protoschema"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/doubts"
)

// maxSQLBody has room for the longest query and decoder, even if a client escapes each of their bytes.
const maxSQLBody = 8 * (syntax.MaxText + pipeline.MaxSourceBytes)

// farewell is how long the client of a stopped query has to accept the error. A client that has stopped
// reading would otherwise keep the query's place.
const farewell = 2 * time.Second

// Summary describes the rows of a query's result.
type Summary struct {
	Columns       []string `json:"columns"`
	From          string   `json:"from"`
	To            string   `json:"to"`
	By            string   `json:"by,omitempty"`       // only if the range is by measurement
	ByWindow      bool     `json:"byWindow,omitempty"` // the rows of a topic were selected by their windows
	Truncated     bool     `json:"truncated"`          // the query has more rows than the request's limit
	RowsScanned   int64    `json:"rowsScanned"`
	ElapsedMs     int64    `json:"elapsedMs"`
	CanBePipeline bool     `json:"canBePipeline"`

	Doubts []doubts.Period `json:"doubts,omitempty"`
	SoFar  doubts.SoFar    `json:"soFar,omitzero"`
	Period *Period         `json:"period,omitempty"`
}

// sqlRequest is the body of a request.
type sqlRequest struct {
	Query, Format, By, Timeout string
	Dialect, TimeZone          string
	From, To                   pastsql.TimeText
	Limit                      int64
	SkipDamaged, AllVersions   bool
	Payload                    pipeline.Payload
}

// sqlRun is a query that has passed all checks.
type sqlRun struct {
	query *past.Query
	pastsql.Range
	// fromCondition is [past.Options.FromCondition].
	fromCondition bool

	format      encode.Format
	limit       int64
	skipDamaged bool
	allVersions bool
	postgres    bool
	warnings    []warning.Coded // about the range
	*place
}

// sql runs a query, whose own time limit replaces that of the call.
func (h *handler) sql(_ context.Context, c *rest.Call) error {
	response, abort := h.admin.Endless(c)
	defer abort()
	ctx, run, err := h.admitQuery(response, c)
	if err != nil {
		h.metrics.countQuery(c.R.Context(), err)
		return err
	}
	defer run.Release()
	defer context.AfterFunc(ctx, func() {
		pause.For(response, farewell)
		abort()
	})()
	d := export.Download{ContentType: contentType(run.format), HoldHeader: true, Now: h.Now, Logger: h.Logger}
	if run.format != formatJSON {
		d.Filename = "query." + string(run.format)
	}
	return d.Send(response, c, func(w *export.Response) (export.Status, error) {
		status, err := h.execute(ctx, run, w)
		err = explain(ctx, err)
		h.metrics.countQuery(ctx, err)
		return status, err
	})
}

// admitQuery reads and checks the request. It returns the query and its context. The caller must release
// the query's place.
func (h *handler) admitQuery(ctx context.Context, c *rest.Call) (_ context.Context, run *sqlRun, err error) {
	var body sqlRequest
	switch err := c.Decode(maxSQLBody, &body); {
	case err != nil:
		return nil, nil, err
	case strings.TrimSpace(body.Query) == "":
		return nil, nil, fmt.Errorf(`%w: the request has no query; send a JSON object such as {"query": "SELECT COUNT(*) AS n FROM devices", "from": "1h"}`, device.ErrArgument)
	case body.Limit < 0:
		return nil, nil, fmt.Errorf("%w: 'limit' is %d; use a positive number of rows, or leave it out", device.ErrArgument, body.Limit)
	}
	run = &sqlRun{limit: body.Limit, skipDamaged: body.SkipDamaged, allVersions: body.AllVersions}
	if run.format, err = chooseFormat(body.Format, c.R.Header, formatJSON, encode.JSONL, encode.CSV, encode.Parquet); err != nil {
		return nil, nil, err
	}
	if run.postgres, err = body.applyDialect(); err != nil {
		return nil, nil, err
	}
	now := h.Now()
	if run.Range, err = pastsql.ParseRange(string(body.From), string(body.To), now); err != nil {
		return nil, nil, err
	}
	if run.Measured, err = pastsql.ParseBy(body.By); err != nil {
		return nil, nil, err
	}
	run.Arrival = body.By == pastsql.ByArrival
	if err := cmp.Or(sql.CheckPatterns(body.Query), protoschema.CheckCost(string(body.Payload.Proto))); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	if body.Payload.Registry, err = h.admin.NameRegistry(ctx, c, body.Payload.Registry); err != nil {
		return nil, nil, err
	}
	task := pastsql.Task{User: c.User, Origin: "api", Client: c.R.RemoteAddr, Text: body.Query}
	if task.Timeout, err = duration.Parse(body.Timeout); body.Timeout != "" && (err != nil || task.Timeout == 0) {
		return nil, nil, fmt.Errorf("%w: invalid value %.20q for 'timeout'; use a positive duration such as 30s or 5m", device.ErrArgument, body.Timeout)
	}
	// The place comes first, because compiling can take much memory.
	if ctx, run.place, err = h.start(ctx, &task); err != nil {
		return nil, nil, err
	}
	admitted := false
	defer func(p *place) {
		if !admitted {
			p.Release()
		}
	}(run.place)
	options := past.CompileOptions{Payload: body.Payload, Now: now, Measured: run.Measured, Tables: pastsql.Tables(ctx, h.Service, c.User)}
	if run.postgres {
		options.Postgres, options.Tables = &sql.Postgres{Zone: body.TimeZone}, pastsql.TypedTables(ctx, h.Service, c.User)
		c.W.Header().Set(pastsql.DialectHeader, pastsql.Postgres)
	}
	options.Schemas = h.admin.Schemas(ctx, body.Payload.Registry)
	if run.query, err = past.Compile(body.Query, options); errors.Is(err, device.ErrArgument) || errors.Is(err, device.ErrUnavailable) {
		return nil, nil, err
	} else if err != nil {
		return nil, nil, cmp.Or(running.Stopped(ctx), fmt.Errorf("%w: %w", rest.ErrSQL, err))
	}
	if len(run.query.Parameters) > 0 { // they would all be NULL
		return nil, nil, fmt.Errorf("%w: parameters such as $1 work only on the PostgreSQL port; write their values into the query", rest.ErrSQL)
	}
	if err := h.Permit(c.User, run.query); err != nil {
		if errors.Is(err, rest.ErrForbidden) {
			h.admin.Metrics.Denied.WithLabelValues("permission").Inc()
		}
		return nil, nil, err
	}
	if err := h.admin.RefuseRegistry(body.Payload.Registry, run.query.Sources...); err != nil {
		return nil, nil, err
	}
	if body.From == "" {
		run.widenRange()
	}
	admitted = true
	return ctx, run, nil
}

// execute runs the query and writes its result.
func (h *handler) execute(ctx context.Context, run *sqlRun, w *export.Response) (export.Status, error) {
	ctx, stop := run.group.guard(ctx)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	out := newResult(ctx, run, w)
	defer out.close()
	for _, coded := range run.warnings {
		w.Warn(coded)
	}
	wantsAll := run.postgres && run.FromMillis() == 0 && !pastsql.HasStart(run.query)
	r := pastsql.Request{
		Range: run.Range, Limit: run.limit, SkipDamaged: run.skipDamaged, AllVersions: run.allVersions,
		FromCondition: run.fromCondition, Row: out.add,
		Warn: func(coded warning.Coded) {
			if coded.Code != history.BeginsLater || !wantsAll {
				w.Warn(coded)
			}
		},
		Progress: func(p past.Progress) {
			if err := w.Progress(float64(p.Read) / float64(max(p.Total, p.Read, 1))); err != nil {
				cancel(err)
			}
		},
	}
	if run.postgres {
		r = pastsql.Rendering{}.Apply(run.query, r)
	}
	began := h.Now()
	stats, err := run.run(ctx, run.query, r)
	spilled, err := out.endRows(err)
	h.metrics.spilled.Add(float64(spilled))
	if err != nil {
		return export.Status{}, causeOf(ctx, err)
	}
	summary := Summary{
		Columns: out.names.list, From: string(pastsql.AppendTime(nil, run.FromMillis())), To: string(pastsql.AppendTime(nil, run.ToMillis())),
		Truncated: stats.Truncated, RowsScanned: stats.Records, ElapsedMs: max(h.Now().Sub(began).Milliseconds(), 0), CanBePipeline: run.query.IsPipeline,
		ByWindow: stats.ByWindow, Doubts: stats.Doubts, SoFar: doubts.SoFarIn(stats.SoFar), Period: periodOf(run.query, out.names.list),
	}
	if run.Measured {
		summary.By = pastsql.ByMeasured
	}
	if stats.Truncated && run.format != formatJSON { // the other formats have no place for the summary
		w.Warn(warning.Coded{Code: "truncated", Message: fmt.Sprintf("the query has more rows than the limit of %d", run.limit)})
	}
	if run.format == encode.Parquet { // its encoder needs the query's memory for a row group
		if err := out.encodeAhead(ctx); err != nil {
			return export.Status{}, causeOf(ctx, err)
		}
	}
	run.query = nil // a compiled query can be large
	run.entry.Finish()
	run.grant.Finish(ctx)
	return export.Status{Rows: stats.Rows, Summary: rest.Marshal(summary)}, causeOf(ctx, out.finish(ctx, summary))
}
