package conditions

import (
	"cmp"
	"slices"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// rule is one version of a rule as an evaluator runs it.
type rule struct {
	tracked  *tracker.Rule
	selector int // in Evaluator.selectors, or -1
	key      *derived
	time     *derived // nil if the rule uses the arrival time
	when     condition
	clear    condition
	members  []member // of the values

	inputs                    []input
	required                  []*windows.Value // the columns of the required inputs
	covered, occasional       bool             // see [tracker.Tracker.Cover]
	column                    int              // of the rule's cell in key.cells
	noData                    bool             // the tracker needs every observation
	maxAge                    windows.Tick     // of a remembered measurement that is still usable
	readsLatest, awaitsLatest bool

	memory               *memory           // nil unless the rule remembers fields
	remembered           []rememberedField // the fields of the memory that the rule reads
	remember, outOfOrder windows.Tick
	readsProperties      bool  // in the raising condition
	twinColumns          []int // in Evaluator.twinPaths; nil unless twin changes evaluate the rule

	applied  time.Time
	compiled *Compiled // nil if the rule cannot be compiled
	problems problems
}

// bound is an expression with its environment in the scanner. x is nil if there is no expression.
type bound struct {
	x   *expression
	env *sql.Env
}

// listener has the rules about silence that share a table of senders, and therefore a key.
type listener []*rule

// planner builds the scanner of an evaluator.
type planner struct {
	bound   []*bound
	derived map[derivedID]*derived
}

type derivedID struct {
	flag, text string
}

// Sync makes the evaluator run the rules that the tracker has now. It must be called after each change of
// those rules, and before the next record. The results of TwinPaths and Selectors may change with it.
//
// A rule that cannot be compiled sees no records, and says why in [Evaluator.Problems].
func (e *Evaluator) Sync() {
	previous, p := e.byName, &planner{derived: map[derivedID]*derived{}}
	e.byName, e.watching, e.listeners, e.selectors = map[string]*rule{}, nil, nil, nil
	for _, tracked := range e.tracker.Rules() {
		if tracked.Topic != e.topic {
			continue
		}
		r := previous[tracked.Name]
		if r == nil || r.tracked != tracked || !r.applied.Equal(tracked.Applied) {
			r = compileRule(tracked)
		}
		e.byName[tracked.Name] = r
		if r.compiled != nil {
			e.add(r, p)
		}
	}
	if e.deviceID = nil; e.topic != "" && len(e.watching) > 0 {
		c, _ := Compile(alarm.Rule{Topic: e.topic}) // only the constant default key
		e.deviceID = p.derive(c.key)
	}
	e.planHiddenDevice(p)
	e.scanner, e.twinPaths, e.properties = nil, nil, false
	if len(p.bound) > 0 {
		e.planScanner(p)
	}
	e.planMemories()
	e.planCoverage()
	e.planTwinChanges()
}

// planScanner gives the expressions their environments.
func (e *Evaluator) planScanner(p *planner) {
	for _, b := range p.bound {
		e.properties = e.properties || b.x.Query.Needs()&sql.NeedsProperties != 0
	}
	e.scanner = p.newScanner()
	e.twinPaths = e.scanner.TwinPaths()
	for _, r := range e.watching {
		r.inputs = inputsOf(&r.when)
		e.bindRemarks(r, &r.when)
		e.bindRemarks(r, &r.clear)
	}
}

func compileRule(tracked *tracker.Rule) *rule {
	r := &rule{tracked: tracked, applied: tracked.Applied, noData: tracked.NoData != ""}
	r.maxAge = cmp.Or(windows.Ticks(tracked.Spans().NoData), tracker.TooOld)
	var err error
	if r.compiled, err = Compile(tracked.Rule); err != nil {
		r.problems.fatal = "the rule cannot run: " + err.Error()
	} else if when := r.compiled.when; when != nil {
		r.covered = readsMessage(when)
		r.readsLatest = tracked.WatchesDevices() && (r.covered || tracked.Remember != "")
		r.awaitsLatest = r.readsLatest
	}
	return r
}

// add enters a compiled rule into the evaluator's lists.
func (e *Evaluator) add(r *rule, p *planner) {
	c := r.compiled
	r.key, r.selector = p.derive(c.key), -1
	if c.when == nil {
		at := slices.IndexFunc(e.listeners, func(l listener) bool { return l[0].tracked.Senders() == r.tracked.Senders() })
		if at < 0 {
			at, e.listeners = len(e.listeners), append(e.listeners, nil)
		}
		e.listeners[at] = append(e.listeners[at], r)
		return
	}
	if c.time != nil {
		r.time = p.derive(c.time)
	}
	if c.Devices != nil {
		if r.selector = slices.Index(e.selectors, r.tracked.Devices); r.selector < 0 {
			r.selector, e.selectors = len(e.selectors), append(e.selectors, r.tracked.Devices)
		}
	}
	r.when, r.clear = newCondition(c.when), newCondition(c.clear)
	p.bind(&r.when.bound)
	p.bind(&r.clear.bound)
	r.members = membersOf(&r.when, &r.clear)
	e.watching = append(e.watching, r)
}

func (p *planner) bind(b *bound) {
	if b.x != nil {
		p.bound = append(p.bound, b)
	}
}

// derive returns the value that all rules with the same key or time share. A nil x is the sender.
func (p *planner) derive(x *expression) *derived {
	var id derivedID
	if x != nil {
		id = derivedID{x.flag, x.text}
	}
	d := p.derived[id]
	if d == nil {
		d = &derived{bound: bound{x: x}}
		p.derived[id] = d
		p.bind(&d.bound)
	}
	return d
}
