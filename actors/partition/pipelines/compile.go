package pipelines

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

// Compile checks a definition and compiles its script into queries, one for each output and
// input.
func Compile(d *Definition, singlePartition bool) ([]*sql.Query, error) {
	full := d.EnsureDefaults()
	if err := full.Validate(); err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	if err := checkSchema(d); err != nil {
		return nil, err
	}
	accepts := d.OnLate == "accept" || d.OnOutOfOrder == "accept"
	queries, err := sql.Compile(cmp.Or(d.Former.StandIn, d.Query), sql.Options{
		PartitionKey: d.Key, SinglePartition: singlePartition, Regroup: d.Regroup, Inputs: d.Inputs.Map(), Outputs: d.Outputs.Map(),
		Functions: d.Functions.Map(), References: d.References.Names(), Assume: d.Assume, Messages: d.Messages,
		Revises: accepts, RegroupOver: d.RegroupOver, TopicReferences: d.References.OfTopics(), WholeKeys: d.Former.WholeKeys,
	})
	if err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	payload.DropTagHints(d.Format, queries)
	windowed := false
	for _, q := range queries {
		if accepts && q.HasOperator() {
			return nil, fmt.Errorf("pipeline %q: the settings on_late and on_out_of_order cannot be 'accept' for a query with an actor, MATCH_RECOGNIZE, HOLD, DEDUPLICATE BY without the partition key, a stream join, an analytic function, a sliding window or a session window, because their rows cannot be revised; choose another action, or raise the setting 'delay'%.0w", d.Name, ErrDefinition)
		}
		if q.Window == nil {
			continue
		}
		windowed = true
		if q.Grace != 0 && d.Grace != 0 && q.Grace != d.Grace {
			return nil, fmt.Errorf("pipeline %q: the setting grace is %s, but GRACE in the query is %s; remove one of them%.0w", d.Name, span(d.Grace), span(q.Grace), ErrDefinition)
		}
		q.Grace = max(q.Grace, d.Grace)
		if accepts && (q.Input != nil || q.TwoStages && len(q.Over) > 0) {
			return nil, fmt.Errorf("pipeline %q: setting on_late or on_out_of_order to accept is not supported yet if the query has a window over another window, or uses TIMESTAMP BY … OVER with groups that span several partitions; choose another action%.0w", d.Name, ErrDefinition)
		}
		if q.Grace > 0 && !accepts {
			return nil, fmt.Errorf("pipeline %q: GRACE requires that on_late or on_out_of_order is set to accept%.0w", d.Name, ErrDefinition)
		}
	}
	if d.StateTTL != 0 && len(sql.Actors(queries)) == 0 {
		return nil, fmt.Errorf("pipeline %q: the setting state_ttl requires a query with an actor; remove the setting%.0w", d.Name, ErrDefinition)
	}
	if d.Grace != 0 && !windowed {
		return nil, fmt.Errorf("pipeline %q: the setting grace requires a query with a window; remove the setting%.0w", d.Name, ErrDefinition)
	}
	return queries, nil
}

// CheckLimits refuses a definition in whose queries no record could stay within the limits. It is
// not part of Compile, because the cores must be able to open a stored definition.
func CheckLimits(d *Definition, queries []*sql.Query) error {
	for _, q := range queries {
		if err := q.CheckLimits(); err != nil {
			return fmt.Errorf("pipeline %q: %w", d.Name, err)
		}
	}
	return nil
}

// KeepsWindows reports whether the open windows of a running definition go on when next
// replaces it: each query with windows is still there, with the same plan and settings.
func KeepsWindows(running, next *Definition, singlePartition bool) bool {
	before, err := windowPlans(running, singlePartition)
	if err != nil {
		return false
	}
	after, err := windowPlans(next, singlePartition)
	if err != nil {
		return false
	}
	for plan, n := range before {
		if after[plan] < n {
			return false
		}
	}
	return true
}

// windowPlans counts the queries with windows by what their ids are made of (see newPipelines).
func windowPlans(d *Definition, singlePartition bool) (map[[32]byte]int, error) {
	queries, err := Compile(d, singlePartition)
	plans := map[[32]byte]int{}
	for _, q := range queries {
		if q.KeepsState() {
			plans[d.Hash(q.Hash()+q.UnionHash()+meaningOf(q))]++
		}
	}
	return plans, err
}

// meaningOf returns the meaning of a query, with that of all other parts of its union.
func meaningOf(q *sql.Query) string {
	meaning := q.Meaning()
	for _, part := range q.Union {
		meaning += part.Meaning()
	}
	return meaning
}

// planNames names the plan of each query, and that by which its groups are merged: a union has
// one for all of its parts. The same SELECT twice writes its rows twice, so its plans differ.
func planNames(queries []*sql.Query) (plans, merged []string) {
	times := map[string]int{}
	name := func(plan, suffix string) string {
		times[plan+suffix]++
		if again := times[plan+suffix] - 1; again > 0 {
			plan += fmt.Sprintf(" again %d", again)
		}
		return plan + suffix
	}
	for i, q := range queries {
		plans = append(plans, name(q.Hash(), ""))
		switch {
		case q.LeadsUnion():
			merged = append(merged, name(q.UnionHash(), " union"))
		case len(q.Union) > 0:
			merged = append(merged, merged[i-1])
		default:
			merged = append(merged, plans[i])
		}
	}
	return plans, merged
}

func idOf(name string, hash [32]byte) string { return name + "@" + hex.EncodeToString(hash[:8]) }
