package syntax

import "strings"

// Rewrite copies an expression with its columns replaced by what column gives for them.
// An error ends it. Date parts and names of sources look like columns and are none.
func Rewrite(x Expr, column func(*ColumnRef) (Expr, error)) (Expr, error) {
	return RewriteWhole(x, func(Expr) (Expr, bool) { return nil, false }, column)
}

// RewriteWhole is rewrite for more than columns: what whole returns stands for an expression.
func RewriteWhole(x Expr, whole func(Expr) (Expr, bool), column func(*ColumnRef) (Expr, error)) (Expr, error) {
	if x == nil {
		return nil, nil
	}
	if y, ok := whole(x); ok {
		return y, nil
	}
	var err error
	sub := func(x Expr) Expr {
		if x == nil || err != nil {
			return x
		}
		var y Expr
		if y, err = RewriteWhole(x, whole, column); err != nil {
			return x
		}
		return y
	}
	list := func(xs []Expr) []Expr {
		if xs == nil {
			return nil
		}
		ys := make([]Expr, len(xs))
		for i := range xs {
			ys[i] = sub(xs[i])
		}
		return ys
	}
	switch x := x.(type) {
	case *ColumnRef:
		return column(x)
	case *Literal:
		if x.InPlan != nil {
			return rewriteTruth(x, whole, column), nil
		}
	case *Spelled:
		return rewriteSpelled(x, whole, column)
	case *MemberExpr:
		return &MemberExpr{x.Pos, sub(x.X), x.Path}, err
	case *RecordExpr:
		y := &RecordExpr{Pos: x.Pos}
		for _, item := range x.Items {
			item.Expr = sub(item.Expr)
			y.Items = append(y.Items, item)
		}
		return y, err
	case *UnaryExpr:
		return &UnaryExpr{x.Pos, x.Op, sub(x.X)}, err
	case *BinaryExpr:
		return &BinaryExpr{x.Pos, x.Op, sub(x.X), sub(x.Y)}, err
	case *IsNull:
		return &IsNull{x.Pos, sub(x.X), x.Not}, err
	case *Between:
		return &Between{x.Pos, sub(x.X), sub(x.Lo), sub(x.Hi), x.Not}, err
	case *InList:
		return &InList{x.Pos, sub(x.X), list(x.List), x.Not}, err
	case *Like:
		return &Like{x.Pos, sub(x.X), sub(x.Pattern), x.Not}, err
	case *CaseExpr:
		y := &CaseExpr{Pos: x.Pos, Operand: sub(x.Operand), Other: sub(x.Other)}
		for _, w := range x.Whens {
			y.Whens = append(y.Whens, When{sub(w.Cond), sub(w.Then)})
		}
		return y, err
	case *CastExpr:
		return &CastExpr{x.Pos, sub(x.X), x.Kind, x.Try}, err
	case *Call:
		y := *x
		if len(x.Args) > 0 && TakesName(x.Name) {
			y.Args = append([]Expr{x.Args[0]}, list(x.Args[1:])...)
		} else {
			y.Args = list(x.Args)
		}
		if ImpliesRecord(x) { // of the step, once there is one
			y.Args = append(y.Args, sub(&ColumnRef{Pos: x.Pos, Own: true}))
		}
		if o := x.Over; o != nil {
			over := &OverClause{Pos: o.Pos, Partition: list(o.Partition), Limit: o.Limit, When: sub(o.When), Within: o.Within, Window: o.Window}
			for _, by := range o.Order {
				over.Order = append(over.Order, Order{sub(by.X), by.Desc})
			}
			y.Over = over
		}
		return &y, err
	}
	return x, nil // a literal
}

// rewriteTruth rewrites the spelling of true or false. The literal loses it where there is no such column.
func rewriteTruth(x *Literal, whole func(Expr) (Expr, bool), column func(*ColumnRef) (Expr, error)) Expr {
	inPlan, err := RewriteWhole(x.InPlan, whole, column)
	if err != nil {
		return x.Plain()
	}

	if column, ok := inPlan.(*ColumnRef); ok {
		return &Literal{Pos: x.Pos, Value: x.Value, InPlan: column}
	}
	return Spell(x.Plain(), inPlan)
}

