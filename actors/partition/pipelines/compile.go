package pipelines

import (
	"encoding/hex"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// Compile checks a definition and compiles its script into queries, one for each output and
// input.
func Compile(d *Definition, singlePartition bool) ([]*sql.Query, error) {
	full := d.EnsureDefaults()
	if err := full.Validate(); err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	queries, err := sql.Compile(d.Query, sql.Options{
		PartitionKey: d.Key, SinglePartition: singlePartition, Inputs: d.Inputs.Map(), Outputs: d.Outputs.Map(),
	})
	if err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	windowed := false
	for _, q := range queries {
		if steps(q) > len(linkKinds) {
			return nil, tooManySteps(d)
		}
		if q.Window == nil {
			continue
		}
		windowed = true
		if q.Grace != 0 && d.Grace != 0 && q.Grace != d.Grace {
			return nil, fmt.Errorf("pipeline %q: the setting grace is %s, but GRACE in the query is %s; remove one of them: %w", d.Name, span(d.Grace), span(q.Grace), ErrDefinition)
		}
		q.Grace = max(q.Grace, d.Grace)
		accepts := d.OnLate == "accept" || d.OnOutOfOrder == "accept"
		if accepts && (q.Input != nil || q.TwoStages && len(q.Over) > 0) {
			return nil, fmt.Errorf("pipeline %q: setting on_late or on_out_of_order to accept is not supported yet if the query has a window over another window, or uses TIMESTAMP BY … OVER with groups that span several partitions; choose another action: %w", d.Name, ErrDefinition)
		}
		if q.Grace > 0 && !accepts {
			return nil, fmt.Errorf("pipeline %q: GRACE requires that on_late or on_out_of_order is set to accept: %w", d.Name, ErrDefinition)
		}
	}
	if d.Grace != 0 && !windowed {
		return nil, fmt.Errorf("pipeline %q: the setting grace requires a query with a window; remove the setting: %w", d.Name, ErrDefinition)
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

// windowPlans counts the queries with windows by what their ids are made of (identify).
func windowPlans(d *Definition, singlePartition bool) (map[[32]byte]int, error) {
	queries, err := Compile(d, singlePartition)
	plans := map[[32]byte]int{}
	for _, q := range queries {
		windowed := false
		for in := q; in != nil; in = in.Input {
			windowed = windowed || in.Window != nil
		}
		if windowed {
			plans[d.Hash(q.Hash()+q.UnionHash()+meaningOf(q))]++
		}
	}
	return plans, err
}

// newPipelines builds the pipelines of a definition that read this core's source, without
// state, from an offset on.
func (c *Core) newPipelines(d Definition, from int64) ([]*pipeline, error) {
	queries, err := c.o.Compile(&d, c.o.SinglePartition)
	if err != nil {
		return nil, err
	}
	plans, merged := planNames(queries)
	var list []*pipeline
	for i, q := range queries {
		parts, leader := segments(q), i
		if len(q.Union) > 0 {
			leader = i - q.Part()
		}
		first := 0 // query of the segment
		for at, part := range parts {
			step := Step{leader, first}
			first += len(part) - 1
			merges := at > 0 && at == len(parts)-1
			if !c.runs(q, at) || merges && q.Part() > 0 {
				continue // the first part of a union merges for all
			}
			p, err := c.newPipeline(d, part, at, from)
			if err != nil {
				return nil, err
			}
			p.step, p.meaning = step, meaningOf(q)
			p.identify(plans[i], merged[i], at, len(parts))
			if at == 0 && p.sender != nil {
				p.idling.later = laterWindows(parts)
				for _, plan := range plans[leader : leader+max(len(q.Union), 1)] {
					p.idling.peers = append(p.idling.peers, idOf(d.Name, d.Hash(plan)))
				}
			}
			if err := p.open(); err != nil {
				return nil, err
			}
			list = append(list, p)
		}
	}
	return list, nil
}

// meaningOf returns the meaning of a query, with that of all other parts of its union.
func meaningOf(q *sql.Query) string {
	meaning := q.Meaning()
	for _, part := range q.Union {
		meaning += part.Meaning()
	}
	return meaning
}

// runs reports whether a segment of a query is this core's.
func (c *Core) runs(q *sql.Query, segment int) bool {
	if c.o.Merges || segment > 0 {
		return c.o.Merges && segment > 0
	}
	return c.o.Source == "" || q.FromDevices == c.o.FromDevices && (q.FromDevices || q.Source == c.o.Source)
}

// newPipeline builds the pipeline of a segment of a query.
func (c *Core) newPipeline(d Definition, part []*sql.Query, segment int, from int64) (*pipeline, error) {
	q, last := part[0], part[len(part)-1]
	p := &pipeline{core: c, def: d, query: q, input: q, rows: q.NewEnv(), from: from, fresh: true, told: windows.Unset}
	p.idling.sent = windows.Unset
	p.keyAt = q.PartitionKeyIndex()
	p.accepts = d.OnLate == "accept" || d.OnOutOfOrder == "accept"
	if last.TwoStages && (len(part) > 1 || segment == 0) {
		p.sender = last
	}
	if err := p.chain(part[1:]); err != nil {
		return nil, err
	}
	switch {
	case len(p.links) > 0:
		p.emitRow = p.hand
	case p.sender != nil:
		p.emitRow = p.send
	default:
		p.emitRow = p.emit
	}
	policy, mode := p.policy(), p.timeMode()
	if err := policy.Validate(mode == windows.ByEventPerKey); err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	p.timeline = windows.NewTimeline(policy, mode)
	if mode == windows.ByEventPerKey {
		p.rewind.back = d.Late + d.Early
	}
	return p, nil
}

func (p *pipeline) timeMode() windows.TimeMode {
	switch {
	case p.core.o.Merges:
	case len(p.query.Over) > 0:
		return windows.ByEventPerKey
	case p.query.Timestamp != nil:
		return windows.ByEvent
	}
	return windows.ByArrival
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

// identify gives the pipeline the id that follows from the plan of its query, and the tag that
// what it sends is for. merged names the plan of the last segment.
func (p *pipeline) identify(plan, merged string, segment, segments int) {
	of := func(segment int) [32]byte {
		switch {
		case merged != plan && segment == segments-1:
			return p.def.Hash(merged)
		case segment > 1: // the first two run on different cores
			return p.def.Hash(fmt.Sprintf("%s segment %d", plan, segment))
		}
		return p.def.Hash(plan)
	}
	hash, next := of(segment), of(segment+1)
	p.id = idOf(p.def.Name, hash)
	copy(p.tag[:], hash[:])
	copy(p.to[:], next[:])
}

func idOf(name string, hash [32]byte) string { return name + "@" + hex.EncodeToString(hash[:8]) }

// laterWindows returns the windows of all segments but the first, in their order.
func laterWindows(parts [][]*sql.Query) []windows.Window {
	list := []windows.Window{*parts[1][0].Window}
	for _, part := range parts[1:] {
		for _, q := range part[1:] { // the first query is the last one of the segment before
			if q.Window != nil {
				list = append(list, *q.Window)
			}
		}
	}
	return list
}

func (p *pipeline) policy() windows.Policy {
	d := &p.def
	policy := windows.Policy{
		Late: d.Late, OutOfOrder: d.OutOfOrder, Early: d.Early,
		OnLate: actions[d.OnLate], OnOutOfOrder: actions[d.OnOutOfOrder], OnEarly: actions[d.OnEarly],
		ProducerTime: p.core.o.ProducerTime && !p.stamped(),
	}
	if policy.OnEarly == windows.Default {
		policy.OnEarly = windows.SideOutput
	}
	return policy
}

// open makes the windows of a pipeline that has some, without state.
func (p *pipeline) open() (err error) {
	if p.query.Window == nil {
		return nil
	}
	if p.op, err = windows.New(p.windowOptions(p.query, 'w')); err != nil {
		return fmt.Errorf("pipeline %q: %w", p.def.Name, err)
	}
	p.operators = []*windows.Operator{p.op}
	p.closed.forget(windows.Unset)
	return p.openLinks()
}

// windowOptions are those of the windows of one of its queries, which are stored under a kind.
func (p *pipeline) windowOptions(q *sql.Query, kind byte) windows.Options {
	policy, window, grace, partials := p.policy(), *q.Window, q.Grace, q == p.sender
	late := policy.OnLate == windows.Accept || policy.OnOutOfOrder == windows.Accept
	if partials {
		window = window.Slices()
		if late { // a slice takes records as long as the last window that it is part of
			grace += q.Window.Size - window.Size
		}
	}
	return windows.Options{
		Window: window, Aggregates: q.Aggregates, Partials: partials,
		PerKey:     len(q.Over) > 0 && !p.core.o.Merges,
		AcceptLate: late,
		Grace:      grace,
		Legacy:     p.core.legacy(),
		Reorder:    q.Reorder(),
		Prefix:     pipelineKeyOf(kind, p.id),
		Scratch:    p.core.o.Scratch,
		Budget:     p.core.o.Budget,
	}
}

var actions = map[string]windows.Action{
	"": windows.Default, "adjust": windows.Adjust, "drop": windows.Drop,
	"side_output": windows.SideOutput, "accept": windows.Accept, "clamp": windows.Clamp,
}
