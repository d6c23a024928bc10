package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// binder turns a finite script with subqueries, joins of whole tables or window functions into a [Plan]. It
// also takes every script in PostgreSQL's dialect, whose meaning depends on the types of expressions.
//
//	SELECT deviceId, t - LAG(t) OVER (PARTITION BY deviceId ORDER BY hour)
//	FROM (SELECT deviceId, date_trunc('hour', $time) AS hour, AVG(temp) AS t FROM devices GROUP BY 1, 2)
//
// becomes four stages:
//
//	SELECT deviceId, System.WindowStart(), AVG(temp) FROM devices GROUP BY deviceId, TumblingWindow(hour, 1) …
//	SELECT t, deviceId, hour FROM (those rows) ORDER BY deviceId, hour
//	the operator Over, which appends LAG(t) to each row
//	SELECT deviceId, t - [LAG(t)] FROM (those rows)
//
// # Steps
//
//  1. link finds the step or table that each name after FROM means, and the [traits] of each SELECT.
//  2. Each SELECT becomes a [relation]: a [block], which is an ordinary finite query, and its columns as
//     expressions of that block. Binding an expression replaces each name with such an expression, and gives
//     each node a [syntax.Type].
//  3. A query continues the block of its subquery as long as that block only filters and computes. Otherwise
//     the block is closed, and exports the expressions that later blocks need.
//  4. The blocks are compiled from the result down, each with only the columns that are used.
//
// # Invariants
//
//   - An expression belongs to one block. It names either fields of that block's source, or columns that the
//     block's input provides. The names of those columns are unique in the whole plan.
//   - Expressions are shared and never changed. Each use of a shared expression is charged as work, so
//     walking a bound expression takes bounded time.
//
// A subquery that needs no binder, and has constructs of pipelines, is left to [steps]. A script that needs
// none anywhere does not come here at all, so it keeps its meaning.
//
// Why not more operators in the tree of a Query, like the join of two streams: those rely on rows that come in
// the order of time, and on a bound for how long they keep a row. Here, every stage sees all rows of its input.
type binder struct {
	*compilation
	parsed *syntax.Script
	out    *Plan
	// err is the first fault. After it, the binder's methods return at once, with values that mean nothing.
	err error

	traits       map[*syntax.Select]traits
	sourceTables map[*syntax.SourceItem]SourceTable // of the names that are not steps
	types        map[syntax.Expr]syntax.Type
	// numberTexts has the names of the text columns that have numbers, by the expressions that stand for them.
	numberTexts map[syntax.Expr]string
	// originals finds the fields that columns were converted from. A stage exports such a field only on demand.
	originals   map[syntax.Expr]func() syntax.Expr
	infinite    map[syntax.Expr]bool      // the constants 'infinity' and '-infinity'
	columnTypes map[string]syntax.Type    // of the columns that stages pass on, by their names in lower case
	stepNames   map[*syntax.Select]string // of the subqueries that are left to steps, by their first SELECT
	around      []*syntax.SourceItem      // the sources of the SELECTs that are being bound, whether visible or not
	given       givenTables
	postgres    bool
	zone        string // the session's time zone, or "" for UTC
}

// traits are those of a SELECT together with all that it reads: see [syntax.FiniteClauses].
type traits struct{ planned, streams bool }

func (t *traits) add(o traits) { t.planned, t.streams = t.planned || o.planned, t.streams || o.streams }

func newBinder(u *compilation, s *syntax.Script, out *Plan) *binder {
	return &binder{
		compilation: u, parsed: s, out: out, postgres: u.o.Postgres != nil, sourceTables: map[*syntax.SourceItem]SourceTable{},
		originals: map[syntax.Expr]func() syntax.Expr{}, infinite: map[syntax.Expr]bool{}, numberTexts: map[syntax.Expr]string{},
		traits: map[*syntax.Select]traits{}, types: map[syntax.Expr]syntax.Type{}, columnTypes: map[string]syntax.Type{}, stepNames: map[*syntax.Select]string{},
	}
}

// fail notes a fault, and returns NULL.
func (b *binder) fail(err error) syntax.Expr {
	if b.err == nil {
		b.err = err
	}
	return &syntax.Literal{}
}

// warnOnce adds a warning, unless the script has it already.
func (b *binder) warnOnce(at syntax.Pos, text string) {
	if !slices.ContainsFunc(b.warnings, func(w syntax.Warning) bool { return w.Message == text }) {
		b.warnings = append(b.warnings, syntax.WarningAt(at, text))
	}
}

