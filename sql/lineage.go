package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
)

// Lineage says where the values of a column of a finite query come from. It is zero for most expressions.
type Lineage struct {
	// Member is the member of Topic's records that the column copies. It is $time for the time of a record.
	Topic, Member string
	// Bucket is nil unless the values are the starts of its pieces, as those of DATE_TRUNC are.
	Bucket *civil.Bucket
}

// trace is what an expression makes of a member.
type trace struct {
	Lineage
	grain grain
	at    syntax.Pos // of the function that has set the grain
}

// grain says what is left of a time.
type grain uint8

const (
	unrounded grain = iota
	withinDays
	wholeDays
)

// tracer follows the names in a linked script back to the members of topics, through subqueries and joins.
//
// Why not use the compiled plan: there, the same key can be a window, an expression or the column of another stage.
type tracer struct {
	*binder
	known   map[tracedName]trace // also ends the recursion of a step that reads itself
	visited map[*syntax.Select]bool
}

type tracedName struct {
	query *syntax.Select
	name  string
}

// recordTime is the name under which System.Timestamp() passes through steps. No column has such a name.
const recordTime = "\xffSystem.Timestamp"

// traceLineages sets [Plan.Lineages] and [Plan.DailyGroups]. It must run before the script is rewritten.
func (b *binder) traceLineages() {
	t := tracer{binder: b, known: map[tracedName]trace{}, visited: map[*syntax.Select]bool{}}
	result := resultOf(b.parsed)
	t.findDailyGroups(result)

	if slices.ContainsFunc(result[0].Items, func(item syntax.SelectItem) bool { return item.Star }) {
		return
	}
	for i := range result[0].Items {
		found := t.ofPlace(result, i)
		if found.grain != unrounded {
			found.Topic, found.Member = "", ""
		}
		b.out.Lineages = append(b.out.Lineages, found.Lineage)
	}
}

// ofPlace traces a column of a SELECT, or of the parts of a UNION if they agree.
func (t *tracer) ofPlace(parts []*syntax.Select, place int) (first trace) {
	for i, q := range parts {
		if place >= len(q.Items) || q.Items[place].Star {
			return trace{}
		}

		found := t.of(q.Items[place].Expr, q)
		if i == 0 {
			first = found
		} else if found.Member != first.Member || found.grain != first.grain {
			return trace{}
		}
	}
	return first
}

// of traces an expression of a query.
func (t *tracer) of(x syntax.Expr, q *syntax.Select) trace {
	switch x := x.(type) {
	case *syntax.ColumnRef:
		return t.ofPath(x.Path, q)
	case *syntax.CastExpr:
		return t.of(x.X, q)
	case *syntax.BinaryExpr:
		return t.ofArithmetic(x, q)
	case *syntax.Call:
		if x.Name != "System.Timestamp" {
			return t.ofCall(x, q)
		}

		hasWindow := slices.ContainsFunc(q.WrittenGroup, func(g syntax.GroupItem) bool { return g.Expr == nil })
		isTotal := slices.ContainsFunc(q.Items, func(item syntax.SelectItem) bool { return syntax.ContainsExpr(item.Expr, syntax.IsAggregateCall) })
		if !hasWindow && (!isTotal || len(q.WrittenGroup) > 0) {
			return t.ofPath([]string{recordTime}, q)
		}
	}
	return trace{}
}

// ofPath traces a name, which may follow the name of a table.
func (t *tracer) ofPath(path []string, q *syntax.Select) trace {
	if hasSchema := t.postgres && len(path) == 3; hasSchema {
		path = path[1:]
	}

	for _, item := range q.Sources() {
		if item == nil {
			continue
		}

		inItem := len(path) == 1 || (len(path) == 2 && item.IsCalled(path[0]))
		if !inItem {
			continue
		}
		if found := t.inSource(item, path[len(path)-1], len(path) == 2 || len(q.Joins) == 0); found != (trace{}) {
			return found
		}
	}
	return trace{}
}

// inSource traces a column of a source. isOnly says that the name cannot belong to another source.
func (t *tracer) inSource(item *syntax.SourceItem, name string, isOnly bool) trace {
	switch {
	case name == recordTime && item.Timestamp != nil:
		return trace{}
	case item.Step != nil && item.Columns == nil:
		return t.inQueries(item.Step.Queries, item.Step.Columns, name)
	case item.Sub != nil:
		return t.inQueries(item.Sub, item.Columns, name)
	}

	table := t.sourceTables[item]
	if slices.Contains([]string{"", DevicesSource, syntax.TwinsSource}, table.Source) {
		return trace{}
	}

	member := syntax.WrittenAs(name)
	listed := slices.IndexFunc(table.Columns, func(c Column) bool { return syntax.EqualNames(c.Name, name) })
	switch {
	case name == recordTime, listed >= 0 && table.Columns[listed].isClock:
		member = syntax.MeasuredText
	case listed >= 0 && table.Columns[listed].isPeriodBound():
		member = table.Columns[listed].Path[0]
	case listed < 0 && !isOnly && !strings.HasPrefix(name, "$"):
		return trace{}
	}
	return trace{Lineage: Lineage{Topic: table.Source, Member: member}}
}

// inQueries traces a column of a step or a subquery. renamed has the names that replace those of its columns.
func (t *tracer) inQueries(parts []*syntax.Select, renamed []string, name string) (found trace) {
	q := parts[0]
	key := tracedName{q, strings.ToLower(name)}
	if found, ok := t.known[key]; ok {
		return found
	}
	t.known[key] = trace{}
	defer func() { t.known[key] = found }()

	passes := name == recordTime && len(q.WrittenGroup) == 0
	for i, item := range q.Items {
		if item.Star {
			passes = passes || name != recordTime
			continue
		}

		own := item.Alias
		if i < len(renamed) {
			own = renamed[i]
		} else if own == "" {
			own = syntax.DefaultName(item.Expr, i)
		}
		if syntax.EqualNames(own, syntax.WrittenAs(name)) {
			return t.ofPlace(parts, i)
		}
	}

	if !passes {
		return trace{}
	}
	return t.ofPath([]string{name}, q)
}
