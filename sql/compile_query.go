package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// compile compiles one query that reads a source, and adds what hinders it to the faults.
func (u *compilation) compile(s *selectStmt, checking bool) *Query {
	c := u.newCompiler(s, checking)
	c.repeats = c.united
	if c.query(s); c.manyAggregates && c.repeats {
		c = u.newCompiler(s, checking)
		c.query(s)
	}
	for _, x := range c.seen {
		u.checked[x] = true
	}
	c.noteLegacy(s)
	c.planColumns()
	u.faults.join(c.faults)
	c.q.meaning = meaningOf(c.meaning)
	if c.defersDedup() {
		return u.lowerDedup(s, c.q)
	}
	return c.q
}

func (u *compilation) newCompiler(s *selectStmt, checking bool) *compiler {
	return &compiler{
		compilation: u,
		q: &Query{
			Source: s.from.name, SourcePos: s.from.pos, Into: defaultOutput, partitionKey: u.o.PartitionKey, partitionKeyAt: -1,
			limits: limits{shares: 1, key: maxKey, finite: u.o.Finite}, Rules: u.o.Rules.OrNewest(),
		},
		source: s.from, checking: checking, united: s.parts > 0, branches: s.branches,
		fields: map[string]int{}, groups: map[string]int{}, busy: map[string]bool{}, meaning: map[string]bool{},
		sharing: sharing{compiled: map[use]sharedCode{}, failed: map[use]error{}, explored: map[use]bool{}},
	}
}

// warn notes something that is legal and probably not meant.
func (c *compiler) warn(at Pos, text string) {
	if w := (Warning{at, text}); !slices.Contains(c.q.Warnings, w) {
		c.q.Warnings = append(c.q.Warnings, w)
	}
}

// query compiles the clauses of a query.
func (c *compiler) query(s *selectStmt) {
	q, o, before := c.q, c.o, c.work
	defer func() { q.limits.row = (c.work - before + 1) * nodeWork }()
	q.Source, c.bound = boundTo(o.Inputs, s.from.name)
	if q.FromDevices = equalNames(q.Source, DevicesSource); q.FromDevices {
		q.Source = DevicesSource
	}
	if o.Messages && equalNames(s.from.name, DevicesSource) {
		c.bound = false // an input of that name reads like the hub's own source
	}
	c.devices = o.holdsMessages(q.Source)
	q.bound, q.messages = c.bound, c.devices
	if s.into != nil {
		q.Into, _ = boundTo(o.Outputs, s.into.name)
	} else {
		q.Into, _ = boundTo(o.Outputs, defaultOutput)
	}
	if s.feed != nil {
		c.feed(s.feed)
		return
	}
	if s.operation != nil {
		c.operation(s)
		return
	}
	q.EmitFinal = s.emit != nil
	if !c.checking {
		p := c.showing()
		p.query(s)
		q.text = c.written(p)
	}
	c.refuse(s)
	if s.input != nil {
		c.chain(s)
	}
	c.applied(s)
	for _, x := range s.fits {
		q.fits = append(q.fits, c.compileExpr(x))
	}
	if s.from.timestamp != nil {
		q.Timestamp, q.TimeColumn = c.compileExpr(s.from.timestamp), c.timeColumn(s.from.timestamp)
		if len(s.from.over) == 0 {
			c.follows(windows.Rules5, "an event time that is ahead of its arrival does not advance the watermark")
		}
	}
	for _, x := range s.from.over {
		q.Over = append(q.Over, c.compileExpr(x))
	}
	if s.from.dedup.keys != nil && s.input == nil {
		c.dedup(s.from.dedup)
	}
	if s.where != nil {
		q.Where = c.compileCondition(s.where)
		q.equality = c.equality(s.where)
		c.want(s.where)
		c.noteEarliest(s)
	}
	c.faults.add(c.group(s))
	c.partitioned(s)
	c.selectList(s)
	c.noteKeyOutput(s)
	if s.having != nil {
		c.aliases = map[string]expr{}
		for _, item := range s.items {
			if item.alias != "" && !item.added {
				c.aliases[strings.ToLower(item.alias)] = item.expr
			}
		}
		q.Having = c.compileCondition(s.having)
		c.want(s.having)
	}
	c.noteMentioned(s)
	if c.holds {
		c.faults.add(c.checkHeld(s))
	}
}

// holdsMessages reports whether the records of a source are the messages of devices.
func (o *Options) holdsMessages(topic string) bool {
	return o.Messages || equalNames(topic, DevicesSource)
}

// boundTo returns the topic of a name in the text, and whether the options say it.
func boundTo(names map[string]string, name string) (topic string, bound bool) {
	if topic, bound = names[name]; bound {
		return topic, true
	}
	for n, topic := range names {
		if equalNames(n, name) {
			return topic, true
		}
	}
	return name, false
}

// refuse reports the clauses of a query that can't run yet.
func (c *compiler) refuse(s *selectStmt) {
	if s.top != nil {
		c.faults.add(errorAt(s.top.pos, "", "TOP is not supported in a pipeline; rank the records of a window with CollectTop(n) OVER (ORDER BY …), "+orPast))
	}
	c.refuseTableAsStream(s)
	if s.emit != nil && s.emit.early {
		c.faults.add(unsupported(s.emit.pos, "EMIT EARLY", "for frequent results over a long period, use a HoppingWindow with a short hop"))
	}
}
