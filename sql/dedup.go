package sql

import (
	"crypto/sha256"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Dedup is the DEDUPLICATE BY of a leaf.
type Dedup struct {
	Keys []*Expr
	// Within is measured in arrival time.
	Within windows.Tick
	// PartitionKey is the key by which the source is partitioned, or nil if Keys lack that key.
	PartitionKey *Expr
	// Deferred says that the leaf feeds a [Deduplicate] operator, which sees all partitions.
	Deferred bool
}

// dedupInto returns the clause for the source of a step, given the clause of the query that reads the step.
func dedupInto(d syntax.DedupClause, inner *syntax.Select, st *step) (syntax.DedupClause, error) {
	switch {
	case d.Keys == nil:
		return inner.From.Dedup, nil
	case inner.From.Dedup.Keys != nil:
		return d, syntax.ErrorAt(d.Pos, "", "the step %s already has DEDUPLICATE BY; remove one of the two clauses", syntax.Clip(st.name))
	case len(st.queries) > 1 || inner.Input != nil || len(inner.Applies)+len(inner.Group) > 0:
		return d, syntax.ErrorOf(errkind.WrongOperand, d.Pos, "",
			"DEDUPLICATE BY cannot be applied to the step %s, which does more than select and filter records; move DEDUPLICATE BY into the step, after its source", syntax.Clip(st.name))
	case inner.Where != nil: // the NULL keeps a record that the step filters out from counting as a first copy
		passes := &syntax.CaseExpr{Pos: d.Pos, Whens: []syntax.When{{Cond: inner.Where, Then: &syntax.Literal{Pos: d.Pos, Value: windows.BigintOf(1)}}}}
		d.Keys = append([]syntax.Expr{passes}, d.Keys...)
	}
	return d, nil
}

func dedupOnReference(d syntax.DedupClause, name string) error {
	return syntax.ErrorAt(d.Pos, "", "the reference data %s has no arrival time; remove its DEDUPLICATE BY", syntax.Clip(name))
}

// dedup compiles DEDUPLICATE BY.
func (c *compiler) dedup(d syntax.DedupClause) {
	within, err := spanTicks(d.Within, 1)
	c.faults.add(err)
	plan := &Dedup{Within: within, Deferred: d.Deferred}
	ofStep := func(x syntax.Expr) (syntax.Expr, bool) { return x, c.stepColumns[x] != "" }
	for _, x := range d.Keys {
		_, err := syntax.RewriteWhole(x, ofStep, func(r *syntax.ColumnRef) (syntax.Expr, error) {
			if r.Apply > 0 {
				return nil, syntax.ErrorAt(r.Pos, "", "DEDUPLICATE BY comes before APPLY and JOIN, and cannot use their columns; use columns of the source")
			}
			return r, nil
		})
		c.faults.add(err)
		if c.q.Timestamp != nil && callsTimestamp(x) {
			c.faults.add(syntax.ErrorAt(d.Pos, "", "DEDUPLICATE BY comes before the time policies, and cannot depend on System.Timestamp(); use %s instead", syntax.Clip(c.q.Timestamp.text)))
		}
		key := c.compileExpr(x)
		if plan.Keys = append(plan.Keys, key); c.isPartitionKey(x) {
			plan.PartitionKey = key
		}
	}
	c.q.Dedup = plan
}

// callsTimestamp reports whether an expression contains System.Timestamp().
func callsTimestamp(x syntax.Expr) (found bool) {
	seen := map[syntax.Expr]bool{} // steps share expressions
	_, _ = syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		if f, ok := x.(*syntax.Call); ok && f.Name == "System.Timestamp" {
			found = true
		}
		skip := seen[x]
		seen[x] = true
		return x, skip
	}, func(r *syntax.ColumnRef) (syntax.Expr, error) { return r, nil })
	return found
}

// maxDedupKey is the size beyond which a key is replaced by its hash.
const maxDedupKey = 128

// Key returns the key of the record in env, and reuses buf. The key is empty if one of the values is
// NULL.
func (d *Dedup) Key(buf []byte, env *Env) []byte {
	env.forget()
	buf = buf[:0]
	for _, x := range d.Keys {
		v := x.eval(env)
		if v.IsNull() {
			return buf[:0]
		}
		buf = ExtendDedupKey(buf, v)
	}
	return buf
}

// ExtendDedupKey adds a value to the key in a buffer.
func ExtendDedupKey(key []byte, v windows.Value) []byte {
	key = windows.AppendTuple(key, v)
	if len(key) <= maxDedupKey {
		return key
	}

	sum := sha256.Sum256(key)
	return append(append(key[:0], 0xff), sum[:]...) // no tuple starts with this byte
}

// AppendValues appends the values of the keys for the record in env. It stops after the first NULL.
func (d *Dedup) AppendValues(dst []windows.Value, env *Env) []windows.Value {
	env.forget()
	for _, x := range d.Keys {
		dst = append(dst, x.eval(env))
		if dst[len(dst)-1].IsNull() {
			break
		}
	}
	return dst
}

// DedupTimeKey returns the index of the $time of a device's message among the keys of DEDUPLICATE BY, or -1.
func (q *Query) DedupTimeKey() int {
	return slices.IndexFunc(q.Dedup.Keys, func(x *Expr) bool { return q.clockOf(&x.code) == measuredClock })
}

// DedupsByEventTime reports whether the expression of TIMESTAMP BY is among the keys of DEDUPLICATE BY.
func (q *Query) DedupsByEventTime() bool {
	return q.Timestamp != nil && slices.ContainsFunc(q.Dedup.Keys, func(x *Expr) bool { return x.plan == q.Timestamp.plan })
}

// String describes the clause for users. It returns "" for a nil Dedup.
func (d *Dedup) String() string {
	if d == nil {
		return ""
	}
	return "by " + joinExprs(d.Keys) + " within " + spanText(d.Within) + " of arrival time"
}

// equal reports whether two leaves of one source drop the same records. Both clauses may be nil.
func (d *Dedup) equal(o *Dedup) bool {
	return d == o || d != nil && o != nil && d.Within == o.Within && slices.EqualFunc(d.Keys, o.Keys, func(a, b *Expr) bool { return a.plan == b.plan })
}

// Within returns the longest WITHIN of the query's tree, or 0 if the tree has no DEDUPLICATE BY. The
// rows depend on that much arrival time before [Query.Lookback].
func (q *Query) Within() (longest windows.Tick) {
	for _, leaf := range q.Leaves() {
		if leaf.Dedup != nil {
			longest = max(longest, leaf.Dedup.Within)
		}
	}
	return longest
}
