package migration

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A correction is a difference between two versions of the SQL rules that can change rows. The list leaves out those
// that only turn a dead letter into a row. Nearly every query could be affected by them, and its dead letters show it.
type correction struct {
	since   rules  // the first version that has the correction
	what    string // a clause for users
	affects func(*script) bool
	state   stateEffect
}

// stateEffect says what a correction means for the stored state of a run.
type stateEffect int

const (
	// stateFits also covers state that the readers of the stored formats convert.
	stateFits stateEffect = iota
	// stateIsDivided says that the rows now go to other keys or partitions. A new run must compute the open windows again.
	stateIsDivided
	// stateIsUnusable says that the stored rows have other columns. The open windows start again, and are marked.
	stateIsUnusable
)

func allCorrections() []correction {
	return []correction{
		{2, "true and false are values instead of columns", usesTruthValues, stateFits},
		{2, "* includes the column that APPLY adds, and hides later columns of the same name", mixesStarAndColumns, stateFits},
		{2, "a name in the HAVING of a step can be an alias of that step", resolvesStepNames, stateFits},
		{2, "strings that are timestamps are compared by time", comparesTexts, stateFits},
		{2, "a value such as 8.0 stays a float in a division", dividesResults, stateFits},
		{2, "JSON_PARSE, TRY_CAST and GetMetadataPropertyValue read more values", readsMoreValues, stateFits},
		{2, "the alias of an input stands for its whole record", usesWholeRecord, stateFits},

		{4, "MIN and MAX return one of their inputs", hasExtremeOfText("MIN", "MAX"), stateFits},
		{4, "join keys match if they are two spellings of one time", joinsOnTimes, stateIsDivided},
		{4, "$twin is the twin instead of NULL after a step with *", readsTwinAfterStar, stateIsUnusable},
		{4, "geospatial functions read more shapes", readsShapes, stateFits},
		{4, "AnomalyDetection_SpikeAndDip finds spikes after an extreme value", callsAny("ANOMALYDETECTION_SPIKEANDDIP"), stateFits},
		{4, "functions can use atob, btoa, decodeUplink and RegExp.$1, and random numbers differ within a UNION", usesNewerGlobals, stateFits},

		{5, "an event time that is ahead of its arrival does not advance the watermark", sharesEventTime, stateFits},
		{5, "MAX returns text only if the group has no number", hasExtremeOfText("MAX"), stateFits},
		{5, "lists put text after numbers, and keep the order of a record's events", hasLists, stateFits},
		{5, "AT TIME ZONE respects the offset in a time", convertsZonedText, stateFits},
		{5, "JavaScript code can use Buffer, module and exports", anyCode(sql.UsesNode), stateFits},

		{6, "the order of an earlier step's rows in lists does not depend on partitions", listsWindowRows, stateFits},
		{6, "an actor gets the time of measurement as row.$time", passesTimeToActor, stateIsUnusable},
		{6, "JavaScript code can use Intl and time zones", anyCode(sql.UsesIntl), stateFits},
		{6, "a decimal of Avro or Protobuf without a fraction can be a bigint", readsDecimals, stateFits},

		{7, "INCREASE skips glitches, never counts a drop as a negative step, and is NULL without readings", hasCounters, stateFits},
		{7, "the tenants and tariffs of a meter share one series of readings", sharesMeters, stateIsDivided},
	}
}

// corrections returns those that can change the rows of a script.
func (s *script) corrections() []correction {
	return slices.DeleteFunc(allCorrections(), func(c correction) bool { return s.rules >= c.since || !c.affects(s) })
}

// chainCorrection concerns the readers of other pipelines. No script shows that alone.
var chainCorrection = correction{since: 6, what: "the pipeline follows the progress of its source's writer, and skips rows that the writer revises"}

// followsWriter reports whether chainCorrection affects a script, given all queries of the hub.
func (s *script) followsWriter(all []*sql.Query) bool {
	return s.rules < chainCorrection.since && slices.ContainsFunc(sql.Leaves(s.queries), func(leaf *sql.Query) bool {
		readsTime := leaf.TimeColumn != "" || leaf.ReadsTimeColumn()
		return !leaf.FromDevices && slices.ContainsFunc(all, func(writer *sql.Query) bool {
			return writer.Into == leaf.Source && (readsTime || writer.FollowsWindow())
		})
	})
}

func callsAny(names ...string) func(*script) bool {
	return func(s *script) bool { return s.calls(names...) }
}

func anyCode(matches func(code string) bool) func(*script) bool {
	return func(s *script) bool { return slices.ContainsFunc(s.code(), matches) }
}

func usesTruthValues(s *script) bool { return s.hasWord("TRUE") || s.hasWord("FALSE") }

func isStar(item syntax.SelectItem) bool { return item.Star }

func mixesStarAndColumns(s *script) bool {
	return slices.ContainsFunc(s.selects, func(q *syntax.Select) bool {
		return slices.ContainsFunc(q.Items, isStar) && (len(q.Items) > 1 || len(q.Applies) > 0)
	})
}

func resolvesStepNames(s *script) bool {
	hasHaving := slices.ContainsFunc(s.selects, func(q *syntax.Select) bool { return q.Having != nil })
	return len(s.selects) > 1 && hasHaving
}

