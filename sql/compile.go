package sql

import (
	"cmp"
	"slices"
	"strconv"
	"sync"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// DevicesSource is the source name that stands for the messages of devices.
const DevicesSource = "devices"

// NoKey as the partition key says that records have no usable one.
const NoKey = "none"

// defaultOutput is the output of a query without INTO.
const defaultOutput = "output"

// Options say how texts are compiled. The zero value is the dialect's default.
type Options struct {
	// PartitionKey names the column that the source is partitioned by;
	// "" means deviceId, [NoKey] that there is none.
	PartitionKey string
	// SinglePartition says that the source has one partition only, so that
	// any grouping is whole.
	SinglePartition bool
	// Regroup says that the records of one key may be in several partitions of a topic, so that even
	// groups by the partition key need a shuffle.
	Regroup bool
	// RegroupOver extends Regroup to queries with TIMESTAMP BY … OVER.
	RegroupOver bool
	// Revises says that late records may revise rows, which no operator can do.
	Revises bool
	// Inputs and Outputs are the topics of names in the text; other names are those of
	// topics. Through an input that is bound to the devices a script reads as it did in
	// Azure: members of the payload go before the hub's columns.
	Inputs, Outputs map[string]string
	// Messages says that the topics hold the messages of devices, as the inputs of a module on an
	// edge gateway do. Every source then has the built-in columns of the devices, but no $twin.
	Messages bool
	// UnixOrigin counts window edges from 1970 instead of 0001; it moves those
	// of windows that do not divide a day, such as weeks.
	UnixOrigin bool
	// StartInclusive makes windows [start, end) instead of (start, end].
	StartInclusive bool
	// Overflow says what SUM gives beyond bigint.
	Overflow windows.Overflow
	// Functions has the JavaScript of udf.NAME and uda.NAME by name.
	Functions map[string]string
	// References are the names of the reference data that the script may join.
	References []string
	// TopicReferences are those of References that follow a topic. They matter only to [RepairPlanOf].
	TopicReferences []string
	// Assume accepts calls of functions, and joins with reference data, that the options lack. Each
	// gets a warning. The queries can be checked but not run.
	Assume bool
	// WholeKeys makes each group of a window with HOLD a meter of its own. It serves a run whose stored state is
	// divided in that way, until its successor takes over.
	WholeKeys bool
	// Finite says that the script reads a range of records that has an end. The script has one result,
	// and may use aggregates without a window, SELECT DISTINCT, ORDER BY, TOP and LIMIT.
	Finite bool
	// Replay says that the script is a pipeline's, and is to be run by package sql/past. The script keeps its
	// meaning, but its records come in any order.
	Replay bool
	// Variables gives the values of @name. If it is nil, the script cannot have variables.
	Variables syntax.Variables

	// The following options are for finite scripts.

	// Now is the value of now().
	Now windows.Tick
	// Zone, unless it is empty, is the time zone of the windows and buckets that name none.
	Zone string
	// Measured says that the records get their $time as their timestamp, instead of their arrival time.
	Measured bool
	// Tables says what the name after FROM means. If it is nil, every name is a source without listed columns.
	Tables func(name string) (SourceTable, error)
	// Postgres is nil unless the script is in PostgreSQL's dialect.
	Postgres *Postgres
}

func (o *Options) forParser() *syntax.Options {
	p := &syntax.Options{Finite: o.Finite, HasReferences: len(o.References) > 0, Variables: o.Variables, Now: o.Now, Zone: o.Zone, Interval: constantInterval}
	if o.Postgres != nil {
		p.Postgres = true
		for _, parameter := range o.Postgres.Parameters {
			p.Parameters = append(p.Parameters, parameter.Value)
		}
	}
	return p
}

// Compile turns a script into the plans of its outputs, in their order: one for each SELECT,
// with several for one that reads a union. An error is an *Error or, where a text has several
// faults, Errors: each names its place, and constructs of the dialect that can't run yet are
// refused with "not supported yet".
//
// For a finite script, Compile returns only the queries of the last stage: see [CompilePlan].
func Compile(text string, o Options) ([]*Query, error) {
	plan, err := CompilePlan(text, o)
	if err != nil {
		return nil, err
	}
	return plan.Result.Queries, nil
}

// CompilePlan is [Compile] for a finite script, which may need several stages.
func CompilePlan(text string, o Options) (*Plan, error) {
	if o.PartitionKey == "" {
		o.PartitionKey = "deviceId"
	}
	return newCompilation(&o).plan(text)
}

// plan parses and compiles a script. A compilation can do that only once.
func (u *compilation) plan(text string) (*Plan, error) {
	s, errs := syntax.Parse(text, u.o.forParser())
	if len(errs) > 0 {
		return nil, (&faults{list: errs}).err()
	}
	u.warnings = s.Warnings
	plan, err := &Plan{ReadsClock: s.ReadsClock}, error(nil)
	b := newBinder(u, s, plan)
	needsBinder := u.o.Finite && b.isNeeded()
	if u.o.Finite && b.err == nil {
		b.traceLineages()
	}

	if needsBinder {
		err = b.run()
	} else if plan.Result = (&Stage{}); !u.o.Finite {
		plan.Result.Queries = u.script(s)
	} else if plan.Result.ordering, err = selectOrdering(resultOf(s)); err == nil {
		plan.Result.Queries = u.script(s)
	}
	if u.tooComplex != nil {
		return nil, u.tooComplex // other faults may only follow from it
	}
	if t := u.starTwins; len(t.wanted) > 0 && !t.carried {
		again := newCompilation(u.o)
		again.starTwins = starTwins{wanted: t.wanted, carried: true}
		return again.plan(text)
	}
	if err := cmp.Or(err, u.faults.err()); err != nil {
		return nil, err
	}
	for _, stage := range plan.Stages() {
		if stage.Queries != nil {
			u.finish(stage.Queries, stage.ordering)
		}
	}
	return plan, nil
}

// script compiles a script that needs only one stage.
func (u *compilation) script(s *syntax.Script) []*Query {
	for _, t := range s.Tables {
		u.faults.add(u.declare(t))
	}
	u.findReferences(s)
	var queries []*Query
	for _, st := range s.Statements {
		for i := range st.With {
			u.faults.add(u.define(&st.With[i]))
			u.check(u.find(st.With[i].Name))
		}
		var into *syntax.NameRef
		for _, sel := range st.Queries {
			if sel.Union {
				sel.Into = into
			}
			into = sel.Into
			queries = append(queries, u.output(sel, len(queries))...)
		}
	}
	return queries
}

// Limits of a script whose steps are put in. Its text alone does not bound that work: a UNION
// gives a query for each of its parts, and each output compiles the steps that it reads.
const (
	// MaxQueries bounds the queries of a script.
	MaxQueries = 1024
	// MaxNodes bounds the nodes of one query's tree.
	MaxNodes = 128
	// maxCompileWork bounds the expression nodes that are copied and compiled.
	maxCompileWork = 200_000
)

// A compilation is what the queries of one script share while they are compiled.
type compilation struct {
	o *Options
	steps
	spellings
	faults     faults
	patterns   map[string]*regex
	warnings   []syntax.Warning // of the script as a whole
	checked    map[use]bool     // expressions whose faults are known
	work       int
	tooComplex *syntax.Error

	ranking      ranking // of the block that is being compiled
	formulas     int     // of that block: see maxFormulas
	shortcutWork int     // which does not count in work
	carrying     bool    // the query that is being compiled gives its rows to an operator
	hasHold      bool    // a query of the script has HOLD
	isExpression bool    // the script stands for an [Expression]
	role         Role    // of that expression

	// planners make the operators. A planner's compiler knows the operation's columns, so a join can
	// compile its condition. Faults go to the compiler's list.
	planners map[*syntax.Operation]func(*compiler) Operator

	references   map[string]bool      // names of reference data, in lower case
	tableColumns map[syntax.Expr]bool // expressions of steps over reference data that have been checked

	callSites      map[syntax.Pos]callSite // of user functions
	lastSite       callSite                // that was noted
	lastApply      syntax.Pos              // the last APPLY of the queries that have been prepared
	actors         map[string]syntax.Pos   // where the script has each actor, by Actor.ID
	functionHashes map[string]string       // by name

}

func newCompilation(o *Options) *compilation {
	return &compilation{
		o:         o,
		steps:     steps{byName: map[string]*step{}, tables: map[int]string{}, stepColumns: map[syntax.Expr]string{}},
		spellings: spellings{map[syntax.Expr]string{}, map[syntax.Expr]string{}, map[syntax.Expr]string{}, map[syntax.Expr]*longText{}, map[syntax.Spelled]bool{}},
		checked:   map[use]bool{},
		patterns:  map[string]*regex{},
		planners:  map[*syntax.Operation]func(*compiler) Operator{},

		tableColumns: map[syntax.Expr]bool{},

		callSites: map[syntax.Pos]callSite{}, functionHashes: map[string]string{}, actors: map[string]syntax.Pos{},
	}
}

// spend counts work at a place in the text, and returns an error once there has been too much.
func (u *compilation) spend(at syntax.Pos, work int) error {
	if u.work += work; u.work <= maxCompileWork {
		return nil
	}
	return u.giveUp(syntax.ErrorAt(at, "",
		"the script is too large: it has more than %d operators and operands once its steps are expanded; split it into pipelines that read each other's output", maxCompileWork))
}

// giveUp ends the compilation; the first reason counts.
func (u *compilation) giveUp(reason *syntax.Error) error {
	if u.tooComplex == nil {
		u.tooComplex, u.work = reason, maxCompileWork+1
	}
	return u.tooComplex
}

// manyQueries gives up if a step or the script has more than MaxQueries.
func (u *compilation) manyQueries(at syntax.Pos, n int) error {
	if n <= MaxQueries {
		return nil
	}
	return u.giveUp(syntax.ErrorAt(at, "",
		"the script has more than %d queries once each UNION is expanded; nest fewer UNION steps, or split the script into smaller scripts", MaxQueries))
}

// check finds the faults of a step, also if nobody reads it or only some of its columns. What the
// step takes from earlier steps has been checked with those, and is skipped.
func (u *compilation) check(st *step) {
	if st == nil {
		return
	}
	for _, s := range st.queries {
		if u.tooComplex == nil {
			u.compile(s, true)
		}
	}
}

// output compiles a SELECT into its queries, which follow the given number of others.
func (u *compilation) output(s *syntax.Select, before int) []*Query {
	parts, err := u.expand(s)
	if err == nil {
		err = u.manyQueries(s.Pos, before+len(parts))
	}
	u.faults.add(err)
	queries := u.compileParts(parts, false)
	if u.o.SinglePartition && len(u.faults.list) == 0 && slices.ContainsFunc(queries, func(q *Query) bool { return (q.HasOperator() || q.Within() > 0) && q.Shuffles() || q.HasActor() }) {
		// The cores of all sources and of the shuffle topic must cut the tree at the same places,
		// and the others may well have several partitions.
		u.o.SinglePartition = false
		queries = u.compileParts(parts, false)
		u.o.SinglePartition = true
	}
	for _, q := range queries {
		if n := len(q.Nodes()); n > MaxNodes {
			u.faults.add(syntax.ErrorAt(s.Pos, "", "the query needs %d stages, and the limit is %d; split the script into pipelines that read each other's output", n, MaxNodes))
		}
	}
	return queries
}

// compileParts compiles what one SELECT has been expanded to.
func (u *compilation) compileParts(parts []*syntax.Select, checking bool) (queries []*Query) {
	for _, part := range parts {
		if u.tooComplex != nil {
			return nil
		}
		queries = append(queries, u.compile(part, checking))
	}
	if !checking {
		u.faults.unite(parts, queries)
	}
	return queries
}

// finish sets what depends on the script as a whole.
func (u *compilation) finish(queries []*Query, o *syntax.Ordering) {
	planText := maxPlanText
	for _, q := range queries {
		if o != nil {
			q.order(o)
		}
		if size := q.planSize(); size > planText && size > shortPlan {
			q.shortened = true
		} else if size > shortPlan {
			planText -= size
		}
		q.topicReferences = u.o.TopicReferences
		for _, in := range q.Nodes() {
			in.limits.shares = (len(queries) + fullShares - 1) / fullShares
			in.hash = sync.OnceValue(func() string { return hashOfPlans(in) })
			in.shortened = q.shortened
			in.unwatchNumeric()
			u.warnOfTimelessRows(in)
		}
	}
	for _, w := range u.warnings {
		if q := queries[0]; !slices.Contains(q.Warnings, w) {
			q.Warnings = append(q.Warnings, w)
		}
	}
}

func decimal(n int) string { return strconv.Itoa(n) }
