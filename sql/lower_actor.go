package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// lowerActor turns the step that actorSource has made into a carrier, an [Actor] and a SELECT of the
// emitted record's members.
func (u *compilation) lowerActor(q *syntax.Select, st *step) (*syntax.Select, error) {
	if q.Actor == "" {
		return nil, nil
	}
	if err := u.admitActor(q); err != nil {
		return nil, err
	}
	function := &syntax.Call{Pos: q.Pos, Name: syntax.ActorPrefix + q.Actor}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	c, from := u.carrier(q, ""), *q.From
	from.Partition, from.PartCount, c.query.From = nil, nil, &from
	for _, x := range q.From.Partition {
		c.key(x)
	}
	c.key(&syntax.ColumnRef{Pos: q.Pos, Own: true})
	timed := u.passesTime(q, st)
	if timed {
		c.key(&syntax.ColumnRef{Pos: q.Pos, Own: true, Path: []string{syntax.MeasuredColumn}})
	}
	emitted := c.name(q.Actor)
	node, err := u.operate(q.Pos, len(q.From.Partition), []*carrier{c}, []string{emitted}, func(c *compiler) Operator { return c.actor(function, timed) })
	if err != nil {
		return nil, err
	}
	node.Actor = q.Actor
	rest := &syntax.Select{Pos: q.Pos, From: &syntax.SourceItem{Pos: from.Pos, Name: from.Name}}
	rest.Items = []syntax.SelectItem{{Pos: q.Pos, Star: true, Expr: rowColumn(q.Pos, emitted)}}
	return readingFrom(rest, node), nil
}

// passesTime reports whether an actor needs a column for row.$time, which * does not include. Only code that
// names $time gets the column, so that other actors keep their plans. st is the actor's source, if that is a step.
func (u *compilation) passesTime(q *syntax.Select, st *step) bool {
	wanted := false
	for name, code := range u.o.Functions {
		wanted = wanted || (syntax.EqualNames(name, q.Actor) && strings.Contains(code, syntax.MeasuredText))
	}
	if !wanted || st == nil {
		return wanted
	}
	if !strings.Contains(st.columns(), syntax.MeasuredText) && !slices.ContainsFunc(st.queries, followsActor) {
		u.warnings = append(u.warnings, syntax.WarningAt(q.Pos, "row.$time is undefined in the actor "+syntax.Clip(q.Actor)+
			", because the step before the actor does not select $time; add that column, as in SELECT *, $time"))
	}
	return false
}

// maxActors bounds the actors of a script, each of which has a topic for its state.
const maxActors = 16

// admitActor returns an error if the script cannot have the actor of a step.
func (u *compilation) admitActor(q *syntax.Select) error {
	id := strings.ToLower(q.Actor)
	switch first, used := u.actors[id]; {
	case u.o.Finite:
		return syntax.ErrorAt(q.Pos, "", "actors run only in pipelines; to run an actor over past records, use gemello pipeline try")
	case used && first != q.Pos:
		return syntax.ErrorAt(q.Pos, "", "the actor %s is used twice, but its state belongs to its name; put the actor into a WITH step and read that step twice, "+
			"or list its file under a second name in functions", syntax.Clip(q.Actor))
	case !used && len(u.actors) == maxActors:
		return syntax.ErrorAt(q.Pos, "", "the script has more than %d actors; split it into several pipelines", maxActors)
	}
	u.actors[id] = q.Pos
	return nil
}

// actor plans the operator of the node that is being compiled, and decides where it runs.
func (c *compiler) actor(function *syntax.Call, timed bool) Operator {
	q, in := c.q, c.q.Inputs[0].Query
	f, err := c.userFunction(function)
	if c.faults.add(err); err != nil || len(in.outputs) <= q.KeyColumns {
		return Gather{}
	}
	a := &Actor{Function: f, Device: -1, Timed: timed}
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
func (u *compilation) lowerWindowOverActor(q *syntax.Select, st *step) (*syntax.Select, error) {
	if st == nil || len(q.Group) == 0 || len(q.Joins) > 0 || !slices.ContainsFunc(st.queries, followsActor) {
		return nil, nil
	}
	q, err := u.resolve(q)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(q.Items, func(i syntax.SelectItem) bool { return i.Star && i.Expr == nil }); i >= 0 {
		return nil, starWithGroups(q.Items[i].Pos)
	}
	var keys []syntax.Expr
	for _, g := range q.Group {
		if g.Expr != nil {
			keys = append(keys, g.Expr)
		}
	}
	return u.gather(q, keys)
}

// followsActor is [Input.followsActor] for a query that is not compiled yet.
func followsActor(s *syntax.Select) bool {
	for s.Input != nil {
		s = s.Input
	}
	return s.Actor != ""
}
