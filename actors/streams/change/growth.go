package change

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/partition/pipelines"
)

// CheckGrowth returns why a pipeline would not stay exact if a topic with a number of partitions gained
// more, or "".
func (ed *Editor) CheckGrowth(ctx context.Context, topic string, partitions int32) (refusal string, err error) {
	defs, _, err := ed.Settings.Pipelines()
	if err != nil {
		return "", err
	}

	for _, d := range defs {
		if !ed.catalog.Reads(&d, topic) {
			continue
		}
		if refusal, err := ed.obstacleToGrowth(ctx, d, topic, partitions); refusal != "" || err != nil {
			return refusal, err
		}
	}
	return "", nil
}

// obstacleToGrowth is CheckGrowth for one reader of the topic.
func (ed *Editor) obstacleToGrowth(ctx context.Context, d pipelines.Definition, topic string, partitions int32) (string, error) {
	course := ed.Settings.Course(d.Name)
	condition, err := ed.conditionOf(ctx, &d)
	if err != nil {
		return "", err
	}

	switch {
	case ed.catalog.NeedsOnePartition(&d, topic):
		// The definition has no plan for several partitions.
		return fmt.Sprintf("pipeline %s cannot merge several partitions while it accepts late records; change on_late and on_out_of_order first", d.Name), nil

	case ed.growth.CannotRegroup(&d, topic):
		// Every plan of the definition relies on the partition key.
		return fmt.Sprintf("pipeline %s accepts late records with TIMESTAMP BY … OVER, and would split the keys that move; change on_late and on_out_of_order first", d.Name), nil

	case !condition.expired():
		// A new run can compute the state again.
		return "", nil

	case !ed.growth.Affects(d, topic, partitions):
		// The plan stays, and so does the state.
		return "", nil

	case !condition.Behind && ed.growth.GrowsInPlace(&course, d, topic, partitions):
		// The new plan takes over the state, and needs no old records.
		return "", nil
	}

	return fmt.Sprintf("pipeline %s would split the keys that move, since retention has deleted the records of its state; "+
		"raise the retention, and wait until the topic has all records of the open windows", d.Name), nil
}
