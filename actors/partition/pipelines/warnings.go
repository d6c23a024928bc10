package pipelines

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/duration"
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
					list = append(list, w)
				}
			}
		}
	}
	list = append(list, dedupWarnings(d.EnsureDefaults(), queries)...)
	list = append(list, untimedRepairWarnings(d, queries)...)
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

// untimedRepairWarnings returns a warning for the first source whose late readings a repair cannot recognize.
func untimedRepairWarnings(d *Definition, queries []*sql.Query) []spec.Warning {
	for _, q := range sql.Leaves(queries) {
		if d.Repair != 0 && q.Timestamp == nil {
			return []spec.Warning{{Kind: spec.QueryWarning, Line: q.SourcePos.Line, Column: q.SourcePos.Column,
				Message: "the setting repair corrects no late reading, because without TIMESTAMP BY a reading counts in the window of its arrival; " +
					"add TIMESTAMP BY and the field that holds the time after the source in FROM"}}
		}
	}
	return nil
}

// LateAloneWarnings returns a warning if the setting late seems to admit delayed records that the unset
// out_of_order then moves or rejects. It is not part of [Warnings], which stay in a pipeline's status,
// because such settings are right for input that is in order.
func LateAloneWarnings(d *Definition, queries []*sql.Query) []spec.Warning {
	if d.Late <= spec.DefaultLate || d.OutOfOrder != 0 || d.OnOutOfOrder == "accept" || d.Repair != 0 {
		return nil
	}
	for _, root := range queries {
		if !root.KeepsState() && d.EnsureDefaults().OnOutOfOrder == "adjust" {
			continue // the record still gets its row
		}
		holds := slices.ContainsFunc(root.Nodes(), func(q *sql.Query) bool {
			_, ok := q.Operator.(sql.Hold)
			return ok
		})
		for _, q := range root.Leaves() {
			overtaker := "a newer record of any device in its partition"
			switch {
			case q.Timestamp == nil, q.Dedup != nil && q.Dedup.PartitionKey == nil: // Warnings covers both
				continue
			case len(q.Over) > 0 && !holds: // late alone gives earlier rows than a delay
				continue
			case len(q.Over) > 0:
				overtaker = "a newer record with the same OVER key"
			}
			return []spec.Warning{{Kind: spec.QueryWarning, Line: q.SourcePos.Line, Column: q.SourcePos.Column, Message: fmt.Sprintf(
				"late is %s, but out_of_order is 0s, so a delayed record does not keep its time if it arrives after %s; "+
					"to wait for such records, set delay to %[1]s instead of late", duration.Format(d.Late.Duration()), overtaker)}}
		}
	}
	return nil
}

// dedupWarnings returns a warning if a sieve would change the effect of a time setting that the user gave.
func dedupWarnings(d Definition, queries []*sql.Query) []spec.Warning {
	defaults := spec.Default()
	raised := d.Late > defaults.Late || d.OutOfOrder != defaults.OutOfOrder
	set := (raised && !d.HasDelay()) || d.OnOutOfOrder != defaults.OnOutOfOrder // with a delay, windows wait for late anyway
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
	defaults, delayed := spec.Default(), d.HasDelay() && d.Late > 0
	for _, s := range []struct {
		name string
		set  bool
	}{
		{"delay", delayed}, {"late", !delayed && d.Late != defaults.Late}, {"out_of_order", !delayed && d.OutOfOrder != defaults.OutOfOrder},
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
