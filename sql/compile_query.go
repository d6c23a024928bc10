package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// compile compiles one query that reads a source, and adds what hinders it to the faults.
func (u *compilation) compile(s *syntax.Select, checking bool) *Query {
	c := u.newCompiler(s, checking)
	c.repeats = c.united
	if c.query(s); c.manyAggregates && c.repeats {
		c = u.newCompiler(s, checking)
		c.query(s)
	}
	for _, x := range c.seen {
		u.checked[x] = true
	}
	c.planColumns()
	u.faults.join(c.faults)
	c.q.meaning = meaningOf(c.meaning)
	if c.defersDedup() {
		return u.lowerDedup(s, c.q)
	}
	return c.q
}

func (u *compilation) newCompiler(s *syntax.Select, checking bool) *compiler {
	return &compiler{
		compilation: u,
		q: &Query{
			Source: s.From.Name, SourcePos: s.From.Pos, Into: defaultOutput, partitionKey: u.o.PartitionKey, partitionKeyAt: -1,
			limits: limits{shares: 1, key: maxKey, finite: u.o.Finite},
		},
		source: s.From, checking: checking, united: s.Parts > 0, branches: s.Branches,
		fields: map[string]int{}, groups: map[string]int{}, busy: map[string]bool{}, meaning: map[string]bool{},
		sharing: sharing{compiled: map[use]sharedCode{}, failed: map[use]error{}, explored: map[use]bool{}},
	}
}

// warn notes something that is legal and probably not meant.
func (c *compiler) warn(at syntax.Pos, text string) {
	c.addWarning(syntax.WarningAt(at, text))
}

// addWarning adds a warning, unless the query has it already.
func (c *compiler) addWarning(w syntax.Warning) {
	if !slices.Contains(c.q.Warnings, w) {
		c.q.Warnings = append(c.q.Warnings, w)
	}
}

// query compiles the clauses of a query.
func (c *compiler) query(s *syntax.Select) {
	q, o, before := c.q, c.o, c.work
	defer func() { q.limits.row = (c.work - before + 1) * nodeWork }()
	q.Source, c.bound = boundTo(o.Inputs, s.From.Name)
	if q.FromDevices = syntax.EqualNames(q.Source, DevicesSource); q.FromDevices {
		q.Source = DevicesSource
	}
	if o.Messages && syntax.EqualNames(s.From.Name, DevicesSource) {
		c.bound = false // an input of that name reads like the hub's own source
	}
	c.devices = o.holdsMessages(q.Source)
	q.bound, q.messages = c.bound, c.devices
	if s.Into != nil {
		q.Into, _ = boundTo(o.Outputs, s.Into.Name)
	} else {
		q.Into, _ = boundTo(o.Outputs, defaultOutput)
	}
	if s.Feed != nil {
		c.feed(s.Feed)
		return
	}
	if s.Operation != nil {
		c.operation(s)
		return
	}
	q.EmitFinal = s.Emit != nil
	if !c.checking {
		p := c.showing()
		p.Query(s)
		q.text = c.written(p)
	}
	c.refuse(s)
	if s.Input != nil {
		c.chain(s)
	}
	c.applied(s)
	for _, x := range s.Fits {
		q.fits = append(q.fits, c.compileExpr(x))
	}
	if s.From.Timestamp != nil {
		c.refuseAppliedTime(s.From)
		c.inTimestamp = true
		q.Timestamp, q.TimeColumn = c.compileExpr(s.From.Timestamp), c.timeColumn(s.From.Timestamp)
		c.inTimestamp = false
		q.timeReadsTwin = q.ReadsTwin() // of the other clauses, only APPLY has been compiled
	}
	for _, x := range s.From.Over {
		q.Over = append(q.Over, c.compileExpr(x))
	}
	if s.From.Dedup.Keys != nil && s.Input == nil {
		c.dedup(s.From.Dedup)
	}
	if s.Where != nil {
		q.Where = c.compileCondition(s.Where)
		q.equality = c.equality(s.Where)
		c.want(s.Where)
		c.noteEarliest(s)
	}
	c.faults.add(c.group(s))
	c.partitioned(s)
	c.selectList(s)
	c.noteKeyOutput(s)
	if s.Having != nil {
		c.aliases = map[string]syntax.Expr{}
		for _, item := range s.Items {
			if item.Alias != "" && !item.Added {
				c.aliases[strings.ToLower(item.Alias)] = item.Expr
			}
		}
		q.Having = c.compileCondition(s.Having)
		c.want(s.Having)
	}
	c.noteMentioned(s)
	if c.holds {
		c.faults.add(c.checkHeld(s))
	}
}

// holdsMessages reports whether the records of a source are the messages of devices.
func (o *Options) holdsMessages(topic string) bool {
	return o.Messages || syntax.EqualNames(topic, DevicesSource)
}

// boundTo returns the topic of a name in the text, and whether the options say it.
func boundTo(names map[string]string, name string) (topic string, bound bool) {
	if topic, bound = names[name]; bound {
		return topic, true
	}
	for n, topic := range names {
		if syntax.EqualNames(n, name) {
			return topic, true
		}
	}
	return name, false
}

// refuse reports the clauses of a query that can't run yet.
func (c *compiler) refuse(s *syntax.Select) {
	if s.Top != nil {
		c.faults.add(syntax.ErrorOf(errkind.NotSupported, s.Top.Pos, "",
			"TOP is not supported in a pipeline; rank the records of a window with CollectTop(n) OVER (ORDER BY …), "+syntax.OrPast))
	}
	c.refuseTableAsStream(s)
	if s.Emit != nil && s.Emit.Early {
		c.faults.add(syntax.Unsupported(s.Emit.Pos, "EMIT EARLY", "for frequent results over a long period, use a HoppingWindow with a short hop"))
	}
}
