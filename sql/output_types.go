package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// OutputColumn is a column of a query's rows.
type OutputColumn struct {
	Name string
	// Kind is the type of all values of the column other than NULL. It is windows.Null if the type
	// depends on the input. A Float column may also hold bigints.
	Kind windows.Kind
}

// OutputColumns returns the columns of the query's rows in order. Of the columns of SELECT *, it
// returns only the built-in columns that every row has.
func (q *Query) OutputColumns() []OutputColumn {
	var columns []OutputColumn
	add := func(name string, kind windows.Kind) {
		if !slices.ContainsFunc(columns, func(c OutputColumn) bool { return c.Name == name }) {
			columns = append(columns, OutputColumn{name, kind})
		}
	}
	for i := range q.outputs {
		switch out := &q.outputs[i]; {
		case !out.star:
			add(out.name, out.kind)
		case out.expr == nil && q.Input != nil:
			for _, c := range q.Input.OutputColumns() {
				add(c.Name, c.Kind)
			}
		default:
			for _, h := range out.hidden {
				if b := q.fields[h].builtin; b != builtinModule {
					add(builtinNames[b], b.kind())
				}
			}
		}
	}
	return columns
}

// DeviceFieldOf returns the top-level field of the devices' messages that a column copies unchanged, or "".
func (q *Query) DeviceFieldOf(column string) string {
	at := slices.IndexFunc(q.outputs, func(out output) bool { return !out.star && out.name == column })
	if at < 0 || !q.FromDevices || q.Input != nil {
		return ""
	}
	for i := range q.fields {
		if f := &q.fields[i]; f.builtin == noBuiltin && len(f.path) == 1 && strings.EqualFold(f.text(), q.outputs[at].expr.text) {
			return f.path[0]
		}
	}
	return ""
}

// HasFixedColumns reports whether OutputColumns returns every column that a row can have.
func (q *Query) HasFixedColumns() bool {
	return !slices.ContainsFunc(q.outputs, func(out output) bool {
		return out.star && (out.expr != nil || q.Input == nil || !q.Input.HasFixedColumns())
	})
}

// kind returns the type of a built-in column.
func (b builtin) kind() windows.Kind {
	if b == builtinHubCreated || b >= builtinStart {
		return windows.Datetime
	}
	v := (&Envelope{}).column(b)
	if v.IsNull() { // an empty text
		return windows.String
	}
	return v.Kind()
}

// anyKind is the type of an expression whose type depends on the input.
const anyKind = windows.Null

// kindOf infers the type of an expression. Types belong to values in this dialect, so the result
// has no effect on evaluation. It tells a sink which column to create, which the rows alone cannot
// tell because JSON writes 20.0 as 20.
func (c *compiler) kindOf(x syntax.Expr) windows.Kind {
	// The column of a step is one node that all of its uses share, so a walk without a cache
	// could take exponential time.
	kind, ok := c.kinds[x]
	if !ok {
		kind = c.inferKind(x)
		if c.kinds == nil {
			c.kinds = map[syntax.Expr]windows.Kind{}
		}
		c.kinds[x] = kind
	}
	return kind
}

func (c *compiler) inferKind(x syntax.Expr) windows.Kind {
	if isCondition(x) {
		return windows.Bit
	}
	switch x := x.(type) {
	case *syntax.Literal:
		return x.Value.Kind()
	case *syntax.Spelled:
		return c.kindOf(x.X)
	case *syntax.CastExpr:
		return x.Kind
	case *syntax.RecordExpr:
		return windows.Record
	case *syntax.ColumnRef:
		return c.kindOfColumn(x)
	case *syntax.UnaryExpr:
		return numberKind(c.kindOf(x.X))
	case *syntax.BinaryExpr:
		if _, _, ok := shiftOf(x); ok {
			return windows.Datetime
		}
		return kindOfOperation(x.Op, c.kindOf(x.X), c.kindOf(x.Y))
	case *syntax.CaseExpr:
		results := []syntax.Expr{x.Other}
		for _, w := range x.Whens {
			results = append(results, w.Then)
		}
		return c.commonKind(results...)
	case *syntax.Call:
		return c.kindOfCall(x)
	}
	return anyKind
}

func (c *compiler) kindOfColumn(x *syntax.ColumnRef) windows.Kind {
	if x.Apply > 0 || c.united { // the other parts of a union have columns of their own
		return anyKind
	}
	if c.q.Input != nil {
		kind := anyKind
		for _, column := range slices.Backward(c.q.Input.OutputColumns()) {
			if len(x.Path) == 1 && syntax.EqualNames(column.Name, x.Path[0]) {
				if kind = column.Kind; column.Name == x.Path[0] {
					break
				}
			}
		}
		return kind
	}
	f, err := c.resolve(x)
	if err != nil || f.builtin == noBuiltin {
		return anyKind
	}
	// Where the payload may supply the column, only a time is likely to keep its type.
	if kind := f.builtin.kind(); len(f.path) == 0 || kind == windows.Datetime {
		return kind
	}
	return anyKind
}

