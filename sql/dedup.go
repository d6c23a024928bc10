package sql

import (
	"crypto/sha256"
	"slices"

	"github.com/gemello/gemello/windows"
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

// dedupClause is DEDUPLICATE BY before it is compiled. A source without the clause has no keys.
type dedupClause struct {
	pos      Pos
	keys     []expr
	within   span
	deferred bool
}

// dedup reads what follows the words DEDUPLICATE BY.
func (p *parser) dedup(at Pos) (d dedupClause, err error) {
	d.pos = at
	if d.keys, err = p.exprs(); err != nil {
		return d, err
	}
	if !p.word("WITHIN") {
		return d, p.unexpected("WITHIN and a duration, as in WITHIN Duration(minute, 10)")
	}
	d.within, err = p.duration()
	return d, err
}

// into returns the clause for the source of a step, given the clause of the query that reads the step.
func (d dedupClause) into(inner *selectStmt, st *step) (dedupClause, error) {
	switch {
	case d.keys == nil:
		return inner.from.dedup, nil
	case inner.from.dedup.keys != nil:
		return d, errorAt(d.pos, "", "the step %s already has DEDUPLICATE BY; remove one of the two clauses", clip(st.name))
	case len(st.queries) > 1 || inner.input != nil || len(inner.applies)+len(inner.group) > 0:
		return d, errorAt(d.pos, "", "DEDUPLICATE BY cannot be applied to the step %s, which does more than select and filter records; move DEDUPLICATE BY into the step, after its source", clip(st.name))
	case inner.where != nil: // the NULL keeps a record that the step filters out from counting as a first copy
		passes := &caseExpr{Pos: d.pos, whens: []when{{inner.where, &literal{d.pos, windows.BigintOf(1)}}}}
		d.keys = append([]expr{passes}, d.keys...)
	}
	return d, nil
}

func (d dedupClause) onReference(name string) error {
	return errorAt(d.pos, "", "the reference data %s has no arrival time; remove its DEDUPLICATE BY", clip(name))
}

// dedup compiles DEDUPLICATE BY.
func (c *compiler) dedup(d dedupClause) {
	within, err := spanTicks(d.within, 1)
	c.faults.add(err)
	c.faults.add(c.requires(windows.Rules5, d.pos, "DEDUPLICATE BY"))
	plan := &Dedup{Within: within, Deferred: d.deferred}
	ofStep := func(x expr) (expr, bool) { return x, c.stepColumns[x] != "" }
	for _, x := range d.keys {
		_, err := rewriteWhole(x, ofStep, func(r *columnRef) (expr, error) {
			if r.apply > 0 {
				return nil, errorAt(r.Pos, "", "DEDUPLICATE BY comes before APPLY and JOIN, and cannot use their columns; use columns of the source")
			}
			return r, nil
		})
		c.faults.add(err)
		if c.q.Timestamp != nil && callsTimestamp(x) {
			c.faults.add(errorAt(d.pos, "", "DEDUPLICATE BY comes before the time policies, and cannot depend on System.Timestamp(); use %s instead", clip(c.q.Timestamp.text)))
		}
		key := c.compileExpr(x)
		if plan.Keys = append(plan.Keys, key); c.isPartitionKey(x) {
			plan.PartitionKey = key
		}
	}
	c.q.Dedup = plan
}

// callsTimestamp reports whether an expression contains System.Timestamp().
func callsTimestamp(x expr) (found bool) {
	seen := map[expr]bool{} // steps share expressions
	_, _ = rewriteWhole(x, func(x expr) (expr, bool) {
		if f, ok := x.(*call); ok && f.name == "System.Timestamp" {
			found = true
		}
		skip := seen[x]
		seen[x] = true
		return x, skip
	}, func(r *columnRef) (expr, error) { return r, nil })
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
		if buf = windows.AppendTuple(buf, v); len(buf) > maxDedupKey {
			sum := sha256.Sum256(buf)
			buf = append(append(buf[:0], 0xff), sum[:]...) // no tuple starts with this byte
		}
	}
	return buf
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
