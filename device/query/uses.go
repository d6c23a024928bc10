package query

// A Use is a path that a condition reads.
type Use struct {
	*Path
	// AsNumber says that the path and a number are the operands of one operator.
	AsNumber bool
}

// Uses returns the paths that the query's condition reads, in the order of the text.
func (q *Query) Uses() []Use { return appendUses(nil, q.Where, false) }

// Uses returns the paths that the route's condition reads, in the order of the text.
func (r *Route) Uses() []Use { return appendUses(nil, r.where, false) }

// appendUses leaves out a path such as $body.line-1, which can stand for either of two members.
func appendUses(uses []Use, x Expr, asNumber bool) []Use {
	switch x := x.(type) {
	case *Path:
		return append(uses, Use{x, asNumber})
	case *Unary:
		return appendUses(uses, x.X, false)
	case *Binary:
		return appendUses(appendUses(uses, x.X, isNumberConstant(x.Y)), x.Y, isNumberConstant(x.X))
	case *In:
		return appendUses(uses, x.X, false)
	case *Call:
		for _, arg := range x.Args {
			uses = appendUses(uses, arg, false)
		}
	}
	return uses
}

func isNumberConstant(x Expr) bool {
	c, ok := x.(*Const)
	return ok && c.Value.kind == Number
}

// String returns the path as a condition spells it.
func (u Use) String() string { return string(u.print(nil, 0)) }

// Has reports whether the document has a value at steps. Like a route, it ignores the case of names.
func (j JSON) Has(steps []Step) bool { return walk(string(j), steps, true).kind != Undefined }