func kindOfOperation(op string, a, b windows.Kind) windows.Kind {
	switch {
	case strings.Contains("&|^", op) || a == windows.Bigint && b == windows.Bigint:
		return windows.Bigint
	case a == windows.Float || b == windows.Float:
		return windows.Float
	case op == "+" && a == windows.String && b == windows.String:
		return windows.String
	}
	return anyKind
}

// commonKind returns the type of an expression that has the value of one of xs.
func (c *compiler) commonKind(xs ...syntax.Expr) windows.Kind {
	common := anyKind
	for _, x := range xs {
		if l, ok := x.(*syntax.Literal); x == nil || ok && l.Value.IsNull() {
			continue
		}
		switch kind := c.kindOf(x); {
		case kind == anyKind:
			return anyKind
		case common == anyKind || common == kind:
			common = kind
		case numberKind(common) != anyKind && numberKind(kind) != anyKind:
			common = windows.Float
		default:
			return anyKind
		}
	}
	return common
}

// numberKind returns the type of an operation that keeps the type of a number. A number in quotes
// can be either a bigint or a float.
func numberKind(kind windows.Kind) windows.Kind {
	if kind == windows.Bigint || kind == windows.Float {
		return kind
	}
	return anyKind
}

func (c *compiler) kindOfCall(x *syntax.Call) windows.Kind {
	argument := func(i int) windows.Kind {
		if i >= len(x.Args) || c.united && syntax.IsAggregate(x) {
			return anyKind
		}
		return c.kindOf(x.Args[i])
	}
	if f := libraryFunction(x); f != nil && f.Result != syntax.TypeJSON {
		return f.Result.Kind()
	}
	if x.Name == syntax.AtTimeZone {
		return windows.Datetime
	}
	switch strings.ToUpper(x.Name) {
	case "LENGTH", "WIDTH_BUCKET", "::INTEGER", "::BIGINT":
		return windows.Bigint
	case "DATE_PART", syntax.IntervalFunction, "::TIME", syntax.RoundDecimal, roundHalfEven:
		return windows.Float
	case "SPLIT_PART", "LPAD", "RPAD", "TO_CHAR", syntax.ConcatOperator, timestampText, intervalText:
		return windows.String
	case "DATE_TRUNC", "DATE_BIN", "TIME_BUCKET", "TO_TIMESTAMP", "::DATE", addInZone:
		return windows.Datetime
	case syntax.DistinctOperator:
		return windows.Bit
	case "COUNT", "APPROX_COUNT_DISTINCT", "LEN", "UNICODE", "CHARINDEX", "PATINDEX", "REGEXMATCH",
		"DATEDIFF", "DATEPART", "YEAR", "MONTH", "DAY", "GETARRAYLENGTH", "ST_WITHIN", "ST_INTERSECTS", "ST_OVERLAPS":
		return windows.Bigint
	case "AVG", "STDEV", "STDEVP", "VAR", "VARP", "PERCENTILE_CONT", "PERCENTILE_DISC", "APPROX_PERCENTILE",
		"TIME_AVG", "TIME_WHEN", "INCREASE", "INTEGRAL", "EXP", "POWER", "SQRT", "SQUARE", "ST_DISTANCE", "LOG", "LOG10", "PI",
		"SIN", "COS", "TAN", "COT", "ASIN", "ACOS", "ATAN", "ATAN2", "ATN2", "DEGREES", "RADIANS":
		return windows.Float
	case "STRING_AGG", "UPPER", "LOWER", "TRIM", "LTRIM", "RTRIM", "CONCAT", "CONCAT_WS", "LEFT", "RIGHT",
		"SUBSTRING", "REPLACE", "TRANSLATE", "STUFF", "REPLICATE", "SPACE", "REVERSE", "NCHAR", "DATENAME", "GETTYPE":
		return windows.String
	case "SYSTEM.TIMESTAMP", "SYSTEM.WINDOWSTART", "SYSTEM.WINDOWEND", "DATEADD", "DATETIMEFROMPARTS":
		return windows.Datetime
	case "SYSTEM.WINDOW":
		return windows.String
	case "COLLECT", "COLLECTTOP", "SPLIT":
		return windows.Array
	case "SUM", "ABS", "CEILING", "FLOOR", "ROUND", "SIGN", "TRUNC":
		return numberKind(argument(0))
	case "MIN", "MAX", "FIRST", "LASTVALUE", "TOPONE", "NULLIF":
		return argument(0)
	case "CREATEPOINT", "CREATELINESTRING", "CREATEPOLYGON":
		return windows.Record
	case "COALESCE", "ISNULL", "GREATEST", "LEAST":
		return c.commonKind(x.Args...)
	case "IIF":
		return c.commonKind(x.Args[min(1, len(x.Args)):]...)
	}
	return anyKind
}

// IsSum reports whether a column is a SUM. Its kind depends on the input, but it is always a number.
func (q *Query) IsSum(column string) bool {
	return slices.ContainsFunc(q.outputs, func(out output) bool {
		isAggregate := !out.star && out.expr.result > 0
		return isAggregate && out.name == column && q.Aggregates[out.expr.result-1].Kind == windows.Sum
	})
}
