package windows

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// ErrOptions is wrapped by the errors of New.
var ErrOptions = errors.New("invalid operator options")

const (
	// MaxAggregates bounds the aggregates of an operator: sets of them are kept
	// in one word.
	MaxAggregates = 64

	never Tick = math.MaxInt64
)

// Options define an Operator.
type Options struct {
	Window     Window
	Aggregates []Aggregate

	// PerKey gives every timeline key its own watermark (TIMESTAMP BY … OVER):
	// records come by AddFor, windows close by FireKey and, for the timelines
	// that trail, by Fire with the floor.
	PerKey bool

	// AcceptLate admits records below the watermark (action accept). Windows
	// are then kept until the watermark passes their end by more than Grace,
	// and rows that were emitted are revised by FireDirty (semantics 5.3).
	AcceptLate bool
	Grace      Tick

	// Partials has rows carry what Merge takes instead of values. The windows
	// must not overlap: Window.Slices makes such ones.
	//
	// With AcceptLate, what comes late to a slice is a partial of its own, which the
	// next Fire that moves the watermark gives; FireDirty has nothing to do. Grace is
	// then the query's and what its windows are longer than a slice.
	Partials bool
	// Finite says that the operator belongs to a query that has an end. Its percentiles and distinct counts are then
	// faster and smaller, but only another such operator can read its partials and its state.
	Finite bool

	// Reorder has, by argument, the function that converts a stored entry of an ordered list to the present
	// encoding, or nil.
	Reorder []func(entry []Value) (changed bool)

	// Prefix starts every key in the store and in scratch space.
	Prefix []byte
	// Scratch takes what the budget leaves no memory for; nil keeps everything
	// in memory that is not in the store.
	Scratch Scratch
	// Budget is shared by operators; nil is unlimited.
	Budget *Budget
}

// New makes an operator without state.
func New(o Options) (*Operator, error) {
	if err := o.Window.Validate(); err != nil {
		return nil, err
	}
	if len(o.Aggregates) > MaxAggregates {
		return nil, fmt.Errorf("the query has %d aggregates, and the limit is %d; split the query%.0w", len(o.Aggregates), MaxAggregates, ErrOptions)
	}
	for _, a := range o.Aggregates {
		if a.Kind > Collect || a.Overflow > OverflowSaturate || a.Kind != CountAll && a.Arg < 0 ||
			!(a.Share >= 0 && a.Share <= 1) || a.Limit < 0 || a.Limit > MaxListed && (a.Kind != Collect || a.Limit != MaxWholeList) || a.Kind == Lowest && a.Limit == 0 {
			return nil, fmt.Errorf("the aggregate function %+v is unknown%.0w", a, ErrOptions)
		}
	}
	if o.Grace < 0 || o.Grace > MaxSpan || o.Grace > 0 && !o.AcceptLate {
		return nil, fmt.Errorf("invalid grace period %v; a grace period can be at most %d days long, and works only if on_late or on_out_of_order has the value 'accept'%.0w", o.Grace.Duration(), MaxSpan/Day, ErrOptions)
	}
	if o.Partials && o.Window.overlaps() {
		return nil, fmt.Errorf("internal error: partial results were requested for overlapping windows, which would count events twice%.0w", ErrOptions)
	}
	if o.Partials && o.AcceptLate && o.PerKey {
		return nil, fmt.Errorf("setting on_late or on_out_of_order to accept cannot be combined with TIMESTAMP BY … OVER when a group spans several partitions; use adjust or drop%.0w", ErrOptions)
	}
	o.Aggregates, o.Prefix = slices.Clone(o.Aggregates), slices.Clone(o.Prefix)
	op := &Operator{
		opt:       o,
		edges:     o.Window.edges(),
		sh:        newShape(o.Aggregates),
		single:    !o.Window.overlaps(),
		lookup:    o.PerKey || o.AcceptLate && !o.Partials,
		revises:   o.AcceptLate && !o.Partials,
		keys:      newKeyTable(),
		watermark: Unset,
		next:      never,
		lines:     map[string]*line{},
		sweepAt:   leastKeySweep,
		stacks:    stacks{denied: Unset},
		result:    Result{Last: Unset},
	}
	op.maxFree = int(min(128, 8+2*(o.Window.Size/o.Window.Hop)))
	for i := range op.sh.cols {
		c := &op.sh.cols[i]
		c.bags = o.Finite && c.sets && c.form == nil
	}
	op.sh.setReorder(o.Reorder)
	op.fin = finishersOf(o.Aggregates, op.sh.cols)
	if !o.Partials {
		op.result.Values = make([]Value, len(o.Aggregates))
	}
	return op, nil
}
