package sql

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// DailyGroup is a key of GROUP BY that rounds $time of a topic to days or longer. If the topic has rows of
// windows, each row that ends at midnight then counts for the following day.
type DailyGroup struct {
	Topic  string
	Notice syntax.Warning
}

var (
	// partOfDate matches the parts of a time that are the same for a whole day.
	partOfDate = regexp.MustCompile(`(?i)^(iso_?)?(d|dd|dy|dw|dow|doy|day.*|w|wk|ww|week.*|m|mm|mon|month.*|q|qq|quarter.*|y|yy|yyyy|year.*)$`)
	// clockPattern matches a format of TO_CHAR that shows the time of day.
	clockPattern = regexp.MustCompile(`(?i)HH|MI|SS`)
)

// findDailyGroups adds to [Plan.DailyGroups] for some queries, and for all that they read.
func (t *tracer) findDailyGroups(list []*syntax.Select) {
	for _, q := range list {
		if t.visited[q] {
			continue
		}
		t.visited[q] = true
		t.checkKeys(q)

		for _, x := range q.Subqueries {
			t.findDailyGroups(x.Sub)
		}
		for _, item := range q.Sources() {
			switch {
			case item == nil:
			case item.Step != nil:
				t.findDailyGroups(item.Step.Queries)
			case item.Set != nil:
				t.findDailyGroups(slices.Concat(item.Set.Sides[:]...))
			default:
				t.findDailyGroups(item.Sub)
			}
		}
	}
}

// checkKeys notes a query that groups $time into days. A further key such as the hour makes the groups shorter.
func (t *tracer) checkKeys(q *syntax.Select) {
	var keys []trace
	for _, g := range q.WrittenGroup {
		if key := t.ofKey(g.Expr, q); key.Member == syntax.MeasuredText {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 || slices.ContainsFunc(keys, func(key trace) bool { return key.grain != wholeDays }) {
		return
	}

	end, start := syntax.MeasuredText, syntax.StartColumn
	if t.postgres {
		end, start = "time", periodStart
	}
	text := end + " is the end of a row's period in " + syntax.Clip(keys[0].Topic) +
		", so a row that ends at midnight counts for the next day, month or year; group by " + start + " instead, in the time zone of the pipeline"
	t.out.DailyGroups = append(t.out.DailyGroups, DailyGroup{keys[0].Topic, syntax.WarningAt(keys[0].at, text)})
}

// ofKey traces a key of GROUP BY, which can be the position or the alias of a column.
func (t *tracer) ofKey(key syntax.Expr, q *syntax.Select) trace {
	switch key := key.(type) {
	case *syntax.Literal:
		if n := key.Value.Bigint(); key.Value.Kind() == windows.Bigint && n > 0 {
			return t.ofPlace([]*syntax.Select{q}, int(n-1))
		}
	case *syntax.ColumnRef:
		found, aliased := t.of(key, q), q.Aliased(key)
		if found.Member != syntax.MeasuredText && aliased != nil && t.postgres {
			return t.of(aliased, q)
		}
		return found
	}
	return t.of(key, q)
}

// ofCall traces a function of a time. Any other function, such as one that shifts the time, ends the trace.
func (t *tracer) ofCall(f *syntax.Call, q *syntax.Select) trace {
	if len(f.Args) == 0 {
		return trace{}
	}
	first, last := f.Args[0], f.Args[len(f.Args)-1]

	switch name := strings.ToUpper(f.Name); {
	case syntax.IsBucketCall(f), name == syntax.GapFill && len(f.Args) > 1:
		return t.ofBucket(f, q)
	case f.Name == syntax.Conversion(syntax.TypeDate), name == "YEAR", name == "MONTH", name == "DAY":
		return t.of(first, q).rounded(f, true)
	case name == "DATE_PART", name == "DATEPART", name == "DATENAME":
		return t.of(last, q).rounded(f, partOfDate.MatchString(wordOf(first)))
	case name == "TO_CHAR":
		return t.of(first, q).rounded(f, !clockPattern.MatchString(wordOf(last)))
	case f.Name == syntax.Conversion(syntax.TypeTimestamp):
		return t.of(first, q)
	case f.Name == syntax.AtTimeZone, name == "FLOOR", name == "TO_TIMESTAMP", strings.HasPrefix(f.Name, "::"):
		return t.of(first, q).rounded(f, false)
	}
	return trace{}
}

func (t *tracer) ofBucket(f *syntax.Call, q *syntax.Select) trace {
	b, err := constantCompiler().bucketOf(f)
	if err != nil { // the binder has yet to give the further arguments their types
		b.Width, err = constantCompiler().bucketWidth(f)
		return t.of(f.Args[1], q).rounded(f, err == nil && b.Width.Length() >= windows.Day)
	}
	if b.Zone == nil && t.postgres && syntax.EqualNames(f.Name, "DATE_TRUNC") {
		b.Zone = postgresZone(t.o.Postgres.Zone)
	}

	found := t.of(f.Args[1], q).rounded(f, b.Width.Length() >= windows.Day)
	isLocal := syntax.ContainsExpr(f.Args[1], func(x syntax.Expr) bool {
		call, ok := x.(*syntax.Call)
		return ok && call.Name == syntax.AtTimeZone
	})
	if !isLocal {
		found.Bucket = &b.Bucket
	}
	return found
}

// ofArithmetic traces floor(extract(epoch from time) / 86400) * 86400, by which Grafana groups.
func (t *tracer) ofArithmetic(x *syntax.BinaryExpr, q *syntax.Select) trace {
	n := syntax.LiteralOf(x.Y)
	if n == nil || !isNumber(&n.Value) || !slices.Contains([]string{"*", "/"}, x.Op) {
		return trace{}
	}
	return t.of(x.X, q).rounded(x, x.Op == "/" && asFloat(&n.Value) >= civil.Seconds(windows.Day))
}

// rounded returns the trace after a function that changes the value, and that may leave only its day.
func (r trace) rounded(by syntax.Expr, toDays bool) trace {
	r.Bucket = nil
	switch {
	case r.Member == "" || r.grain == wholeDays:
	case toDays:
		r.grain, r.at = wholeDays, by.Position()
	default:
		r.grain = withinDays
	}
	return r
}

// wordOf returns the text of a constant, or a name such as the first argument of DATEPART.
func wordOf(x syntax.Expr) string {
	if l := syntax.LiteralOf(x); l != nil {
		return l.Value.Str()
	}
	return strings.Join(syntax.ColumnPath(x), ".")
}
