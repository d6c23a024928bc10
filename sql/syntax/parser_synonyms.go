package syntax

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

// everydayCalls are the functions from other dialects that keep their own names, besides TimeCallNames.
var everydayCalls = []string{"LENGTH", "SPLIT_PART", "LPAD", "RPAD", "GREATEST", "LEAST", "TRUNC", "WIDTH_BUCKET"}

// orderedAggregates take OVER (ORDER BY …) as the order of their values, and are never window functions.
var orderedAggregates = []string{"TOPONE", "COLLECTTOP", "PERCENTILE_CONT", "PERCENTILE_DISC"}

// everydayCall rewrites a call that comes from another dialect, and notes what the call means for its SELECT.
func (p *parser) everydayCall(c *Call, filter Expr) (x Expr, err error) {
	written, name := c.Name, strings.ToUpper(c.Name)
	if x, err = p.rewritten(c, name); err != nil {
		return nil, err
	}
	if c.Name != written {
		p.Borrows = true
		p.labels[x] = strings.ToLower(written)
	} else if slices.Contains(everydayCalls, name) || slices.Contains(TimeCallNames, name) {
		p.Borrows = true
	}
	p.defaultBucketZone(c)
	quoteUnit(c)
	if filter != nil {
		if err := p.applyFilter(c, filter); err != nil {
			return nil, err
		}
	}
	switch name = strings.ToUpper(c.Name); {
	case IsWindowCall(c):
		p.current.Planned, p.current.windowCalls = true, append(p.current.windowCalls, c)
	case p.finite && (EqualNames(name, SeriesFunction) || name == GapFill || isBoundAggregate(name) || (c.Distinct && name != "COUNT" && !slices.Contains(timeOrderedCalls, name))):
		p.current.Planned = true
	case IsAnalytic(c) || IsUserCall(name) || ImpliesRecord(c) || slices.Contains(timeOrderedCalls, name):
		p.current.Streams = true
	}
	return x, nil
}

// quoteUnit turns the unit in INTEGRAL(power, hour) into a text, so that nothing takes it for a column.
func quoteUnit(c *Call) {
	if !EqualNames(c.Name, "INTEGRAL") || len(c.Args) != 2 {
		return
	}
	if unit, isName := c.Args[1].(*ColumnRef); isName && len(unit.Path) == 1 {
		c.Args[1] = TextAt(unit.Pos, unit.Path[0])
	}
}

// timeOrderedCalls need the time or the envelope of a record.
var timeOrderedCalls = []string{"FIRST", "LASTVALUE", "TIME_AVG", "TIME_WHEN", "INCREASE", "INTEGRAL", "GETMETADATAPROPERTYVALUE"}

// rewritten changes a call in place, and returns the expression that has the call's value. Unless the call
// keeps its meaning, its name changes.
func (p *parser) rewritten(c *Call, name string) (Expr, error) {
	if n, ok := rewrittenCalls[name]; ok {
		if err := CheckArgs(c, name, n, n); err != nil {
			return nil, err
		}
	}
	at, args := c.Pos, c.Args
	orderBy := func(function string, value Expr, keys ...Order) (Expr, error) {
		if c.Over != nil {
			return nil, ErrorAt(c.Over.Pos, "", "%s does not take OVER or ORDER BY; compute it with GROUP BY in a WITH step, or use FIRST_VALUE or LAST_VALUE", name)
		}
		c.Name, c.Args, c.Over = function, []Expr{value}, &OverClause{Pos: at, Order: keys, Within: true}
		return c, nil
	}
	byTime := len(args) == 2 && c.Over == nil && !p.inMatch
	switch {
	case name == "NOW" && p.finite && len(args) == 0:
		c.Name = ""
		return p.now(at), nil
	case name == Mode && p.finite:
		if len(args) > 0 || c.Over == nil || !c.Over.Within || len(c.Over.Order) != 1 {
			return nil, ErrorAt(at, "mode() WITHIN GROUP (ORDER BY x)", "mode takes one sort key and no argument")
		}
		c.Args = []Expr{c.Over.Order[0].X}
		return c, p.again(c.Args[0])
	case name == "MEDIAN":
		return orderBy("PERCENTILE_CONT", &Literal{Pos: at, Value: windows.FloatOf(0.5)}, Order{args[0], false})
	case name == "ARG_MAX", name == "LAST" && byTime:
		return orderBy("TopOne", args[0], Order{args[1], true})
	case name == "ARG_MIN", name == "FIRST" && byTime:
		if err := p.again(args[1]); err != nil {
			return nil, err
		}
		return orderBy("TopOne", args[0], PlacingNulls(Order{args[1], false}, false)...)
	case name == "BOOL_AND" || name == "BOOL_OR":
		c.Name, c.Args = map[string]string{"BOOL_AND": "MIN", "BOOL_OR": "MAX"}[name], []Expr{&CastExpr{at, args[0], windows.Bit, false}}
	case name == "MOD":
		c.Name = ""
		return &BinaryExpr{at, "%", args[0], args[1]}, nil
	case name == "STRPOS":
		c.Name, c.Args = "CHARINDEX", []Expr{args[1], args[0]}
	case name == "DATE":
		c.Name = Conversion(TypeDate)
	case name == "TO_DATE":
		c.Name, c.Args = Conversion(TypeDate), []Expr{CallOf(at, "TO_TIMESTAMP", args...)}
	case name == "TIMEZONE":
		c.Name, c.Args = AtTimeZone, []Expr{args[1], args[0]}
	case ((name == "SUBSTRING" && !p.postgres) || name == "SUBSTR") && len(args) == 2:
		c.Name, c.Args = "Substring", append(args, IntegerAt(at, math.MaxInt32))
	case synonyms[name] != "":
		c.Name = synonyms[name]
	case p.postgres:
		return p.postgresCall(c, name), nil
	}
	return c, nil
}

// applyFilter makes an aggregate see only the rows for which a condition holds, by giving it NULL for the others.
func (p *parser) applyFilter(c *Call, filter Expr) error {
	only := func(x Expr) Expr { return &CaseExpr{Pos: x.Position(), Whens: []When{{filter, x}}} }
	_, isPlain := AggregateOf(c.Name)
	name := strings.ToUpper(c.Name)
	switch _, takesValues := ValueAggregates[name]; {
	case isBoundAggregate(name) && len(c.Args) > 0:
		c.Args[0] = only(c.Args[0])
	case !isPlain && !takesValues || name == "COLLECTTOP" || slices.Contains(timeOrderedCalls[2:], name) || len(c.Args) == 0 && !c.Star:
		return ErrorAt(c.Pos, "", "%s does not take FILTER; move the condition to WHERE, or into CASE WHEN … THEN … END", Clip(c.Name))
	case c.Star:
		c.Star, c.Args = false, []Expr{only(IntegerAt(c.Pos, 1))}
	case strings.HasPrefix(name, "PERCENTILE"):
		if c.Over != nil && len(c.Over.Order) > 0 {
			c.Over.Order[0].X = only(c.Over.Order[0].X)
		}
	case name == "TOPONE" && c.Over != nil: // it takes NULL too, so the other rows must come last
		c.Args[0], c.Over.Order = only(c.Args[0]), slices.Insert(c.Over.Order, 0, Order{only(IntegerAt(c.Pos, 1)), true})
		return p.again(filter)
	default:
		c.Args[0] = only(c.Args[0])
	}
	return nil
}

// now returns the time of the query, which is a constant.
func (p *parser) now(at Pos) Expr {
	p.ReadsClock = true
	return &Literal{Pos: at, Value: windows.DatetimeOf(p.o.Now)}
}
