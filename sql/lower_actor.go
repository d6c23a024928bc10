package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

const actorPrefix = "actor."

// startsActor reports whether a source begins with "actor.NAME(".
func (p *parser) startsActor() bool {
	return p.is("ACTOR") && p.ahead(1).is(".") && p.ahead(3).is("(")
}

// actorSource reads actor.NAME(source). The result is a step without a name, so that it can stand
// wherever a SELECT in brackets can.
func (p *parser) actorSource() ([]*selectStmt, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	at := p.peek().pos
	p.at += 2
	name, err := p.name("the name of an actor")
	if err != nil {
		return nil, err
	}
	p.at++
	from, err := p.sourceItem()
	if err != nil {
		return nil, err
	}
	if p.is("WHERE") || p.is("JOIN") {
		return nil, errorAt(p.peek().pos, "", "%s cannot be used inside actor.%s(…); move it into a WITH step, and let the actor read that step", p.peek().upper(), clip(name.name))
	}
	if len(from.partition) == 0 {
		return nil, p.unexpected("PARTITION BY and the key of the actors, such as PARTITION BY deviceId")
	}
	return []*selectStmt{{pos: at, items: []selectItem{{pos: at, star: true}}, from: from, actor: name.name}}, p.needSymbol(")")
}

// lowerActor turns the step that actorSource has made into a carrier, an [Actor] and a SELECT of the
// emitted record's members.
func (u *compilation) lowerActor(q *selectStmt, _ *step) (*selectStmt, error) {
	if q.actor == "" {
		return nil, nil
	}
	if err := u.admitActor(q); err != nil {
		return nil, err
	}
	function := &call{Pos: q.pos, name: actorPrefix + q.actor}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	c, from := u.carrier(q, ""), *q.from
	from.partition, from.partCount, c.query.from = nil, nil, &from
	for _, x := range q.from.partition {
		c.key(x)
	}
	c.key(&columnRef{Pos: q.pos, own: true})
	emitted := c.name(q.actor)
	node, err := u.operate(q.pos, len(q.from.partition), []*carrier{c}, []string{emitted}, func(c *compiler) Operator { return c.actor(function) })
	if err != nil {
		return nil, err
	}
	node.actor = q.actor
	rest := &selectStmt{pos: q.pos, from: &sourceItem{pos: from.pos, name: from.name}}
	rest.items = []selectItem{{pos: q.pos, star: true, expr: rowColumn(q.pos, emitted)}}
	return rest.reading(node), nil
}

// maxActors bounds the actors of a script, each of which has a topic for its state.
const maxActors = 16

// admitActor returns an error if the script cannot have the actor of a step.
func (u *compilation) admitActor(q *selectStmt) error {
	id := strings.ToLower(q.actor)
	switch first, used := u.actors[id]; {
	case u.o.Finite:
		return errorAt(q.pos, "", "actors run only in pipelines; to run an actor over past records, use gemello pipeline try")
	case used && first != q.pos:
		return errorAt(q.pos, "", "the actor %s is used twice, but its state belongs to its name; put the actor into a WITH step and read that step twice, "+
			"or list its file under a second name in functions", clip(q.actor))
	case !used && len(u.actors) == maxActors:
		return errorAt(q.pos, "", "the script has more than %d actors; split it into several pipelines", maxActors)
	}
	u.actors[id] = q.pos
	return u.requires(windows.Rules5, q.pos, "an actor")
}

// actor plans the operator of the node that is being compiled, and decides where it runs.
func (c *compiler) actor(function *call) Operator {
	q, in := c.q, c.q.Inputs[0].Query
	f, err := c.userFunction(function)
	if c.faults.add(err); err != nil || len(in.outputs) <= q.KeyColumns {
		return Gather{}
	}
	a := &Actor{Function: f, Device: -1}
	for _, key := range in.outputs[:q.KeyColumns] {
		a.Keys = append(a.Keys, detailsOf(in).plain(key.expr.text))
	}
	if names, ok := in.places(); ok && !in.Shuffles() && in.First().messages && !q.Exchange {
		a.Device = slices.Index(in.Columns, names[0])
	}
	q.Exchange = a.Device < 0
	a.Immediate = !q.Exchange && !slices.ContainsFunc(q.Inputs, func(in Input) bool { return !in.Query.IsLeaf() || in.Query.Window != nil || in.Query.Timestamp != nil })
	return a
}

// lowerWindowOverActor puts a [Gather], and thereby a shuffle, between an actor and a window.
func (u *compilation) lowerWindowOverActor(q *selectStmt, st *step) (*selectStmt, error) {
	if st == nil || len(q.group) == 0 || len(q.joins) > 0 || !slices.ContainsFunc(st.queries, (*selectStmt).followsActor) {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(q.items, func(i selectItem) bool { return i.star && i.expr == nil }); i >= 0 {
		return nil, starWithGroups(q.items[i].pos)
	}
	var keys []expr
	for _, g := range q.group {
		if g.expr != nil {
			keys = append(keys, g.expr)
		}
	}
	return u.gather(q, keys)
}

// followsActor is [Input.followsActor] for a query that is not compiled yet.
func (s *selectStmt) followsActor() bool {
	for s.input != nil {
		s = s.input
	}
	return s.actor != ""
}
