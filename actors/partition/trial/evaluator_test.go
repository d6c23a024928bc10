package trial

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file is a plain evaluator of the dialect, written from its description and with nothing
// but the standard library. A value is nil, bool, int64, float64 or string.

// failed is what an expression panics with when its record becomes a dead letter.
type failed struct{}

// term is an expression: its SQL, and its value for the members of a record.
type term struct {
	sql  string
	eval func(map[string]any) any
}

var quotedNumber = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?$`)

// number returns a number, also if it is in quotes.
func number(v any) (any, bool) {
	switch v := v.(type) {
	case int64, float64:
		return v, true
	case string:
		if i, err := strconv.ParseInt(v, 10, 64); err == nil {
			return i, true
		}
		if f, err := strconv.ParseFloat(v, 64); err == nil && quotedNumber.MatchString(v) {
			return f, true
		}
	}
	return nil, false
}

func float(v any) float64 {
	if i, ok := v.(int64); ok {
		return float64(i)
	}
	return v.(float64)
}

func instant(v any) (time.Time, bool) {
	s, _ := v.(string)
	t, err := time.Parse(time.RFC3339Nano, s)
	return t, err == nil
}

func calculate(op string, a, b any) any {
	if a == nil || b == nil {
		return nil
	}
	s, textA := a.(string)
	if t, textB := b.(string); op == "+" && textA && textB {
		return s + t
	}
	a, okA := number(a)
	b, okB := number(b)
	if !okA || !okB {
		panic(failed{})
	}
	if op == "/" && float(b) == 0 {
		return nil
	}
	i, wholeA := a.(int64)
	if j, wholeB := b.(int64); wholeA && wholeB {
		return operate(op, i, j)
	}
	return operate(op, float(a), float(b))
}

func operate[T int64 | float64](op string, a, b T) T {
	switch op {
	case "+":
		return a + b
	case "-":
		return a - b
	case "*":
		return a * b
	}
	return a / b
}

// order compares two values as = and < do. It reports false if the comparison is NULL.
func order(a, b any) (int, bool) {
	s, textA := a.(string)
	if t, textB := b.(string); textA && textB {
		x, timeA := instant(a)
		if y, timeB := instant(b); timeA && timeB {
			return x.Compare(y), true
		}
		return strings.Compare(s, t), true
	}
	a, okA := number(a)
	b, okB := number(b)
	if !okA || !okB {
		return 0, false
	}
	return cmp.Compare(float(a), float(b)), true
}

// class orders the types: NULL, numbers, times, other text.
func class(v any) int {
	if _, ok := number(v); ok {
		return 1
	}
	if _, ok := instant(v); ok {
		return 2
	}
	if v == nil {
		return 0
	}
	return 3
}

// rank compares two values in ascending order.
func rank(a, b any) int {
	if x, y := class(a), class(b); x != y || x == 0 {
		return x - y
	} else if x == 1 {
		a, _ = number(a)
	}
	o, _ := order(a, b)
	return o
}

func typeName(v any) string {
	switch v.(type) {
	case int64:
		return "bigint"
	case float64:
		return "float"
	case string:
		return "nvarchar(max)"
	case bool:
		return "bit"
	}
	return "null"
}

// generator makes random records and expressions.
type generator struct{ *rand.Rand }

func pick[T any](g generator, of ...T) T { return of[g.IntN(len(of))] }

func (g generator) numeral() any {
	n := int64(g.IntN(13) - 3)
	return pick[any](g, n, float64(n), float64(n), float64(n)+0.25, fmt.Sprint(n), fmt.Sprintf("%d.0", n), fmt.Sprintf("%d.5", n), nil)
}

func (g generator) time() any {
	at := time.Date(2025, 10, 26, 0, 20*g.IntN(6), 5, 0, time.UTC).Add(time.Duration(g.IntN(3)) * 250 * time.Millisecond)
	return at.In(time.FixedZone("", pick(g, 0, 0, 3600, 7200, -19800))).Format(time.RFC3339Nano)
}

// record has a group key k, numbers x and y, a time t, and a value w of any kind.
func (g generator) record() map[string]any {
	return map[string]any{
		"k": pick[any](g, int64(8), 8.0, int64(3), int64(3), int64(3), 3.0, int64(5), 2.5, "8", nil),
		"x": g.numeral(), "y": g.numeral(), "t": g.time(), "flag": g.IntN(2) == 0,
		"w": pick(g, g.numeral(), g.numeral(), g.time(), "pump", "Valve"),
	}
}

func literal(v any) string {
	switch v := v.(type) {
	case nil:
		return "NULL"
	case string:
		return "'" + v + "'"
	case float64:
		return strconv.FormatFloat(v, 'f', 2, 64)
	}
	return fmt.Sprint(v)
}

func column(name string) term { return term{name, func(r map[string]any) any { return r[name] }} }

func constant(v any) term { return term{literal(v), func(map[string]any) any { return v }} }

// value makes an expression that is mostly a number. With exact, it has no division.
func (g generator) value(depth int, exact bool) term {
	if depth == 0 {
		return pick(g, column("x"), column("x"), column("y"), column("y"), column("k"), constant(g.numeral()), pick(g, column("x"), column("w")))
	}
	a, b := g.value(depth-1, exact), g.value(g.IntN(depth), exact)
	switch g.IntN(6) {
	case 0:
		c := g.condition(depth-1, exact)
		return term{"IIF(" + c.sql + ", " + a.sql + ", " + b.sql + ")", func(r map[string]any) any {
			if c.eval(r) == true {
				return a.eval(r)
			}
			return b.eval(r)
		}}
	case 1:
		return term{"COALESCE(" + a.sql + ", " + b.sql + ")", func(r map[string]any) any {
			if v := a.eval(r); v != nil {
				return v
			}
			return b.eval(r)
		}}
	case 2:
		return term{"ABS(" + a.sql + ")", func(r map[string]any) any {
			switch v := calculate("*", a.eval(r), int64(1)).(type) {
			case int64:
				return max(v, -v)
			case float64:
				return math.Abs(v)
			}
			return nil
		}}
	}
	op := pick(g, "+", "-", "*", "/")
	if exact && op == "/" {
		op = "*"
	}
	return term{"(" + a.sql + " " + op + " " + b.sql + ")", func(r map[string]any) any {
		x := a.eval(r)
		return calculate(op, x, b.eval(r))
	}}
}

func (g generator) condition(depth int, exact bool) term {
	a, b := g.value(depth, exact), g.value(0, exact)
	switch g.IntN(5) {
	case 0:
		want := g.IntN(2) == 0
		return term{"flag = " + fmt.Sprint(want), func(r map[string]any) any { return r["flag"] == want }}
	case 1, 2:
		a, b = column("t"), pick(g, column("w"), constant(g.time()))
	}
	holds := map[string][]int{"=": {0}, "<>": {-1, 1}, "<": {-1}, ">=": {0, 1}, "!>": {-1, 0}}
	op := pick(g, "=", "<>", "<", ">=", "!>")
	return term{a.sql + " " + op + " " + b.sql, func(r map[string]any) any {
		x := a.eval(r)
		if o, ok := order(x, b.eval(r)); ok {
			return slices.Contains(holds[op], o)
		}
		return nil
	}}
}

// aggregate is an aggregate function over the records of a group, in their order.
type aggregate struct {
	sql  string
	args []term
	// of gets the values of args for each record.
	of func(rows [][]any) any
	// typed says that the type of the result does not depend on the order of partitions.
	typed bool
}

func numbersOf(rows [][]any) (numbers []any) {
	for _, row := range rows {
		if n, ok := number(row[0]); ok {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

func sum(rows [][]any) (total any) {
	for _, n := range numbersOf(rows) {
		total = calculate("+", cmp.Or(total, any(int64(0))), n)
	}
	return total
}

func (g generator) aggregates() []aggregate {
	x, by := g.value(g.IntN(2), true), pick(g, column("t"), column("t"), column("w"), column("y"))
	sign, direction := 1, "ASC"
	if g.IntN(2) == 0 {
		sign, direction = -1, "DESC"
	}
	first := func(rows [][]any, at, sign int) []any {
		return slices.MinFunc(rows, func(a, b []any) int {
			if x, y := class(a[at]), class(b[at]); x != y && x != 0 && y != 0 {
				return x - y // in both directions
			}
			return sign * rank(a[at], b[at])
		})
	}
	extreme := func(sign int) func(rows [][]any) any {
		return func(rows [][]any) any {
			if rows = slices.DeleteFunc(slices.Clone(rows), func(r []any) bool { return r[0] == nil }); len(rows) == 0 {
				return nil
			}
			v := first(rows, 0, sign)[0]
			var spellings []string
			for _, row := range rows {
				if rank(row[0], v) != 0 {
					continue
				}
				text, isText := row[0].(string)
				if !isText {
					return row[0]
				}
				spellings = append(spellings, text)
			}
			return slices.MinFunc(spellings, func(a, b string) int { return sign * cmp.Compare(a, b) })
		}
	}
	return []aggregate{
		{"SUM(" + x.sql + ")", []term{x}, sum, true},
		{"AVG(" + x.sql + ")", []term{x}, func(rows [][]any) any { return calculate("/", sum(rows), float64(len(numbersOf(rows)))) }, true},
		{"MIN(" + by.sql + ")", []term{by}, extreme(1), false},
		{"MAX(" + by.sql + ")", []term{by}, extreme(-1), false},
		{"TopOne(" + x.sql + ") OVER (ORDER BY " + by.sql + " " + direction + ")", []term{x, by}, func(rows [][]any) any { return first(rows, 1, sign)[0] }, true},
		{"GetArrayElement(Collect(COALESCE(x, 0)), 0)", []term{column("x")}, func(rows [][]any) any { return cmp.Or(rows[0][0], any(int64(0))) }, true},
		{"COUNT(DISTINCT " + x.sql + ")", []term{x}, func(rows [][]any) any {
			seen := map[any]bool{}
			for _, row := range rows {
				seen[groupOf(row[0])] = true
			}
			delete(seen, nil)
			return int64(len(seen))
		}, true},
		{"PERCENTILE_CONT(0.5) OVER (ORDER BY " + x.sql + ")", []term{x}, func(rows [][]any) any {
			numbers := numbersOf(rows)
			slices.SortFunc(numbers, rank)
			if n := len(numbers); n > 0 {
				return (float(numbers[(n-1)/2]) + float(numbers[n/2])) / 2
			}
			return nil
		}, true},
	}
}

// groupOf is what makes values one group: 8 and 8.0 are, "8" is another.
func groupOf(v any) any {
	if i, ok := v.(int64); ok {
		return float64(i)
	}
	return v
}

// try evaluates expressions for a record, and reports false if it becomes a dead letter.
func try(r map[string]any, terms ...term) (values []any, ok bool) {
	defer func() {
		if p := recover(); p != nil && p != (failed{}) {
			panic(p)
		}
	}()
	for _, x := range terms {
		values = append(values, x.eval(r))
	}
	return values, true
}
