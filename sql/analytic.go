package sql

import (
	"fmt"

	"github.com/gemello/gemello/windows"
)

// Analytic is the operator that computes the analytic functions of a SELECT that have the same
// PARTITION BY (semantics 7). It appends one column for each call to each row.
type Analytic struct{ Calls []AnalyticCall }

// AnalyticKind says what an analytic function computes.
type AnalyticKind uint8

// The kinds of analytic functions.
const (
	AnalyticLag         AnalyticKind = iota // the value of the Count-th earlier row
	AnalyticLast                            // the value of the newest row, which may be the current row
	AnalyticFirst                           // the value of the oldest row
	AnalyticIsFirst                         // whether the row is the first in its interval
	AnalyticTotal                           // COUNT, SUM, AVG, or a variance or standard deviation
	AnalyticExtreme                         // MIN or MAX
	AnalyticTopOne                          // the value of the first row by Order
	AnalyticCollectTop                      // the ranks and values of the first Count rows by Order
	AnalyticCollect                         // the values of all rows
	AnalyticSpikeAndDip                     // whether the value is an outlier among the Count values before it
	AnalyticChangePoint                     // whether the level of the last Count values has changed
)

var analyticKindNames = [...]string{"lag", "last", "first", "isfirst", "total", "extreme", "topone", "collecttop", "collect", "spikeanddip", "changepoint"}

func (k AnalyticKind) String() string { return analyticKindNames[k] }

// NoColumn stands for an argument that a call does not have.
const NoColumn = -1

// AnalyticCall is one call of an analytic function.
type AnalyticCall struct {
	Kind AnalyticKind
	// Text is the call as error messages show it.
	Text string
	// Duration makes a row at the time t see the rows in (t - Duration, t]. For ISFIRST, it is the
	// length of the intervals, and Edge is the last instant of any one of them.
	Duration, Edge windows.Tick

	// Value, When and Default are places in the operator's rows, or NoColumn. The call ignores the
	// rows whose When column is NULL.
	Value, When, Default int
	// Order is the ORDER BY of TopOne and CollectTop.
	Order []AnalyticOrder
	// SkipNulls makes the call ignore the rows whose value is NULL.
	SkipNulls bool

	// Count is the offset of LAG, the length of CollectTop's list, or the history size.
	Count int64
	// Aggregate is the function of AnalyticTotal and AnalyticExtreme. Its Arg is not used.
	Aggregate windows.Aggregate
	// Confidence is a percentage. Spikes and Dips are the mode of SpikeAndDip.
	Confidence   float64
	Spikes, Dips bool
}

// AnalyticOrder is one expression of ORDER BY.
type AnalyticOrder struct {
	Column int
	Desc   bool
	// Text orders all text by its bytes. Without it, text that is a number or a time is ordered as
	// that value.
	Text bool
}

// Reach returns how far back the rows lie on which a result can depend.
func (c *AnalyticCall) Reach() windows.Tick {
	if c.Kind == AnalyticChangePoint {
		// A martingale lives for two durations, and each of its factors looks back one duration.
		return 3 * c.Duration
	}
	return c.Duration
}

// Name implements Operator.
func (*Analytic) Name() string { return "analytic functions" }

// Reach implements Operator.
func (a *Analytic) Reach() (reach windows.Tick) {
	for i := range a.Calls {
		reach = max(reach, a.Calls[i].Reach())
	}
	return reach
}

// Delay implements Operator.
func (*Analytic) Delay() windows.Tick { return 0 }

func (*Analytic) waiting() Waiting {
	return Waiting{Kind: WaitsForOrder, NothingPending: "No row is being held back"}
}

func (a *Analytic) describe(line planLines) {
	for _, c := range a.Calls {
		text := fmt.Sprintf("analytic %v duration %d value %d when %d default %d count %d skip-nulls %t",
			c.Kind, c.Duration, c.Value, c.When, c.Default, c.Count, c.SkipNulls)
		switch c.Kind {
		case AnalyticIsFirst:
			text += fmt.Sprintf(" edge %d", c.Edge)
		case AnalyticTotal, AnalyticExtreme:
			text += fmt.Sprintf(" aggregate %v overflow %d text %t", c.Aggregate.Kind, c.Aggregate.Overflow, c.Aggregate.Text)
		case AnalyticSpikeAndDip, AnalyticChangePoint:
			text += fmt.Sprintf(" confidence %g spikes %t dips %t", c.Confidence, c.Spikes, c.Dips)
		}
		if c.Kind == AnalyticSpikeAndDip {
			text += " robust"
		}
		for _, o := range c.Order {
			text += fmt.Sprintf(" order %d desc %t text %t", o.Column, o.Desc, o.Text)
		}
		line(text)
	}
}