// rewriteSpelled rewrites an expression and its spelling. A step need not have the columns of both.
func rewriteSpelled(x *Spelled, whole func(Expr) (Expr, bool), column func(*ColumnRef) (Expr, error)) (Expr, error) {
	inPlan, planErr := RewriteWhole(x.InPlan, whole, column)
	y, err := RewriteWhole(x.X, whole, column)

	switch {
	case planErr != nil:
		return y, err
	case err != nil:
		return inPlan, nil
	}
	return Spell(y, inPlan), nil
}

// TakesName reports whether the first argument of a function is a name: a date part, or a
// source.
func TakesName(function string) bool {
	for _, f := range [...]string{"DATEADD", "DATEDIFF", "DATEPART", "DATENAME", "ISFIRST", "GetMetadataPropertyValue"} {
		if strings.EqualFold(function, f) {
			return true
		}
	}
	return false
}

// RewriteQuery copies a query with the columns of all its expressions replaced. Names of
// select items that HAVING may use are left to having.
func RewriteQuery(s *Select, column, having func(*ColumnRef) (Expr, error)) (*Select, error) {
	return RewriteClauses(s, func(Expr) (Expr, bool) { return nil, false }, column, having)
}

// VisitQuery calls visit for each expression node of a query. It leaves out the operands of a node
// for which visit returns false.
func VisitQuery(s *Select, visit func(Expr) bool) {
	_, _ = RewriteClauses(s, func(x Expr) (Expr, bool) { return x, !visit(x) }, KeepColumn, KeepColumn)
}

func RewriteClauses(s *Select, whole func(Expr) (Expr, bool), column, having func(*ColumnRef) (Expr, error)) (*Select, error) {
	c := *s
	var err error
	sub := func(x Expr, column func(*ColumnRef) (Expr, error)) Expr {
		if x == nil || err != nil {
			return x
		}
		var y Expr
		if y, err = RewriteWhole(x, whole, column); err != nil {
			return x
		}
		return y
	}
	list := func(xs []Expr) []Expr {
		var ys []Expr
		for _, x := range xs {
			ys = append(ys, sub(x, column))
		}
		return ys
	}
	from := *s.From
	from.Timestamp, from.Over, from.Partition = sub(s.From.Timestamp, column), list(s.From.Over), list(s.From.Partition)
	from.Dedup.Keys = list(s.From.Dedup.Keys)
	c.From = &from
	c.Applies = nil
	for _, a := range s.Applies {
		b := *a
		b.Arg = sub(a.Arg, column)
		c.Applies = append(c.Applies, &b)
	}
	c.Items = nil
	for _, item := range s.Items {
		item.Expr, item.Twin = sub(item.Expr, column), list(item.Twin)
		c.Items = append(c.Items, item)
	}
	c.Where = sub(s.Where, column)
	c.Group = nil
	for _, g := range s.Group {
		g.Expr = sub(g.Expr, column)
		if g.Windows != nil {
			ws := make([]*WindowDef, len(g.Windows))
			for i, w := range g.Windows {
				d := *w
				d.By = list(w.By)
				ws[i] = &d
			}
			g.Windows = ws
		}
		c.Group = append(c.Group, g)
	}
	c.Having = sub(s.Having, having)
	return &c, err
}

func KeepColumn(x *ColumnRef) (Expr, error) { return x, nil }

// FindExpr returns the first node of an expression for which match is true, or nil.
func FindExpr(x Expr, match func(Expr) bool) (found Expr) {
	_, _ = RewriteWhole(x, func(y Expr) (Expr, bool) {
		if found == nil && match(y) {
			found = y
		}
		return y, found != nil
	}, KeepColumn)
	return found
}

func ContainsExpr(x Expr, match func(Expr) bool) bool { return FindExpr(x, match) != nil }
