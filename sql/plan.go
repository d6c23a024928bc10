package sql

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// The text of a plan identifies a query: pipeline ids and the keys of stored state are made of
// its hash, so it must never change for a query that an earlier build could run.
//
// It has all steps written out, which can make it grow exponentially. A script has maxPlanText
// for plans longer than shortPlan. Beyond that, long expressions stand as their hashes. No stored
// pipeline is affected, because the builds that wrote plans out in memory took gigabytes there.
const (
	maxPlanText = 32 << 20
	shortPlan   = 64 << 10
)

// planLines receives the lines of a plan. The parts of a line are strings and expressions.
type planLines func(parts ...any)

// describeState describes what the state of a query depends on: input, time, condition, keys,
// aggregates, window. Its first line is its version.
func (q *Query) describeState(line planLines) {
	if q.Inputs != nil {
		q.describeOperation(line)
		return
	}
	if q.Input != nil {
		q.Input.describe(line)
	}
	line("plan 1")
	if q.FromDevices {
		line("devices")
	} else {
		line("topic ", syntax.QuoteName(q.Source))
	}
	line("partition by ", syntax.QuoteName(q.partitionKey))
	for _, f := range q.functions {
		line(f.planLine())
	}
	if q.Timestamp != nil {
		line("timestamp ", q.Timestamp)
	}
	for _, x := range q.Over {
		line("over ", x)
	}
	if d := q.Dedup; d != nil {
		for _, x := range d.Keys {
			line("deduplicate by ", x, " within ", int64(d.Within))
		}
	}
	for i, a := range q.applies {
		a.describe(i, line)
	}
	for _, x := range q.fits {
		line("fits ", x)
	}
	if q.Where != nil {
		line("where ", q.Where)
	}
	w := q.Window
	if w == nil {
		return
	}
	line(fmt.Sprintf("window size %d hop %d offset %d origin %d start-inclusive %t", w.Size, w.Hop, w.Offset, w.Origin, w.StartInclusive))
	if w.Months > 0 {
		line(fmt.Sprintf("months %d offset %d", w.Months, w.MonthOffset))
	}
	q.windowNames.describe(line)
	if q.Operator != nil {
		q.Operator.describe(line)
	}
	for _, x := range q.Keys {
		line("key ", x)
	}
	for _, x := range q.Args {
		line("argument ", x)
	}
	for _, a := range q.Aggregates {
		aggregate := fmt.Sprintf("aggregate %v argument %d overflow %d", a.Kind, a.Arg, a.Overflow)
		if a.Kind > windows.CountDistinct {
			aggregate += fmt.Sprintf(" share %g desc %t limit %d", a.Share, a.Desc, a.Limit)
		}
		if a.LargestStep > 0 {
			aggregate += fmt.Sprintf(" largest step %g", a.LargestStep)
		}
		if a.Kind == windows.Increase {
			aggregate += fmt.Sprintf(" skips glitches modulus %g backwards %t", a.Modulus, a.Backwards)
		}
		if a.Unit > 0 {
			aggregate += fmt.Sprintf(" per %d", a.Unit)
		}
		line(aggregate)
	}
	line(fmt.Sprintf("grace %d", q.Grace))
}

// describeOperation describes an operator with its inputs.
func (q *Query) describeOperation(line planLines) {
	for _, in := range q.Inputs {
		for _, part := range in.Query.Parts() {
			part.describe(line)
		}
		line("input of side ", in.Side)
	}
	line("operator 1 with ", q.KeyColumns, " keys")
	for _, f := range q.functions {
		if !f.Actor {
			line(f.planLine())
		}
	}
	q.Operator.describe(line)
}

// describe describes the whole query.
func (q *Query) describe(line planLines) {
	if q.describeState(line); q.Inputs != nil {
		return
	}
	line("into ", syntax.QuoteName(q.Into))
	for _, x := range q.rowKeys {
		line("row key ", x)
	}
	for _, out := range q.outputs {
		switch {
		case out.added:
		case !out.star:
			line("select ", syntax.QuoteName(out.name), " = ", out.expr)
		case out.expr != nil:
			line("select ", out.expr, ".*")
		case q.bound && q.FromDevices:
			line("select payload.*")
		default:
			line("select *")
		}
	}
	if q.Having != nil {
		line("having ", q.Having)
	}
}

// planSize returns the length of the plan's expressions when they are written out.
func (q *Query) planSize() (size int) {
	q.describe(func(parts ...any) {
		for _, part := range parts {
			if x, ok := part.(*Expr); ok {
				size = min(size+x.long.size, maxPlanText+1)
			}
		}
	})
	return size
}

// writePlan writes the lines that describe gives.
func (q *Query) writePlan(to io.Writer, describe func(planLines)) {
	w := bufio.NewWriter(to)
	describe(func(parts ...any) {
		for _, part := range parts {
			switch x, isExpr := part.(*Expr); {
			case !isExpr:
				fmt.Fprint(w, part)
			case q.shortened:
				fmt.Fprint(w, x.plan)
			default:
				x.long.writeTo(w)
			}
		}
		fmt.Fprintln(w)
	})
	w.Flush()
}

func hashOfPlans(queries ...*Query) string {
	h := sha256.New()
	for _, q := range queries {
		q.writePlan(h, q.describe)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// Hash identifies the plan: texts that mean the same, whatever their spacing,
// comments, keywords' case and source alias, have the same hash in every
// release.
func (q *Query) Hash() string { return q.hash() }

// StateHash identifies what state the query keeps: plans of one StateHash can
// go on from each other's windows (semantics 10.8).
func (q *Query) StateHash() string {
	h := sha256.New()
	q.writePlan(h, q.describeState)
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// Meaning tells apart the few queries that have the same Hash and give different rows, such as
// one with true and one with [true]. See [syntax.Spelled] for why their plans are equal.
func (q *Query) Meaning() string { return q.meaning }

func meaningOf(parts map[string]bool) string {
	return hashOf(strings.Join(slices.Sorted(maps.Keys(parts)), "\n"))
}
