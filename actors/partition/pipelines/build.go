package pipelines

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// newPipelines builds the pipelines of a definition that read this core's source, without
// state, from an offset on. The id of a pipeline is the hash of the definition with the plan of its
// segment.
func (c *Core) newPipelines(d Definition, from int64) ([]*pipeline, error) {
	queries, err := c.queriesOf(&d)
	if err != nil {
		return nil, err
	}
	plans, merged := planNames(queries)
	trees := make([][]*segment, len(queries))
	senders := make([][]string, len(queries)) // ids of the segments that read sources, by the first part of a union
	for i, q := range queries {
		trees[i] = segments(q)
		for _, s := range trees[i] {
			if !s.merges && s.to != nil {
				senders[i-q.Part()] = append(senders[i-q.Part()], idOf(d.Name, d.Hash(s.plan(plans[i], merged[i]))))
			}
		}
	}
	var repairPlan *sql.RepairPlan
	if d.Repair > 0 {
		repairPlan, _ = sql.RepairPlanOf(queries) // the repair reports this error
	}
	var list []*pipeline
	for i, q := range queries {
		for _, s := range trees[i] {
			if !c.runs(s) || s.to == nil && q.Part() > 0 {
				continue // the first part of a union merges for all
			}
			p, err := c.newPipeline(d, q, s, from)
			if err != nil {
				return nil, err
			}
			p.selectAt, p.meaning, p.repairPlan = i-q.Part(), meaningOf(q), repairPlan
			hash := d.Hash(s.plan(plans[i], merged[i]))
			p.id, p.tag = idOf(d.Name, hash), [8]byte(hash[:8])
			if s.to != nil {
				next := d.Hash(s.to.plan(plans[i], merged[i]))
				p.to = [8]byte(next[:8])
			} else {
				p.labels = c.newLabels(&d, queries, i)
			}
			if s.to != nil && !s.merges {
				p.idling.later, p.idling.peers = s.laterWindows(), senders[p.selectAt]
			} else {
				p.idling.peers = []string{p.id}
			}
			if err := p.open(); err != nil {
				return nil, err
			}
			list = append(list, p)
		}
	}
	return list, nil
}

// queriesOf compiles a definition for this core. How many partitions the shuffle topic has says nothing
// about the sources, so its cores are ready for sources with several, if the definition allows those.
func (c *Core) queriesOf(d *Definition) ([]*sql.Query, error) {
	if c.o.Merges {
		if queries, err := c.o.Compile(d, false); err == nil {
			return queries, nil
		}
	}
	return c.o.Compile(d, c.o.SinglePartition || c.o.Merges || c.dutyOf(d).Single)
}

// runs reports whether a segment is this core's.
func (c *Core) runs(s *segment) bool {
	if c.o.Merges || s.merges {
		return c.o.Merges && s.merges
	}
	q := s.nodes[0]
	return c.o.Source == "" || q.FromDevices == c.o.FromDevices && (q.FromDevices || q.Source == c.o.Source)
}

// newPipeline builds the pipeline of a segment of the tree of root.
func (c *Core) newPipeline(d Definition, root *sql.Query, s *segment, from int64) (*pipeline, error) {
	p := &pipeline{core: c, def: d, segment: s, graph: root.HasOperator(), from: from, fresh: true, told: windows.Unset}
	p.idling.sent = windows.Unset
	p.chain = chaining{into: root.Into, position: from, told: windows.Unset}
	p.accepts = d.OnLate == "accept" || d.OnOutOfOrder == "accept"
	p.lookback, p.closesUpTo = root.Lookback(), windows.Unlimited
	if s.to != nil {
		p.sender, p.exchange.keys = s.nodes[len(s.nodes)-1], s.to.nodes[0].KeyColumns
	}
	p.connect(root)
	p.horizon = newHorizon(p.nodes)
	if op, ok := p.query.Operator.(sql.Deduplicate); ok {
		if p.horizon.reach += op.Within; p.query.First().Timestamp != nil { // a row leaves the sieve with a later time
			p.horizon.reach += d.Late + min(d.Early, windows.MaxSpan)
		}
	}
	policy, mode := p.policy(), p.timeMode()
	if err := policy.Validate(c.o.Merges || len(p.query.Over) > 0); err != nil {
		return nil, fmt.Errorf("pipeline %q: %w", d.Name, err)
	}
	p.timeline, p.inherited = windows.NewTimeline(policy, mode), p.firstWatermark()
	if mode == windows.ByEventPerKey {
		p.rewind.back = d.Late + d.Early
	}
	return p, nil
}

// connect makes the nodes of the pipeline's segment and the readers of its leaves.
func (p *pipeline) connect(root *sql.Query) {
	tree, nodes := root.Nodes(), map[*sql.Query]*node{}
	for _, q := range p.segment.nodes {
		n := &node{pipeline: p, query: q, results: q.NewEnv(), place: slices.Index(tree, q), limited: q.Applies()}
		if n.part, n.index = root.Part(), n.place; q != root {
			n.place = slices.Index(tree, q.Parts()[0]) // the parts of a union have one window
		}
		if !q.IsLeaf() {
			n.env = q.NewEnv()
		}
		if p.graph {
			n.at.Start = windows.Unset // see windowError
		}
		for _, in := range q.Reads() {
			if from := nodes[in.Query]; from != nil {
				from.next, from.side = n, in.Side
				n.limited = n.limited || q.Input != nil && from.limited && from.query.Window == nil
			}
		}
		if q.Actor() != nil {
			p.actor = newActorHost(n)
		}
		nodes[q], p.nodes = n, append(p.nodes, n)
	}
	p.planSeries(root)
	p.reader = p.newReader(p.nodes[0])
	for _, n := range p.nodes[1:] {
		if n.query.IsLeaf() {
			p.others = append(p.others, p.newReader(n))
		}
	}
}

func (p *pipeline) timeMode() windows.TimeMode {
	switch {
	case p.core.o.Merges:
	case p.query.Timestamp != nil && p.followsFloor():
		return windows.ByEvent
	case len(p.query.Over) > 0, p.query.Timestamp != nil && p.defersDedup(): // see sieve
		return windows.ByEventPerKey
	case p.query.Timestamp != nil:
		return windows.ByEvent
	}
	return windows.ByArrival
}

func (p *pipeline) policy() windows.Policy {
	d := &p.def
	policy := windows.Policy{
		Late: d.Late, OutOfOrder: d.OutOfOrder, Early: d.Early,
		OnLate: actions[d.OnLate], OnOutOfOrder: actions[d.OnOutOfOrder], OnEarly: actions[d.OnEarly],
		ProducerTime: p.core.o.ProducerTime && !p.stamped(),
		Leads:        windows.Leads{Limited: p.limitsLeads(), From: p.core.dutyOf(d).LimitsLeadsFrom},
	}
	if d.Repair > 0 {
		policy.OnLate, policy.OnOutOfOrder = windows.SideOutput, windows.SideOutput
	}
	if p.followsFloor() {
		policy.OutOfOrder = windows.MaxSpan
	}
	if policy.OnEarly == windows.Default {
		policy.OnEarly = windows.SideOutput
	}
	return policy
}

// limitsLeads reports whether a record from a fast clock leaves the pipeline's watermark alone.
func (p *pipeline) limitsLeads() bool {
	return p.timeMode() == windows.ByEvent || p.defersDedup()
}

var actions = map[string]windows.Action{
	"": windows.Default, "adjust": windows.Adjust, "drop": windows.Drop,
	"side_output": windows.SideOutput, "accept": windows.Accept, "clamp": windows.Clamp,
}