// InPostgresWords replaces the engine's names in a message with those of PostgreSQL's dialect.
func InPostgresWords(message string) string {
	return strings.NewReplacer("[$time]", "time", syntax.MeasuredText, "time", "COLLECT(", "array_agg(", "COLLECT ", "array_agg ").Replace(message)
}

// charge counts work.
func (b *binder) charge(at syntax.Pos, work int) {
	if err := b.spend(at, work); err != nil {
		b.fail(err)
	}
}

// shared charges one more use of an expression, and returns the expression.
func (b *binder) shared(x syntax.Expr) syntax.Expr {
	syntax.FindExpr(x, func(y syntax.Expr) bool {
		work := 1
		if l, ok := y.(*syntax.Literal); ok {
			work += len(l.Value.Str()) / 64
		}
		b.charge(x.Position(), work)
		return b.err != nil
	})
	return x
}

// fullText writes an expression, however long it is.
func fullText(x syntax.Expr) string {
	p := &syntax.Printer{}
	p.Expr(x, syntax.LevelOr)
	return p.String()
}

// isNeeded links the script, and reports whether the script needs the binder.
func (b *binder) isNeeded() bool {
	var all traits
	var steps []*syntax.Step
	for _, st := range b.parsed.Statements {
		steps = b.linkSteps(st.With, steps, &all)
	}
	result := resultOf(b.parsed)
	all.add(b.link(result, steps))
	for i, q := range result { // only the ordering of the whole result needs no binder
		if len(result) > 1 && (q.Top != nil || q.IsOrdered() && (q.Bracketed || i < len(result)-1)) {
			all.planned = true
		}
	}
	return b.err != nil || b.postgres || all.planned || b.parsed.Borrows && !all.streams
}

// linkSteps links the steps of a WITH, each of which sees those before it, and returns all visible steps.
func (b *binder) linkSteps(with []syntax.Step, steps []*syntax.Step, all *traits) []*syntax.Step {
	for i := range with {
		c := &with[i]
		if slices.ContainsFunc(with[:i], func(earlier syntax.Step) bool { return syntax.EqualNames(earlier.Name, c.Name) }) {
			b.fail(syntax.ErrorAt(c.Pos, "a different name", "a step named %s already exists", syntax.Clip(c.Name)))
		}
		all.add(b.link(c.Queries, b.withSelf(c, steps)))
		all.planned = all.planned || c.Columns != nil
		steps = append(slices.Clip(steps), c)
	}
	return steps
}

// link resolves the names of the sources in some queries, and returns the traits of those queries.
func (b *binder) link(list []*syntax.Select, outer []*syntax.Step) (all traits) {
	for _, q := range list {
		t := traits{q.Planned, q.Streams || q.Match != nil || q.Actor != ""}
		steps := b.linkSteps(q.With, outer, &t)
		for _, item := range q.Sources() {
			t.add(b.linkSource(item, steps))
		}
		for _, x := range q.Subqueries {
			b.link(x.Sub, steps)
		}
		b.traits[q] = t
		all.add(t)
	}
	return all
}

func (b *binder) linkSource(item *syntax.SourceItem, steps []*syntax.Step) (t traits) {
	t.planned = item.Columns != nil
	if t.add(b.link(item.Sub, steps)); item.Set != nil {
		b.link(slices.Concat(item.Set.Sides[:]...), steps)
	}
	if item.Name == "" {
		return t
	}
	for _, c := range slices.Backward(steps) {
		if syntax.EqualNames(c.Name, item.Name) {
			item.Step, t.planned = c, t.planned || c.Columns != nil
			t.add(b.traitsOf(c.Queries))
			return t
		}
	}
	isCalled := func(name string) bool { return syntax.EqualNames(name, item.Name) }
	t.streams = slices.ContainsFunc(b.o.References, isCalled) || len(b.parsed.Tables) > 0
	table := SourceTable{Source: item.Name}
	if isCalled(DevicesSource) {
		table.Source = DevicesSource
	}
	if b.o.Tables != nil {
		var err error
		if table, err = b.o.Tables(table.Source); err != nil {
			b.fail(err)
		}
	} else if b.postgres {
		table = NewSourceTable(table.Source, nil)
	}
	b.sourceTables[item] = table
	t.planned = t.planned || table.Source == syntax.TwinsSource || table.Source == ""
	return t
}

func (b *binder) traitsOf(list []*syntax.Select) (all traits) {
	for _, q := range list {
		all.add(b.traits[q])
	}
	return all
}

