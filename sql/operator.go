package sql

import "github.com/gemello/gemello/windows"

// An Operator is the plan of a node that keeps rows: a join, analytic functions, or a window that
// cannot be computed from slices. The node runs as a stage.Stage.
//
// A node with an Operator and without a Window reads [Query.Inputs] and has no expressions. Its
// rows begin with the columns of its first side. A node with both has GROUP BY and reads
// [Query.Input]; its Window only approximates when rows come out.
type Operator interface {
	// Name says what the operator is, such as "left join" or "session window".
	Name() string
	// Reach is how far back the operator looks. Once the watermark is w, its later output depends
	// only on rows whose time is w - Reach or later.
	Reach() windows.Tick
	// Delay is the longest time from a row until the last output row that it can cause.
	Delay() windows.Tick
	// waiting describes how the operator's rows wait for the watermark.
	waiting() Waiting
	// describe writes everything that the operator's rows and state depend on. These lines are
	// part of the stored identity of a pipeline, so they must never change.
	describe(line planLines)
}

// Input is one input of an operator. A side has several inputs if it is a UNION.
type Input struct {
	Query *Query
	Side  int
}

// Gather is the operator that only brings rows together: those of all parts of a UNION, or those
// with equal keys. It has no state.
type Gather struct{}

// Name implements Operator.
func (Gather) Name() string { return "gather" }

// Reach implements Operator.
func (Gather) Reach() windows.Tick { return 0 }

// Delay implements Operator.
func (Gather) Delay() windows.Tick { return 0 }

func (Gather) waiting() Waiting { return Waiting{} }

func (Gather) describe(line planLines) { line("gather") }
