package execution

import (
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/analytic"
	"github.com/gemello/gemello/sql/join"
	"github.com/gemello/gemello/sql/pattern"
	"github.com/gemello/gemello/windows/keyed"
	"github.com/gemello/gemello/windows/stage"
)

// NewStage makes the stage for the Operator of a query, without state. A join evaluates its condition in
// env. It returns nil if the query has no operator that keeps state.
func NewStage(q *sql.Query, env *sql.Env, storage stage.Storage, out stage.Output) (stage.Stage, error) {
	groups := keyed.Options{Aggregates: q.Aggregates, Storage: storage, Output: out, Refused: q.RefusedText, Reorder: q.Reorder()}
	switch op := q.Operator.(type) {
	case nil, sql.Gather, sql.Deduplicate: // a finite query drops its duplicates while it sorts
		return nil, nil
	case *sql.Analytic:
		return analytic.New(op, storage, out), nil
	case *sql.Join:
		return join.New(op, env, storage, out), nil
	case *sql.Match:
		return pattern.New(op, env, storage, out), nil
	case sql.Hold:
		return keyed.NewHeld(keyed.HeldOptions{Options: groups, Window: *q.Window, Valid: op.Valid, Labels: op.Labels, Text: q.PlainAggregateText})
	case sql.Sliding:
		return keyed.NewSliding(op.Size, groups), nil
	case sql.Session:
		return keyed.NewSession(keyed.SessionOptions{
			Options: groups, Timeout: op.Timeout, MaxDuration: op.MaxDuration, Origin: op.Origin, By: op.By,
		}), nil
	default:
		return nil, fmt.Errorf("this node cannot run the query operator %q; upgrade the node", op.Name())
	}
}