func comparesTexts(s *script) bool {
	return slices.ContainsFunc(s.exprs, func(x syntax.Expr) bool {
		switch x := x.(type) {
		case *syntax.BinaryExpr:
			isComparison := slices.Contains([]string{"=", "<>", "!=", "<", "<=", ">", ">="}, x.Op)
			return isComparison && mayBeTimes(x.X, x.Y)
		case *syntax.Between:
			return mayBeTimes(x.X, x.Lo, x.Hi)
		case *syntax.InList:
			return mayBeTimes(x.X, x.List...)
		case *syntax.CaseExpr:
			return x.Operand != nil && len(x.Whens) > 0 && mayBeTimes(x.Operand, x.Whens[0].Cond)
		case *syntax.Call:
			return syntax.EqualNames(x.Name, "NULLIF") && len(x.Args) == 2 && mayBeTimes(x.Args[0], x.Args[1])
		}
		return false
	})
}

// mayBeTimes reports whether a value and any of some others can both be strings that are timestamps.
func mayBeTimes(x syntax.Expr, others ...syntax.Expr) bool {
	return sql.MayBeTimeText(x) && slices.ContainsFunc(others, sql.MayBeTimeText)
}

func dividesResults(s *script) bool {
	hasKeysOrLists := s.hasNode(func(q *sql.Query) bool { return len(q.Keys) > 0 || q.Input != nil }) || s.calls("TOPONE", "PERCENTILE_DISC")
	return hasKeysOrLists && slices.ContainsFunc(s.tokens, func(t syntax.Token) bool { return t.Is("/") })
}

func readsMoreValues(s *script) bool {
	return s.calls("JSON_PARSE", "GETMETADATAPROPERTYVALUE") || slices.ContainsFunc(s.exprs, func(x syntax.Expr) bool {
		cast, isCast := x.(*syntax.CastExpr)
		return isCast && cast.Try && cast.Kind == windows.Datetime
	})
}

func usesWholeRecord(s *script) bool {
	return slices.ContainsFunc(s.exprs, func(x syntax.Expr) bool {
		path := syntax.ColumnPath(x)
		return len(path) == 1 && s.isSource(path[0])
	})
}

func hasExtremeOfText(names ...string) func(*script) bool {
	return func(s *script) bool {
		return slices.ContainsFunc(s.callsOf(names...), func(c *syntax.Call) bool { return len(c.Args) > 0 && sql.MayBeUncastText(c.Args[0]) })
	}
}

func joinsOnTimes(s *script) bool {
	return s.hasNode((*sql.Query).JoinsOnTimes)
}

func readsTwinAfterStar(s *script) bool {
	isOfColumn := func(item syntax.SelectItem) bool { return item.Star && len(item.Qualifier) > 0 }
	hasOperator := s.hasNode(func(q *sql.Query) bool { return q.Operator != nil })
	hidesTwin := s.hasItem(isOfColumn) || (hasOperator && s.hasItem(isStar))

	return len(s.selects) > 1 && hidesTwin && strings.Contains(strings.ToLower(s.definition.Query), "$twin")
}

func readsShapes(s *script) bool {
	return s.calls("ST_DISTANCE", "ST_WITHIN", "ST_INTERSECTS", "ST_OVERLAPS")
}

var newerGlobals = regexp.MustCompile(`\b(atob|btoa|decodeUplink)\b|RegExp\s*(\.[^p]|\[)`)

func usesNewerGlobals(s *script) bool {
	return slices.ContainsFunc(s.functions(), func(code string) bool {
		return newerGlobals.MatchString(code) || (strings.Contains(code, "random") && s.hasWord("UNION"))
	})
}

// sharesEventTime reports whether a fast clock can have changed rows. It has moved the records of other devices, which a
// filter shows only in their time, or by leaving them out.
func sharesEventTime(s *script) bool {
	keepsAll := s.definition.EnsureDefaults().OnOutOfOrder == "adjust"
	showsTime := slices.ContainsFunc(s.queries, (*sql.Query).KeepsState) || s.calls("SYSTEM.TIMESTAMP")
	sharesWatermark := s.hasNode(func(q *sql.Query) bool { return q.Timestamp != nil && len(q.Over) == 0 })

	return sharesWatermark && (showsTime || !keepsAll)
}

func hasLists(s *script) bool {
	return s.hasNode(func(q *sql.Query) bool { return slices.ContainsFunc(q.Aggregates, isList) })
}

func isList(a windows.Aggregate) bool {
	return a.Kind == windows.Lowest || a.Kind == windows.Collect || a.Kind == windows.LastValue
}

func listsWindowRows(s *script) bool {
	return s.hasNode(func(q *sql.Query) bool {
		readsWindows := slices.ContainsFunc(q.Nodes(), func(in *sql.Query) bool { return in != q && in.Window != nil })
		return readsWindows && q.HasOperator() && slices.ContainsFunc(q.Aggregates, isList)
	})
}

func convertsZonedText(s *script) bool {
	return slices.ContainsFunc(s.callsOf(syntax.AtTimeZone), func(c *syntax.Call) bool {
		from, _ := textOf(c.Args[1])
		return len(c.Args) == 3 && !strings.EqualFold(from, "UTC")
	})
}

func passesTimeToActor(s *script) bool {
	namesTime := func(code string) bool { return strings.Contains(code, syntax.MeasuredText) }
	return len(sql.Actors(s.queries)) > 0 && slices.ContainsFunc(s.functions(), namesTime)
}

func readsDecimals(s *script) bool {
	d := &s.definition
	hasRegistry := func(r pipeline.Reference) bool { return r.Registry != "" }
	return d.Format == pipeline.Avro || d.Registry != "" || slices.ContainsFunc(d.References.List(), hasRegistry)
}

func hasCounters(s *script) bool { return s.calls("INCREASE") }

// sharesMeters reports whether groups that had a series each now share one.
func sharesMeters(s *script) bool {
	return s.hasNode(func(q *sql.Query) bool {
		hold, holds := q.Operator.(sql.Hold)
		return holds && hold.Labels != 0
	})
}
