package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
)

// warnings returns what a backup says about one pipeline. remote says that the log can outlast the hub.
func (at *position) warnings(name string, remote bool) (list []string) {
	// A restore into another log also loses the state of all queries.
	elsewhere := position{Lost: slices.Clone(at.Lost)}
	for i := range at.Queries {
		elsewhere.loseState(&at.Queries[i])
	}

	for i, text := range elsewhere.Lost {
		onlyElsewhere := i >= len(at.Lost)
		if remote && onlyElsewhere {
			text += ", unless you restore on the same Kafka cluster"
		}
		list = append(list, fmt.Sprintf("in a restore, pipeline %s loses %s", name, text))
	}

	if at.Inexact {
		list = append(list, fmt.Sprintf("the position of pipeline %s is incomplete, so a restore may repeat its rows; create another backup when the pipeline is running", name))
	}
	return list
}

// repeatWarning returns what a backup says about all pipelines that have a position in a topic.
func repeatWarning(names []string, remote bool) []string {
	if len(names) == 0 {
		return nil
	}

	text := "these pipelines repeat all of their rows if you copy their source topics to the restored hub: "
	if remote {
		text = "on the same Kafka cluster, these pipelines continue at their positions, but repeat any rows that they write after this backup began, " +
			"so that sinks and other pipelines get those rows twice: "
	}
	return []string{text + strings.Join(names, ", ")}
}

// warningsWithoutPosition returns what a restore loses or repeats of a pipeline in the backup of a
// release that stored no positions.
func warningsWithoutPosition(hub string, d *pipelines.Definition) (warnings []string) {
	add := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(warnings, text) {
			warnings = append(warnings, text)
		}
	}

	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	for _, q := range queries {
		for _, leaf := range q.Leaves() {
			if !leaf.FromDevices && !eventlog.OwnTopic(hub, leaf.Source) {
				add("the backup has no position of pipeline %s, so if topic %s remains, the pipeline reads it from the oldest record and repeats its rows, "+
					"which sinks deliver again; to avoid that, upgrade the hub and create a new backup", d.Name, leaf.Source)
			}
		}

		if q.HasActor() {
			add("in a restore, pipeline %s loses any rows that were waiting for its actors, unless their source topic remains", d.Name)
		}

		looksBack := slices.ContainsFunc(q.Nodes(), func(n *sql.Query) bool { return n.Reach() > 0 || n.Dedup != nil })
		if looksBack {
			add("in a restore, pipeline %s loses any open windows, unless their source topic remains", d.Name)
		}
	}
	return warnings
}
