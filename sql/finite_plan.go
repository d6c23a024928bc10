package sql

import (
	"math"
	"slices"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Plan is a compiled finite script: a tree of stages, each of which passes typed rows to the next. Most
// scripts have only one stage. A Plan is immutable.
type Plan struct {
	// Result gives the rows of the script, and always has Queries.
	Result *Stage
	// Subqueries are the subqueries in expressions. The stage of each may use those before it. An element
	// without a stage stands for the held rows of a join.
	Subqueries []*Subquery
	// Columns are the columns of the result in PostgreSQL's dialect, where several can have the same name.
	Columns    []Column
	Parameters []ParameterType
	// ReadsClock says that the script depends on [Options.Now].
	ReadsClock bool
	// FollowsRange says that the script depends on [Options.Measured].
	FollowsRange bool
	// RereadsRows says that two stages compute the same rows, and must agree: see [domain].
	RereadsRows bool

	// Lineages has the lineages of the result's columns by their places. It is nil if the result has a star.
	Lineages []Lineage
	// DailyGroups are the places where the script groups $time of a topic into days or longer.
	DailyGroups []DailyGroup
}

// Stage is one step of a [Plan]. At most one of the fields from Queries to Given is set. A stage without any of
// those gives its Rows, and then the rows of each input in turn.
type Stage struct {
	Inputs []*Stage
	// Queries are the parts of an ordinary finite query. Without an input, they read sources. Otherwise, the
	// rows of the input go to the node for which [Query.IsFeed] is true.
	Queries []*Query
	Join    *TableJoin
	Over    *Over
	Series  *Series
	Fill    *Fill
	Unnest  *Unnest
	Given   *Given
	Rows    [][]windows.Value
	// Shortcut is nil unless the stage has Queries over a join. IsShortcut marks the stage of a Shortcut.
	Shortcut   *Shortcut
	IsShortcut bool

	columns  []Column // of the rows
	ordering *syntax.Ordering
}

// Stages returns all stages of the plan.
func (p *Plan) Stages() (stages []*Stage) {
	for _, l := range p.Subqueries {
		if l.Stage != nil {
			stages = append(stages, l.Stage)
		}
	}
	stages = append(stages, p.Result)
	for i := 0; i < len(stages); i++ {
		stages = append(stages, stages[i].Inputs...)
		if shortcut := stages[i].Shortcut; shortcut != nil {
			stages = append(stages, shortcut.Stage)
		}
	}
	return stages
}

// Width returns the number of values in a row of the stage.
func (s *Stage) Width() int { return len(s.columns) }

// place returns the index of the column that a reference to another stage names.
func (s *Stage) place(x syntax.Expr) int {
	return slices.IndexFunc(s.columns, func(c Column) bool { return c.Name == syntax.ColumnPath(x)[0] })
}

func (s *Stage) places(xs []syntax.Expr) (places []int) {
	for _, x := range xs {
		places = append(places, s.place(x))
	}
	return places
}

// TableJoin joins the rows of two inputs. Its rows have the columns of both.
type TableJoin struct {
	// Keys are the columns of each input that must be equal, if Condition is to hold.
	Keys [2][]int
	// Ascending and Descending each have a column of both inputs, or NoColumn. If Condition is to hold, the held
	// input's Ascending is at most the other input's, and its Descending is at least the other input's.
	Ascending, Descending [2]int
	// Condition accepts the pairs that match. Its row has the columns of both inputs.
	Condition *Query
	// Keeps says for each input that its rows without a match are kept, with NULL for the other input.
	Keeps [2]bool
	// Held is the input that is likely to be smaller, and should be kept in memory.
	Held int
	// BothLarge says that either input can have as many rows as a source.
	BothLarge bool
	// Lookup is the place of the held rows among [Plan.Subqueries].
	Lookup int
}

// Over appends the results of some window functions to each row. Its input is sorted by the columns in
// Partition, and then by those in Order.
type Over struct {
	Partition, Order []int
	// Descending is the direction of the first column in Order.
	Descending bool
	Calls      []OverCall
}

// OverFunction says what an [OverCall] computes.
type OverFunction uint8

// The window functions. LAG and LEAD are OverFirst with a frame of one row.
const (
	OverAggregate OverFunction = iota // the aggregate of the frame
	OverFirst                         // the value of the frame's first row, or the default if the frame is empty
	OverLast                          // the value of the frame's last row
	OverRowNumber
	OverRank
	OverDenseRank
	OverPercentRank
	OverNtile
)

// OverCall is one call of a window function.
type OverCall struct {
	Function  OverFunction
	Text      string // for remarks
	Aggregate windows.Aggregate
	// Value and Default are columns of the input, or NoColumn.
	Value, Default int
	Tiles          int64
	Frame          syntax.Frame
}

// The frames of a window without ROWS or RANGE, and of a whole partition.
var (
	defaultFrame = syntax.Frame{Range: true, Start: math.Inf(-1)}
	wholeFrame   = syntax.Frame{Start: math.Inf(-1), End: math.Inf(1)}
)

// Series repeats each row of its input for the numbers or times from one of its columns to another, and
// appends that number or time.
type Series struct {
	Start, Stop int
	// Step is the distance between numbers. If it is NULL, the series has times at the distance Every.
	Step  windows.Value
	Every civil.Interval
	Zone  windows.Zone
}

// feed compiles the node that stands for the rows of another stage.
func (c *compiler) feed(columns []syntax.FeedColumn) {
	q := c.q
	q.Operator, q.Inputs, q.KeyColumns = Gather{}, []Input{}, anyKey
	for i, column := range columns {
		x := c.expression(rowColumn(c.source.Pos, column.Name), varying(func(e *Env) windows.Value { return e.row[i] }))
		q.outputs, q.Columns = append(q.outputs, output{name: column.Name, expr: x, kind: column.Type.Kind()}), append(q.Columns, column.Name)
	}
}

// feed returns the stage's columns for the node that stands for its rows. The result is never nil.
func (s *Stage) feed() []syntax.FeedColumn {
	columns := make([]syntax.FeedColumn, len(s.columns))
	for i, c := range s.columns {
		columns[i] = syntax.FeedColumn{Name: c.Name, Type: c.Type}
	}
	return columns
}

// IsFeed reports whether the node stands for the rows of a stage's input. The offsets of those rows must
// count them, and their times must be equal.
func (q *Query) IsFeed() bool { return q.Inputs != nil && len(q.Inputs) == 0 }
