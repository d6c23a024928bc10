package syntax

// Corrected is an expression that the builds up to f558cfa9 misread, such as true, which they
// took for a column. It has both readings.
//
// A pipeline's id is a hash of its plan, and its stored windows belong to that id. So the plan
// always shows the old reading, and everything that decides the shape of the state or the number
// of stages looks at the old reading, too (see released). Evaluation follows Env.Legacy. Where
// only one of the readings is valid, that one counts under both rules.
//
// Why not compile the script twice, once for each set of rules: the two plans could differ in
// their keys and aggregates, and open windows could not continue from one to the other.
type Corrected struct {
	Pos
	Old, Now Expr
}

// Released returns the reading of x that plans show.
func Released(x Expr) Expr {
	for {
		c, ok := x.(*Corrected)
		if !ok {
			return x
		}
		x = c.Old
	}
}

// Correct joins two readings, of which one may be missing.
func Correct(old, now Expr) Expr {
	switch {
	case old == nil:
		return now
	case now == nil || now == old:
		return old
	}
	return &Corrected{old.Position(), old, now}
}
