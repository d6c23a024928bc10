package syntax

// The text of a plan is a stored format: a pipeline's ID is its hash, and it fixes the keys, aggregates and
// stages that the stored state belongs to. In two places, that text does not say what is computed:
//
//   - true and false are spelled like columns of those names: see [Literal.InPlan].
//   - A column of a step is spelled by only one of the items that can provide it: see [Spelled].
//
// Such a spelling is an expression and not a text, because it goes through steps, joins and the rows of
// operators like any column.

// Spelled is an expression X that plans spell as InPlan. After the step SELECT a.*, b.*, for example, the
// column v is COALESCE(a.v, b.v), and plans have a.v. The parser never makes such a node.
type Spelled struct {
	Pos
	X, InPlan Expr
}

// Spell returns x with a spelling for plans. If one of the two is nil, it returns the other.
func Spell(x, inPlan Expr) Expr {
	switch {
	case inPlan == nil:
		return x
	case x == nil || x == inPlan:
		return inPlan
	}
	return &Spelled{inPlan.Position(), x, inPlan}
}

// InPlan returns the spelling of x in plans. Whatever decides the shape of stored state must look at that.
func InPlan(x Expr) Expr {
	for {
		s, ok := AsSpelled(x)
		if !ok {
			return x
		}
		x = s.InPlan
	}
}

// AsSpelled takes apart an expression that has a spelling for plans, and returns false for any other.
func AsSpelled(x Expr) (Spelled, bool) {
	switch x := x.(type) {
	case *Spelled:
		return *x, true
	case *Literal:
		if x.InPlan != nil {
			return Spelled{x.Pos, x.Plain(), x.InPlan}, true
		}
	}
	return Spelled{}, false
}

// Plain returns the literal without a spelling for plans.
func (x *Literal) Plain() *Literal {
	if x.InPlan == nil {
		return x
	}
	return &Literal{Pos: x.Pos, Value: x.Value}
}
