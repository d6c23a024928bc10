package sql

import "strings"

// rewrite copies an expression with its columns replaced by what column gives for them.
// An error ends it. Date parts and names of sources look like columns and are none.
func rewrite(x expr, column func(*columnRef) (expr, error)) (expr, error) {
	return rewriteWhole(x, func(expr) (expr, bool) { return nil, false }, column)
}

// rewriteWhole is rewrite for more than columns: what whole returns stands for an expression.
func rewriteWhole(x expr, whole func(expr) (expr, bool), column func(*columnRef) (expr, error)) (expr, error) {
	if x == nil {
		return nil, nil
	}
	if y, ok := whole(x); ok {
		return y, nil
	}
	var err error
	sub := func(x expr) expr {
		if x == nil || err != nil {
			return x
		}
		var y expr
		if y, err = rewriteWhole(x, whole, column); err != nil {
			return x
		}
		return y
	}
	list := func(xs []expr) []expr {
		if xs == nil {
			return nil
		}
		ys := make([]expr, len(xs))
		for i := range xs {
			ys[i] = sub(xs[i])
		}
		return ys
	}
	switch x := x.(type) {
	case *columnRef:
		return column(x)
	case *corrected: // a step need not have the columns of both readings
		old, oldErr := rewriteWhole(x.old, whole, column)
		now, err := rewriteWhole(x.now, whole, column)
		switch {
		case oldErr != nil:
			return now, err
		case err != nil:
			now = nil
		}
		return correct(old, now), nil
	case *memberExpr:
		return &memberExpr{x.Pos, sub(x.x), x.path}, err
	case *recordExpr:
		y := &recordExpr{Pos: x.Pos}
		for _, item := range x.items {
			item.expr = sub(item.expr)
			y.items = append(y.items, item)
		}
		return y, err
	case *unaryExpr:
		return &unaryExpr{x.Pos, x.op, sub(x.x)}, err
	case *binaryExpr:
		return &binaryExpr{x.Pos, x.op, sub(x.x), sub(x.y)}, err
	case *isNull:
		return &isNull{x.Pos, sub(x.x), x.not}, err
	case *between:
		return &between{x.Pos, sub(x.x), sub(x.lo), sub(x.hi), x.not}, err
	case *inList:
		return &inList{x.Pos, sub(x.x), list(x.list), x.not}, err
	case *like:
		return &like{x.Pos, sub(x.x), sub(x.pattern), x.not}, err
	case *caseExpr:
		y := &caseExpr{Pos: x.Pos, operand: sub(x.operand), other: sub(x.other)}
		for _, w := range x.whens {
			y.whens = append(y.whens, when{sub(w.cond), sub(w.then)})
		}
		return y, err
	case *castExpr:
		return &castExpr{x.Pos, sub(x.x), x.typ, x.try}, err
	case *call:
		y := *x
		if len(x.args) > 0 && takesName(x.name) {
			y.args = append([]expr{x.args[0]}, list(x.args[1:])...)
		} else {
			y.args = list(x.args)
		}
		if impliesRecord(x) { // of the step, once there is one
			y.args = append(y.args, sub(&columnRef{Pos: x.Pos, own: true}))
		}
		if o := x.over; o != nil {
			over := &overClause{pos: o.pos, partition: list(o.partition), limit: o.limit, when: sub(o.when), within: o.within, window: o.window}
			for _, by := range o.order {
				over.order = append(over.order, order{sub(by.x), by.desc})
			}
			y.over = over
		}
		return &y, err
	}
	return x, nil // a literal
}

// takesName reports whether the first argument of a function is a name: a date part, or a
// source.
func takesName(function string) bool {
	for _, f := range [...]string{"DATEADD", "DATEDIFF", "DATEPART", "DATENAME", "ISFIRST", "GetMetadataPropertyValue"} {
		if strings.EqualFold(function, f) {
			return true
		}
	}
	return false
}

// rewriteQuery copies a query with the columns of all its expressions replaced. Names of
// select items that HAVING may use are left to having.
func rewriteQuery(s *selectStmt, column, having func(*columnRef) (expr, error)) (*selectStmt, error) {
	return rewriteClauses(s, func(expr) (expr, bool) { return nil, false }, column, having)
}

// visitQuery calls visit for each expression node of a query. It leaves out the operands of a node
// for which visit returns false.
func visitQuery(s *selectStmt, visit func(expr) bool) {
	_, _ = rewriteClauses(s, func(x expr) (expr, bool) { return x, !visit(x) }, keepColumn, keepColumn)
}

func rewriteClauses(s *selectStmt, whole func(expr) (expr, bool), column, having func(*columnRef) (expr, error)) (*selectStmt, error) {
	c := *s
	var err error
	sub := func(x expr, column func(*columnRef) (expr, error)) expr {
		if x == nil || err != nil {
			return x
		}
		var y expr
		if y, err = rewriteWhole(x, whole, column); err != nil {
			return x
		}
		return y
	}
	list := func(xs []expr) []expr {
		var ys []expr
		for _, x := range xs {
			ys = append(ys, sub(x, column))
		}
		return ys
	}
	from := *s.from
	from.timestamp, from.over, from.partition = sub(s.from.timestamp, column), list(s.from.over), list(s.from.partition)
	from.dedup.keys = list(s.from.dedup.keys)
	c.from = &from
	c.applies = nil
	for _, a := range s.applies {
		b := *a
		b.arg = sub(a.arg, column)
		c.applies = append(c.applies, &b)
	}
	c.items = nil
	for _, item := range s.items {
		item.expr, item.twin = sub(item.expr, column), list(item.twin)
		c.items = append(c.items, item)
	}
	c.where = sub(s.where, column)
	c.group = nil
	for _, g := range s.group {
		g.expr = sub(g.expr, column)
		if g.windows != nil {
			ws := make([]*windowDef, len(g.windows))
			for i, w := range g.windows {
				d := *w
				d.by = list(w.by)
				ws[i] = &d
			}
			g.windows = ws
		}
		c.group = append(c.group, g)
	}
	c.having = sub(s.having, having)
	return &c, err
}
