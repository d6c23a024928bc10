package past

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
)

// CompileOptions are what a query may use besides its sources.
type CompileOptions struct {
	// Functions has the JavaScript of udf.NAME and uda.NAME by name.
	Functions map[string]string
	// References has the reference data by name.
	References map[string]*sql.Table
	// Variables gives the values of @name. It may be nil.
	Variables syntax.Variables
	// Payload says how the payloads of all sources are read. The zero value is JSON.
	Payload pipeline.Payload
	// Schemas has the schemas of the payloads' registry. An error of it ends the query.
	Schemas payload.Schemas

	// Now is the value of now(), at which open windows are computed. If it is zero, tables have only their stored rows.
	Now time.Time
	// Zone is [sql.Options.Zone].
	Zone string
	// Measured is [Options.Measured] of the runs of the query. PostgreSQL's dialect implies it.
	Measured bool
	// Tables says what the names after FROM mean. If it is nil, each name is that of a source.
	Tables func(name string) (sql.SourceTable, error)
	// Postgres, unless it is nil, selects PostgreSQL's dialect.
	Postgres *sql.Postgres
}

// Query is a compiled query. It is immutable, and may run several times at once.
type Query struct {
	// Sources are [history.Devices], [syntax.TwinsSource] and the topics that the query reads, each once.
	Sources []string
	// ReadsTwin says that the query has a $twin column.
	ReadsTwin bool
	// Columns are the names of the result's columns in order. With Star, a row may have further columns,
	// which depend on its record.
	Columns []string
	Star    bool
	// Outputs are the plans that give the rows: one, or several for a UNION. They know the column types.
	Outputs []*sql.Query
	// Windowed says that the query or one of its steps has a window.
	Windowed bool
	// IsPipeline says that the same text is valid as a pipeline, and has the same meaning there.
	IsPipeline bool
	// Staged says that the query runs as several stages, as one with subqueries does. Plans has the Outputs of
	// all stages.
	Staged bool
	Plans  []*sql.Query
	// ReadsClock says that the query depends on [CompileOptions.Now].
	ReadsClock bool
	// Result has the columns, and Parameters the types of $1, $2 and so on, in PostgreSQL's dialect.
	Result     []sql.Column
	Parameters []sql.ParameterType

	plan     *sql.Plan
	stages   map[*sql.Stage]*Query // of the stages that have queries
	measured bool                  // see CompileOptions
	now      windows.Tick          // 0 if CompileOptions.Now is zero

	explained *Query // nil unless the text begins with EXPLAIN
	analyzes  bool

	leaves        []*sql.Query                // the plans that read records; their index identifies them in sort keys
	seriesReaders []*twoseries.Reader         // by leaf; an element may be nil
	lookback      map[*sql.Query]windows.Tick // by leaf: see planLookback
	references    map[string]*sql.Table
	payload       pipeline.Payload
	format        payload.Format
	timed         bool // a leaf has TIMESTAMP BY
	dedups        bool // a leaf has DEDUPLICATE BY
	sorted        bool // the query has ORDER BY
}

// Compile compiles the text of a query. An error is a [*syntax.Error] or [sql.Errors], unless it is about the
// payload settings, in which case it wraps [device.ErrArgument].
func Compile(text string, o CompileOptions) (*Query, error) {
	if match := explainPrefix.FindStringSubmatch(text); match != nil {
		return compileExplain(text, match, o)
	}
	return compile(text, o)
}

func compile(text string, o CompileOptions) (*Query, error) {
	if wrong := o.Payload.Validate(); wrong != nil {
		return nil, fmt.Errorf("%w: the payload setting %s", device.ErrArgument, wrong.Error())
	}
	format := payload.NewFormat(o.Payload).WithSchemas(o.Schemas)
	if err := format.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	options := sql.Options{Functions: o.Functions, Variables: o.Variables, References: slices.Sorted(maps.Keys(o.References))}
	isPipeline := false
	if o.Postgres == nil {
		_, err := sql.Compile(text, options)
		isPipeline = err == nil
	}
	options.Finite, options.SinglePartition, options.Zone = true, true, o.Zone
	options.Now, options.Measured, options.Tables, options.Postgres = windows.TickOf(o.Now), o.Measured || o.Postgres != nil, o.Tables, o.Postgres
	plan, err := sql.CompilePlan(text, options)
	if err != nil {
		return nil, err
	}
	var all []*sql.Query
	for _, stage := range plan.Stages() {
		all = append(all, stage.Queries...)
	}
	uses := sql.KeyUsesOf(all)

	stages := map[*sql.Stage]*Query{}
	for _, stage := range plan.Stages() {
		if stage.Queries == nil {
			continue
		}
		stages[stage] = &Query{payload: o.Payload, format: format, references: o.References}
		if err := stages[stage].setOutputs(stage.Queries); err != nil {
			return nil, err
		}
		stages[stage].planSeriesCheck(uses)
	}
	q := *stages[plan.Result]
	q.Result, q.Parameters, q.ReadsClock = plan.Columns, plan.Parameters, plan.ReadsClock
	q.plan, q.stages, q.measured, q.Staged = plan, stages, options.Measured, len(plan.Stages()) > 1
	q.IsPipeline = q.IsPipeline && isPipeline && !q.Staged
	if !o.Now.IsZero() {
		q.now = options.Now
	}

	q.Sources = nil
	for _, stage := range plan.Stages() {
		if part := stages[stage]; part != nil && !stage.IsShortcut {
			q.Sources, q.Plans = appendNew(q.Sources, part.Sources...), append(q.Plans, part.Outputs...)
			q.ReadsTwin, q.Windowed = q.ReadsTwin || part.ReadsTwin, q.Windowed || part.Windowed
		}
	}
	q.IsPipeline = q.IsPipeline && !slices.Contains(q.Sources, syntax.TwinsSource)
	return &q, nil
}

// setOutputs makes q the query of one stage.
func (q *Query) setOutputs(outputs []*sql.Query) error {
	q.Outputs, q.IsPipeline, q.leaves, q.sorted, q.lookback = outputs, true, sql.Leaves(outputs), outputs[0].Sorted(), map[*sql.Query]windows.Tick{}
	if len(q.leaves) > 0 && q.leaves[0].Source == syntax.TwinsSource { // the twins are JSON, whatever the messages are
		q.payload, q.format = pipeline.Payload{}, payload.NewFormat(pipeline.Payload{})
	}
	payload.DropTagHints(q.payload.Format, outputs)
	for _, out := range outputs {
		if err := out.CheckLimits(); err != nil {
			return err
		}
		q.planLookback(out, 0)
		q.Columns, q.Star = appendNew(q.Columns, out.Columns...), q.Star || !out.HasFixedColumns()
		for _, n := range out.Nodes() {
			q.Windowed = q.Windowed || n.Window != nil && !n.Total
			// GRACE needs further settings in a pipeline. An aggregate of a step's group key compiles there,
			// but is no total.
			q.IsPipeline = q.IsPipeline && n.Grace == 0 && !n.Total
		}
	}
	for _, leaf := range q.leaves {
		q.Sources = appendNew(q.Sources, leaf.Source)
		q.ReadsTwin, q.timed = q.ReadsTwin || leaf.ReadsTwin(), q.timed || leaf.Timestamp != nil
		q.dedups = q.dedups || leaf.Dedup != nil
	}
	return nil
}

// appendNew appends the names that a list does not have yet.
func appendNew(list []string, names ...string) []string {
	for _, name := range names {
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}
