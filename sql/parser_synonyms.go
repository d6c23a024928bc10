package sql

import (
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// synonyms are functions of other dialects that take the same arguments as a function of this dialect.
var synonyms = map[string]string{
	"CEIL": "CEILING", "POW": "POWER", "LN": "LOG", "IFNULL": "COALESCE", "NVL": "COALESCE", "CHAR_LENGTH": "LENGTH", "SUBSTR": "SUBSTRING",
	"STDDEV": "STDEV", "STDDEV_SAMP": "STDEV", "STDDEV_POP": "STDEVP", "VARIANCE": "VAR", "VAR_SAMP": "VAR", "VAR_POP": "VARP",
	"ARRAY_AGG": "COLLECT", "REPEAT": "REPLICATE",
}

// rewrittenCalls are the functions of other dialects that everydayCall rewrites, with their numbers of arguments.
var rewrittenCalls = map[string]int{
	"MEDIAN": 1, "BOOL_AND": 1, "BOOL_OR": 1, "ARG_MIN": 2, "ARG_MAX": 2, "MOD": 2, "STRPOS": 2, "DATE": 1, "TO_DATE": 2, "TIMEZONE": 2,
}

// everydayCalls are the functions that came with [windows.Rules5] under their own names, besides timeCallNames.
var everydayCalls = []string{"LENGTH", "SPLIT_PART", "LPAD", "RPAD", "GREATEST", "LEAST", "TRUNC", "WIDTH_BUCKET"}

// orderedAggregates take OVER (ORDER BY …) as the order of their values, and are never window functions.
var orderedAggregates = []string{"TOPONE", "COLLECTTOP", "PERCENTILE_CONT", "PERCENTILE_DISC"}

// everydayCall rewrites a call that comes from another dialect, and notes what the call means for its SELECT.
func (p *parser) everydayCall(c *call, filter expr) (x expr, err error) {
	written, name := c.name, strings.ToUpper(c.name)
	if x, err = p.rewritten(c, name); err != nil {
		return nil, err
	}
	if c.name != written {
		p.noteEveryday(c.Pos, clip(written))
		p.labels[x] = strings.ToLower(written)
	} else if slices.Contains(everydayCalls, name) || slices.Contains(timeCallNames, name) {
		p.noteEveryday(c.Pos, name)
	}
	if filter != nil {
		if err := p.applyFilter(c, filter); err != nil {
			return nil, err
		}
	}
	switch name = strings.ToUpper(c.name); {
	case isWindowCall(c):
		p.current.planned, p.current.windowCalls = true, append(p.current.windowCalls, c)
	case p.finite && equalNames(name, seriesFunction):
		p.current.planned = true
	case isAnalytic(c) || isUserCall(name) || impliesRecord(c) || slices.Contains(timeOrderedCalls, name):
		p.current.streams = true
	}
	return x, nil
}

// timeOrderedCalls need the time or the envelope of a record.
var timeOrderedCalls = []string{"FIRST", "LASTVALUE", "TIME_AVG", "TIME_WHEN", "INCREASE", "GETMETADATAPROPERTYVALUE"}

// rewritten changes a call in place, and returns the expression that has the call's value. Unless the call
// keeps its meaning, its name changes.
func (p *parser) rewritten(c *call, name string) (expr, error) {
	if n, ok := rewrittenCalls[name]; ok {
		if err := checkArgs(c, name, n, n); err != nil {
			return nil, err
		}
	}
	at, args := c.Pos, c.args
	orderBy := func(function string, value expr, keys ...order) (expr, error) {
		if c.over != nil {
			return nil, errorAt(c.over.pos, "", "%s does not take OVER or ORDER BY; compute it with GROUP BY in a WITH step, or use FIRST_VALUE or LAST_VALUE", name)
		}
		c.name, c.args, c.over = function, []expr{value}, &overClause{pos: at, order: keys, within: true}
		return c, nil
	}
	byTime := len(args) == 2 && c.over == nil && !p.inMatch
	switch {
	case name == "NOW" && p.finite && len(args) == 0:
		c.name = ""
		return p.now(at), nil
	case name == "MEDIAN":
		return orderBy("PERCENTILE_CONT", &literal{at, windows.FloatOf(0.5)}, order{args[0], false})
	case name == "ARG_MAX", name == "LAST" && byTime:
		return orderBy("TopOne", args[0], order{args[1], true})
	case name == "ARG_MIN", name == "FIRST" && byTime:
		if err := p.again(args[1]); err != nil {
			return nil, err
		}
		return orderBy("TopOne", args[0], placingNulls(order{args[1], false}, false)...)
	case name == "BOOL_AND" || name == "BOOL_OR":
		c.name, c.args = map[string]string{"BOOL_AND": "MIN", "BOOL_OR": "MAX"}[name], []expr{&castExpr{at, args[0], windows.Bit, false}}
	case name == "MOD":
		c.name = ""
		return &binaryExpr{at, "%", args[0], args[1]}, nil
	case name == "STRPOS":
		c.name, c.args = "CHARINDEX", []expr{args[1], args[0]}
	case name == "DATE":
		c.name = conversion(TypeDate)
	case name == "TO_DATE":
		c.name, c.args = conversion(TypeDate), []expr{callOf(at, "TO_TIMESTAMP", args...)}
	case name == "TIMEZONE":
		c.name, c.args = atTimeZone, []expr{args[1], args[0]}
	case (name == "SUBSTRING" || name == "SUBSTR") && len(args) == 2:
		c.name, c.args = "Substring", append(args, integerAt(at, math.MaxInt32))
	case synonyms[name] != "":
		c.name = synonyms[name]
	case p.postgres:
		return p.postgresCall(c, name), nil
	}
	return c, nil
}

// applyFilter makes an aggregate see only the rows for which a condition holds, by giving it NULL for the others.
func (p *parser) applyFilter(c *call, filter expr) error {
	only := func(x expr) expr { return &caseExpr{Pos: x.position(), whens: []when{{filter, x}}} }
	_, isPlain := aggregateOf(c.name)
	name := strings.ToUpper(c.name)
	switch _, takesValues := valueAggregates[name]; {
	case !isPlain && !takesValues || name == "COLLECTTOP" || slices.Contains(timeOrderedCalls[2:], name) || len(c.args) == 0 && !c.star:
		return errorAt(c.Pos, "", "%s does not take FILTER; move the condition to WHERE, or into CASE WHEN … THEN … END", clip(c.name))
	case c.star:
		c.star, c.args = false, []expr{only(integerAt(c.Pos, 1))}
	case strings.HasPrefix(name, "PERCENTILE"):
		if c.over != nil && len(c.over.order) > 0 {
			c.over.order[0].x = only(c.over.order[0].x)
		}
	case name == "TOPONE" && c.over != nil: // it takes NULL too, so the other rows must come last
		c.args[0], c.over.order = only(c.args[0]), slices.Insert(c.over.order, 0, order{only(integerAt(c.Pos, 1)), true})
		return p.again(filter)
	default:
		c.args[0] = only(c.args[0])
	}
	return nil
}

// now returns the time of the query, which is a constant.
func (p *parser) now(at Pos) expr {
	p.readsClock = true
	return &literal{at, windows.DatetimeOf(p.o.Now)}
}
