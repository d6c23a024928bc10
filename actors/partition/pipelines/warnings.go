package pipelines

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql"
	spec "github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// Warnings returns the warnings that follow from a definition and its compiled queries alone,
// without a look at any record. Each warning appears once.
func Warnings(d *Definition, queries []*sql.Query) (list []spec.Warning) {
	seen := map[syntax.Warning]bool{}
	for _, q := range queries {
		for _, q := range q.Nodes() {
			for _, w := range q.Warnings {
				if !seen[w] {
					seen[w] = true
					list = append(list, spec.Warning{Kind: spec.QueryWarning, Line: w.Line, Column: w.Column, Message: w.Msg})
				}
			}
		}
	}
	list = append(list, dedupWarnings(d.EnsureDefaults(), queries)...)
	if names := unusedTimePolicies(d.EnsureDefaults(), queries); len(names) > 0 {
		subject := "the setting " + names[0] + " has"
		if last := len(names) - 1; last > 0 {
			subject = "the settings " + strings.Join(names[:last], ", ") + " and " + names[last] + " have"
		}
		at := queries[0].First().SourcePos
		list = append(list, spec.Warning{Kind: spec.UnusedTimePolicy, Line: at.Line, Column: at.Column, Message: fmt.Sprintf(
			"%s no effect, because without TIMESTAMP BY the query uses the arrival time of records; "+
				"to use event time, add TIMESTAMP BY and the field that holds the time after the source in FROM", subject)})
	}
	return list
}

// dedupWarnings returns a warning if a sieve would change the effect of a time setting that the user gave.
func dedupWarnings(d Definition, queries []*sql.Query) []spec.Warning {
	defaults := spec.Default()
	set := d.Late > defaults.Late || d.OutOfOrder != defaults.OutOfOrder || d.OnOutOfOrder != defaults.OnOutOfOrder
	for _, q := range sql.Leaves(queries) {
		if set && q.Timestamp != nil && q.Dedup != nil && q.Dedup.PartitionKey == nil {
			return []spec.Warning{{Kind: spec.QueryWarning, Line: q.SourcePos.Line, Column: q.SourcePos.Column, Message: fmt.Sprintf(
				"DEDUPLICATE BY lacks the partition key, so if the source has several partitions, windows wait for late (%s), "+
					"and out_of_order and on_out_of_order have no effect; add the key, such as deviceId, if all copies share it", span(d.Late))}}
		}
	}
	return nil
}

// unusedTimePolicies returns the time settings that differ from their defaults although no query
// uses event time.
func unusedTimePolicies(d Definition, queries []*sql.Query) (names []string) {
	onlyDevices := true
	for _, q := range sql.Leaves(queries) {
		if q.Timestamp != nil {
			return nil
		}
		onlyDevices = onlyDevices && q.FromDevices
	}
	defaults := spec.Default()
	for _, s := range []struct {
		name string
		set  bool
	}{
		{"late", d.Late != defaults.Late}, {"out_of_order", d.OutOfOrder != defaults.OutOfOrder},
		{"early", d.Early != defaults.Early && onlyDevices}, // on a topic, it also limits the timestamps of producers
		{"on_late", d.OnLate != defaults.OnLate}, {"on_out_of_order", d.OnOutOfOrder != defaults.OnOutOfOrder},
		{"on_early", d.OnEarly != defaults.OnEarly},
	} {
		if s.set && len(queries) > 0 {
			names = append(names, s.name)
		}
	}
	return names
}
