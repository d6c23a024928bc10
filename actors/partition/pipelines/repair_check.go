package pipelines

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
)

// CheckRepair refuses the setting repair if the queries or other settings rule it out. enrichments are the
// keys of the hub's message enrichments.
func CheckRepair(d *Definition, queries []*sql.Query, enrichments []string) error {
	if d.Repair == 0 {
		return nil
	}
	err := ObstacleToRepair(d, queries, enrichments)
	switch {
	case err != nil:
	case slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.Grace > 0 }):
		err = errors.New("GRACE corrects rows too; remove GRACE and the action accept")
	case d.OnLate == "accept" || d.OnOutOfOrder == "accept":
		err = errors.New("the action accept counts the same late readings; remove on_late and on_out_of_order")
	case d.Repair <= min(d.Late, d.OutOfOrder):
		err = fmt.Errorf("windows already wait for %s; make repair longer than the delay", duration.Format(min(d.Late, d.OutOfOrder).Duration()))
	default:
		return checkSoFar(d, queries)
	}
	return fmt.Errorf("pipeline %q: the setting repair cannot be used, because %w%.0w", d.Name, err, ErrDefinition)
}

// checkSoFar refuses the setting so_far for queries that can be repaired, unless their windows are tumbling.
func checkSoFar(d *Definition, queries []*sql.Query) error {
	hops := func(q *sql.Query) bool { return q.Part() == 0 && !q.Grid().IsTumbling() }
	if d.SoFar && slices.ContainsFunc(queries, hops) {
		return fmt.Errorf("pipeline %q: the setting so_far cannot be used, because the query has a hopping window; use TumblingWindow, or remove the setting%.0w", d.Name, ErrDefinition)
	}
	return nil
}

// ObstacleToRepair returns why the rows of a pipeline cannot be computed again from the past, or nil. The
// text of the error can follow "because".
func ObstacleToRepair(d *Definition, queries []*sql.Query, enrichments []string) error {
	plan, err := sql.RepairPlanOf(queries)
	switch {
	case err != nil:
		return err
	case d.Arrival == "read":
		return errors.New("the hub does not store when it first read a record; remove the setting arrival")
	}
	return plan.CheckEnrichments(enrichments)
}
