package sql

import (
	"iter"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// code is a compiled expression. It holds no state, so that any number of
// environments may run it at once.
type code struct {
	eval func(*Env) windows.Value
	on   dependence
	// column is 1 + the field that the expression is, 0 for all others.
	column int
	// dated is the same for a $tags column, whose field is a timeline.
	dated int
	// result is 1 + the aggregate, and key 1 + the group key, that the expression is, 0 for
	// all others.
	result, key int
	// input is 1 + the column of the input's rows that the expression is, 0 for all others.
	input int
}

// dependence says what a value can change with.
type dependence uint8

const (
	onRow dependence = iota
	onWindow
	onNothing
)

func (c *code) constant() bool { return c.on == onNothing }

// compiler turns the expressions of one query into code.
type compiler struct {
	*compilation
	q       *Query
	source  *syntax.SourceItem
	devices bool
	// bound says that the options name the topic of the source.
	bound  bool
	faults faults
	// checking says that only the faults are wanted, of a step: see compilation.check.
	checking bool
	// branches are those of the statement.
	branches syntax.CallBranches
	// applies are the numbers of the APPLYs, by place.
	applies []int
	// tableJoins are the joins with reference data among them.
	tableJoins []*tableJoin
	// fields are the places of the query's inputs, by their ids.
	fields map[string]int
	// groups are the places of the GROUP BY expressions, by their folded spelling.
	groups map[string]int
	// windowed is set where only group keys, aggregates and the window are
	// known: SELECT and HAVING of a query with GROUP BY.
	windowed bool
	// united is set for a part of a union with windows: its groups are named by their place.
	united bool
	// holds is set for a query with HOLD.
	holds bool
	// inside is set within the argument of an aggregate.
	inside bool
	// inTimestamp is set within TIMESTAMP BY.
	inTimestamp bool
	// aliases are the select items that HAVING may name.
	aliases map[string]syntax.Expr
	busy    map[string]bool // aliases being resolved
	// meaning collects what Query.Meaning is made of.
	meaning map[string]bool
	// kinds caches the results of kindOf.
	kinds map[syntax.Expr]windows.Kind
	// negated is set within an odd number of NOT operators.
	negated bool
	rounded syntax.Expr // see noteRounding
	floored bool        // rounded is the operand of FLOOR
	doubts  int         // how many the query has so far
	// operand takes the place of expr while a [columnPlanner] compiles.
	operand func(syntax.Expr) code
	sharing
}

func constant(v windows.Value) code {
	return code{eval: func(*Env) windows.Value { return v }, on: onNothing}
}

func varying(f func(*Env) windows.Value) code { return code{eval: f} }

// value returns the value of constant code.
func (c *code) value() windows.Value { return c.eval(nil) }

// maxFolded is the longest string that a plan keeps of a constant expression.
const maxFolded = 4096

// fold combines operands: what depends on constants only is evaluated once
// and for all, unless it fails or overflows, which every row reports.
func fold(f func(*Env) windows.Value, operands ...code) code {
	on := onNothing
	for i := range operands {
		on = min(on, operands[i].on)
	}
	if on == onNothing {
		e := &Env{}
		v := f(e)
		if len(e.Errors) == 0 && e.Counts == (Counts{}) && len(v.Str()) <= maxFolded {
			return constant(v)
		}
		on = onRow
	}
	return code{eval: f, on: on}
}

func (c *compiler) exprs(xs []syntax.Expr) ([]code, error) {
	list := make([]code, len(xs))
	for i, x := range xs {
		var err error
		if list[i], err = c.expr(x); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// grouped returns the group key that an expression is, where only those are
// known.
func (c *compiler) grouped(x syntax.Expr) (int, bool) {
	if !c.windowed || c.united || len(c.groups) == 0 {
		return 0, false
	}
	i, ok := c.groups[c.folded(x)]
	return i, ok
}

func keyCode(i int) code {
	return code{eval: func(e *Env) windows.Value { return e.keys[i] }, key: i + 1}
}

// node compiles an expression itself; compiler.expr knows when that is not needed.
func (c *compiler) node(x syntax.Expr) (code, error) {
	if isCondition(x) {
		cond, err := c.predicate(x)
		if err != nil {
			return code{}, err
		}
		return cond.code(), nil
	}
	c.noteRounding(x)
	switch x := x.(type) {
	case *syntax.Literal:
		return constant(x.Value), nil
	case *syntax.GroupRef:
		return keyCode(x.At), nil
	case *syntax.Spelled:
		return c.spelled(*x, c.expr)
	case *syntax.ColumnRef:
		return c.columnRef(x)
	case *syntax.UnaryExpr:
		return c.unary(x)
	case *syntax.BinaryExpr:
		return c.binary(x)
	case *syntax.CaseExpr:
		return c.caseExpr(x)
	case *syntax.CastExpr:
		return c.cast(x)
	case *syntax.Call:
		return c.call(x)
	case *syntax.MemberExpr:
		return c.member(x)
	case *syntax.RecordExpr:
		return c.record(x)
	}
	return code{}, syntax.ErrorAt(x.Position(), "", "unknown expression")
}

func (c *compiler) columnRef(x *syntax.ColumnRef) (code, error) {
	switch {
	case c.windowed:
		return c.resultColumn(x)
	case x.Apply > 0:
		return c.appliedColumn(x), nil
	case c.q.Input != nil:
		return c.inputColumn(x)
	}
	f, err := c.resolve(x)
	if err != nil {
		return code{}, err
	}
	if f.builtin == noBuiltin && len(f.path) > 0 && !x.OrRecord && !isTwin(f.path) {
		c.q.uses = append(c.q.uses, fieldUse{x.Pos, f.path})
		c.hintAtTwin(x, f)
	}
	i := c.field(f)
	if isTags(f.path) {
		return c.datedTag(x, i), nil
	}

	column := code{eval: func(e *Env) windows.Value { return e.values[e.index[i]] }, column: i + 1}
	if x.OrRecord {
		return c.columnOrRecord(x, column)
	}
	return column, nil
}

// resultColumn compiles a column that is no group key where there are groups. It can be an alias
// of SELECT, or a member of a key.
func (c *compiler) resultColumn(x *syntax.ColumnRef) (code, error) {
	if len(x.Path) == 1 {
		name := strings.ToLower(x.Path[0])
		if item := syntax.Spell(x.Item, c.aliases[name]); item != nil && !c.busy[name] {
			c.busy[name] = true
			defer delete(c.busy, name)
			if x.Item != nil {
				c.meaning[name+" is "+c.folded(x.Item)] = true
			}
			return c.expr(item)
		}
	}
	for key, rest := range prefixes(x) {
		if _, ok := c.grouped(key); ok {
			return c.member(&syntax.MemberExpr{Pos: x.Pos, X: key, Path: rest})
		}
	}
	if len(x.Path) == 0 && x.Apply > 0 && c.tables[x.Apply] != "" { // reference.*
		return code{}, starWithGroups(x.Pos)
	}
	name := syntax.PrintExpr(x)
	if in := c.q.Input; in != nil && in.Inputs != nil && len(x.Path) == 1 {
		name = x.Path[0] // the column of an operator is named by the user's own text
	}
	return code{}, notGrouped(x.Pos, name)
}

func notGrouped(at syntax.Pos, column string) error {
	return syntax.ErrorOf(errkind.Grouping, at, "",
		"the column %s is neither in GROUP BY nor inside an aggregate; add it to GROUP BY, or use an aggregate such as MAX", column)
}

// prefixes yields the columns that a column is a member of, the longest first, each with the path
// from there on.
func prefixes(x syntax.Expr) iter.Seq2[*syntax.ColumnRef, []string] {
	return func(yield func(*syntax.ColumnRef, []string) bool) {
		column, ok := x.(*syntax.ColumnRef)
		if !ok || len(column.Path) > jsontext.MaxDepth {
			return
		}
		for n := len(column.Path) - 1; n > 0 || n == 0 && column.Apply > 0; n-- {
			prefix := &syntax.ColumnRef{Pos: column.Pos, Path: column.Path[:n], Own: column.Own, Apply: column.Apply}
			prefix.Bracketed = column.Bracketed && n > 1
			if !yield(prefix, column.Path[n:]) {
				return
			}
		}
	}
}

func (c *compiler) unary(x *syntax.UnaryExpr) (code, error) {
	v, err := c.expr(x.X)
	if err != nil {
		return code{}, err
	}
	f := v.eval
	op := x.Op[0]
	return fold(func(e *Env) windows.Value {
		v := e.unquoted(f(e))
		switch {
		case v.IsNull():
			return v
		case v.Kind() == windows.Bigint && op == '-':
			return e.integers('-', 0, v.Bigint())
		case v.Kind() == windows.Bigint && op == '~':
			return windows.BigintOf(^v.Bigint())
		case v.Kind() == windows.Float && op == '-':
			return windows.FloatOf(-v.Float())
		case isNumber(&v) && op == '+':
			return v
		}
		return e.failAs(errkind.WrongOperand, x, v, "the operator "+x.Op+" cannot be applied to a value of the type "+v.Kind().String())
	}, v), nil
}

func (c *compiler) binary(x *syntax.BinaryExpr) (code, error) {
	if t, interval, ok := shiftOf(x); ok {
		return c.shift(x, t, interval, nil)
	}
	rounded, floored := c.rounded == x, c.rounded == x && c.floored && c.o.Finite
	a, err := c.expr(x.X)
	if err != nil {
		return code{}, err
	}
	b, err := c.expr(x.Y)
	if err != nil {
		return code{}, err
	}
	if x.Op == "-" && c.o.Finite {
		return difference(x, a, b), nil
	}
	if x.Op == "+" && c.role == AsQuantity {
		return fold(func(e *Env) windows.Value {
			v, w := a.eval(e), b.eval(e)
			if m, n := e.unquoted(v), e.unquoted(w); isNumber(&m) && isNumber(&n) {
				v, w = m, n
			}
			return e.arithmetic('+', &v, &w, x)
		}, a, b), nil
	}
	if x.Op == "/" && (c.role == AsReading || c.role == AsQuantity) {
		return fold(func(e *Env) windows.Value { return e.quotient(a.eval(e), b.eval(e), x) }, a, b), nil
	}
	if x.Op == "/" && (!rounded || floored) && (c.o.Postgres == nil || (a.constant() && b.constant())) {
		if v, ok := c.division(x, a, b, floored); ok {
			return v, nil
		}
	}
	f, g := a.eval, b.eval
	op := x.Op[0]
	return fold(func(e *Env) windows.Value {
		v, w := f(e), g(e)
		return e.arithmetic(op, &v, &w, x)
	}, a, b), nil
}

func (c *compiler) cast(x *syntax.CastExpr) (code, error) {
	v, err := c.expr(x.X)
	if err != nil {
		return code{}, err
	}
	f, to, try := v.eval, x.Kind, x.Try
	return fold(func(e *Env) windows.Value {
		v := f(e)
		if from := v.Kind(); from != to && (from == windows.String || to == windows.String) && !e.copies(&v) {
			return windows.Value{}
		}
		w, ok := e.cast(v, to)
		if ok {
			return w
		}
		if try {
			e.Discarded = true
			return windows.Value{}
		}
		return e.fail(x, v, "cannot cast this "+v.Kind().String()+" value to "+to.String()+"; use TRY_CAST to get NULL instead")
	}, v), nil
}
