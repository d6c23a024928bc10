package pipelines

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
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
	case d.Rules.OrNewest() < windows.Rules6:
		err = fmt.Errorf("the pipeline follows version %d of the SQL rules; use version %d or later", d.Rules, windows.Rules6)
	case slices.ContainsFunc(queries, func(q *sql.Query) bool { return q.Grace > 0 }):
		err = errors.New("GRACE corrects rows too; remove GRACE and the action accept")
	case d.OnLate == "accept" || d.OnOutOfOrder == "accept":
		err = errors.New("the action accept counts the same late readings; remove on_late and on_out_of_order")
	case d.Repair <= min(d.Late, d.OutOfOrder):
		err = fmt.Errorf("windows already wait for %s; make repair longer than the delay", duration.Format(min(d.Late, d.OutOfOrder).Duration()))
	default:
		return nil
	}
	return fmt.Errorf("pipeline %q: the setting repair cannot be used, because %w%.0w", d.Name, err, ErrDefinition)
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
