package windows

// AggregateKind names an aggregate function (semantics 7).
type AggregateKind uint8

// The aggregates. CountAll is COUNT(*).
const (
	CountAll AggregateKind = iota
	Count
	Sum
	Avg
	Min
	Max
	Stdev
	Stdevp
	Var
	Varp
	CountDistinct    // COUNT(DISTINCT x)
	PercentileCont   // of the numbers, interpolated
	PercentileDisc   // of the numbers, one of them
	Lowest           // array of the lowest values
	ApproxDistinct   // the number of different values, within a few percent
	ApproxPercentile // of the numbers, within 1 % of its value
	MostFrequent     // the value that came most often; Desc breaks ties
	Collect          // array of all values in order, MaxListed at most

	// These need rows in the order of time, so only keyed.Held computes them.
	TimeAvg
	TimeWhen
	Increase
	LastValue
	Integral
)

var aggregateNames = [...]string{"COUNT(*)", "COUNT", "SUM", "AVG", "MIN", "MAX", "STDEV", "STDEVP", "VAR", "VARP",
	"COUNT(DISTINCT)", "PERCENTILE_CONT", "PERCENTILE_DISC", "LOWEST", "APPROX_COUNT_DISTINCT", "APPROX_PERCENTILE", "MODE", "COLLECT",
	"TIME_AVG", "TIME_WHEN", "INCREASE", "LASTVALUE", "INTEGRAL"}

func (k AggregateKind) String() string { return aggregateNames[k] }

// Held reports whether the aggregate keeps its last argument valid for the duration of HOLD.
func (k AggregateKind) Held() bool { return k >= TimeAvg }

// Numeric reports whether the aggregate takes numbers only, also in quotes; another value is
// a row error for it while the aggregates beside it go on (semantics 15-K,
// row h).
func (k AggregateKind) Numeric() bool {
	switch k {
	case Sum, Avg, Stdev, Stdevp, Var, Varp, PercentileCont, PercentileDisc, ApproxPercentile:
		return true
	}
	return false
}

// Overflow says what SUM over bigints gives when the exact sum does not fit
// into a bigint.
type Overflow uint8

// The policies. OverflowNull gives NULL and an error beside the row.
const (
	OverflowNull Overflow = iota
	OverflowFloat
	OverflowSaturate
)

// Aggregate is one aggregate of an operator.
type Aggregate struct {
	Kind AggregateKind
	// Arg is the index of the argument among those given to Operator.Add;
	// CountAll has none.
	Arg int
	// Overflow concerns Sum.
	Overflow Overflow
	// Text has Min and Max order all text by its bytes; without it, text that is
	// a number or a time is ordered as that value.
	Text bool
	// Share is which part of the numbers a percentile has at or below it, from 0 to 1; Desc
	// counts from the greatest.
	Share float64
	Desc  bool
	// Limit is how many values Lowest gives, from 1 to MaxListed. For Collect it is 0, or
	// MaxWholeList for a longer list that is NULL rather than incomplete.
	Limit int
	// LargestStep is the most that the counter of Increase can rise between two readings, or 0 for no limit.
	LargestStep float64
	// Modulus is the value at which the counter of Increase wraps, or 0. Backwards says that a drop is a negative step.
	Modulus   float64
	Backwards bool
	// Unit is the time in which Integral counts a value once.
	Unit Tick
}

// CounterLookback returns how long before a reading the readings can be on which its step of Increase depends, given
// the duration of HOLD.
func CounterLookback(hold Tick) Tick { return 3 * hold }