// run fills in the plan.
func (b *binder) run() error {
	if tables := b.parsed.Tables; len(tables) > 0 {
		b.fail(syntax.ErrorAt(tables[0].Pos, "", "CREATE TABLE cannot be combined with subqueries, joins without a time bound or window functions; use CAST in a WITH step"))
	}
	if b.postgres {
		b.setUpSession(b.o.Postgres)
	}
	if b.err != nil {
		return b.err
	}
	b.out.Result = b.result(b.query(resultOf(b.parsed), nil))
	if b.postgres && b.err == nil && b.tooComplex == nil && len(b.faults.list) == 0 {
		b.markQueries()
	}
	for _, err := range append(SplitErrors(b.faults.err()), b.err) {
		if e, ok := errors.AsType[*syntax.Error](err); ok && b.postgres {
			e.Msg, e.Expected = InPostgresWords(e.Msg), InPostgresWords(e.Expected)
		}
	}
	return b.err
}

// markQueries sets [Query.Strict] and [Query.Listed].
func (b *binder) markQueries() {
	listed := map[string][]string{}
	for _, table := range b.sourceTables {
		if listed[table.Source] == nil {
			for _, c := range table.Columns {
				listed[table.Source] = append(listed[table.Source], c.Name)
			}
		}
	}
	for _, stage := range b.out.Stages() {
		if stage.Join != nil {
			stage.Join.Condition.Strict = true
		}
		for _, q := range stage.Queries {
			for _, n := range q.Nodes() {
				n.Strict, n.Listed = true, listed[n.Source]
			}
		}
	}
}

func (b *binder) setUpSession(session *Postgres) {
	b.out.FollowsRange = true
	b.o.Overflow = windows.OverflowFloat // the sum of bigints is a numeric
	if session.Zone != "" && !syntax.EqualNames(session.Zone, "UTC") && !syntax.EqualNames(session.Zone, "Etc/UTC") && !syntax.EqualNames(session.Zone, "GMT") {
		if _, ok := timezone.Find(session.Zone); !ok {
			b.fail(unknownZone(syntax.TextAt(syntax.Pos{Line: 1, Column: 1}, session.Zone), session.Zone))
		}
		b.zone = session.Zone
	}
	for _, n := range b.parsed.Parameters {
		b.parameterType(n)
	}
	for _, n := range b.parsed.Counts {
		b.parameterType(n).Type = syntax.TypeBigint
	}
	for _, n := range b.parsed.Arrays {
		b.parameterType(n).IsArray = true
	}
}

func (b *binder) parameterType(n int) *ParameterType {
	list := &b.out.Parameters
	*list = append(*list, make([]ParameterType, max(n-len(*list), 0))...)
	return &(*list)[n-1]
}

// result compiles the last stage, whose rows are JSON objects, so that its columns need different names.
func (b *binder) result(r *relation) *Stage {
	var items []syntax.SelectItem
	taken := map[string]bool{}
	for _, c := range r.visible() {
		c.x = b.objectName(c.x)
		item := syntax.SelectItem{Pos: c.x.Position(), Expr: c.x, Star: c.open != nil}
		if record, ok := c.x.(*syntax.RecordExpr); ok && item.Star && record.Items[0].Star {
			item.Expr = nil // so that the types of the built-in columns are known
		}
		if !item.Star {
			item.Alias = syntax.UnusedName(c.name, taken)
			b.out.Columns = append(b.out.Columns, Column{Name: c.name, Type: b.types[c.x].Sent()})
		}
		items = append(items, item)
	}
	if len(items) == 0 {
		b.fail(syntax.ErrorAt(r.block.pos, "the names of some fields", "the table has no known columns for *"))
	}
	return b.project(r.block, items)
}

// nativeStep leaves some queries to [steps], and returns the name of their step.
func (b *binder) nativeStep(name string, list []*syntax.Select) string {
	if known, ok := b.stepNames[list[0]]; ok {
		return known
	}
	b.nameSteps(list)
	at := list[0].Pos
	name = fmt.Sprintf("%s at %d:%d", name, at.Line, at.Column)
	b.stepNames[list[0]] = name
	if err := b.define(&syntax.Step{Pos: at, Name: name, Queries: list}); err != nil {
		b.fail(err)
	}
	return name
}

// nameSteps makes the sources of some queries name the steps that they read. The names in the text will not
// do, because the same name can mean different steps in different brackets.
func (b *binder) nameSteps(list []*syntax.Select) {
	for _, q := range list {
		for _, item := range q.Sources() {
			if b.nameSteps(item.Sub); item.Step == nil {
				continue
			}
			if item.Alias == "" {
				item.Alias = item.Name
			}
			item.Name = b.nativeStep(item.Step.Name, item.Step.Queries)
		}
	}
}
