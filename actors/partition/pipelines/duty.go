package pipelines

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// Run names one run of a pipeline: a definition with its state. During an edit, a pipeline has
// several runs.
type Run struct {
	Name   string
	Number uint64
}

// RunOf returns the run of a definition.
func RunOf(d *Definition) Run { return Run{d.Name, d.Run} }

// Duty says what one run does on one partition. Its bounds affect only what is written, never the
// state, so a replay need not know when they changed.
type Duty struct {
	// The run writes the rows whose times are in (After, Until], and none before First.
	After, Until, First windows.Tick
	// It writes the late records and the dead letters without a time for the offsets in [Takes, Gives).
	Takes, Gives int64
	// Inherits says that the previous run was given up at the offset Takes. The rows of a query
	// without state then go by that offset, and not by After.
	Inherits bool
	// Input from before the time History or the offset HistoryEnd is replayed by a backfill. Its rows
	// must not lead to actions.
	History    windows.Tick
	HistoryEnd int64

	// Start is the run's first offset, or -1 for the core's position. A core creates the run there
	// unless it has Begun before: the run would then repeat its rows.
	Start int64
	Begun bool
	// From the offset ArrivalFrom on, the run's arrival clock is at least Arrival, unless that is Unset.
	// The idle ticks of the queries whose IDs are in Heeds also move the clock. Both make a record
	// late for a new run if it was late for the old one, so that exactly one of them counts it.
	Arrival     windows.Tick
	ArrivalFrom int64
	Heeds       []string
	// LimitsLeadsFrom is [windows.Leads.From]. It affects the state, so it never changes during a run.
	LimitsLeadsFrom windows.Tick
	// Watermarks has the watermarks with which a partition begins that was added to the source, by the plan
	// of TIMESTAMP BY. They never change either.
	Watermarks map[string]windows.Tick

	// Edited says that the run recomputes the state of an earlier run, and References when that run
	// switched its reference data on other cores. A run that Backfills starts with the newest data instead.
	Edited, Backfills bool
	References        ReferenceHistory
	// Retimed says that the run's actors get other times for a record than those of the previous run did.
	// NextRetimed is the Retimed of the next run.
	Retimed, NextRetimed bool
	// FollowsAdjusting says that the previous run lacks the setting repair. Alone says that no previous
	// run is left. Both affect only marks.
	FollowsAdjusting, Alone bool
	// Single says that the run keeps its plan for one partition, although the source has gained more.
	Single bool
	// Restored says what the run had done before its hub was restored from a backup.
	Restored Restored
	// Partial has the rows for which a restore, an edit or a backfill lacks input, by the index of their query.
	// The run marks those rows in their headers, unless it SkipsPartial rows, as a backfill does.
	Partial      map[int]windows.Span
	SkipsPartial bool

	// Suspension is empty unless the migration has suspended the run. It is the cause.
	Suspension string

	Held     bool   // the run must stand still
	Outgoing bool   // the run is not the pipeline's newest
	Resumes  uint64 // changes when a user resumes the pipeline
}

// FullDuty is the duty of a pipeline's only run.
func FullDuty() Duty {
	return Duty{
		After: windows.Unset, Until: math.MaxInt64, First: windows.Unset, Gives: math.MaxInt64,
		History: windows.Unset, Start: -1, Arrival: windows.Unset, LimitsLeadsFrom: windows.Unset,
	}
}

func (d *Duty) writes(t windows.Tick) bool { return t > d.After && t <= d.Until && t >= d.First }
func (d *Duty) reports(offset int64) bool  { return offset >= d.Takes && offset < d.Gives }

// mutes reports whether a row with the time t is left to another run.
func (p *pipeline) mutes(t windows.Tick) bool {
	return p.duty != nil && !p.owesRow(t)
}

// owesRow reports whether the pipeline's duty, which must not be nil, includes the row with the time t.
func (p *pipeline) owesRow(t windows.Tick) bool {
	switch {
	case !p.duty.writes(t): // the row is outside the run's times
		return false
	case p.wroteBeforeBackup(t): // the row would be repeated
		return false
	case p.duty.SkipsPartial: // a partial row could replace a complete row
		return !p.beganWithoutInput(t)
	}
	return true
}

// beganWithoutInput reports whether the run began without some input of the row with the time t.
func (p *pipeline) beganWithoutInput(t windows.Tick) bool {
	if p.duty == nil || len(p.duty.Partial) == 0 {
		return false
	}
	return p.duty.Partial[p.selectAt].Has(t)
}

// mutesRecord reports whether the rows of the record at hand are left to another run.
func (p *pipeline) mutesRecord(r *partition.Record) bool {
	d, t := p.duty, p.env.Timestamp
	if d != nil && d.Inherits {
		return r.Offset < d.Takes || t > d.Until || t < d.First
	}
	return p.mutes(t)
}

// mutesLetter reports whether the dead letter or late record of a record is left to another run. The
// error of a row goes with the row, unless the old run has seen the record before the edit.
func (p *pipeline) mutesLetter(r *partition.Record, reason string) bool {
	switch d := p.duty; {
	case d == nil:
		return false
	case reason == partition.ReasonRowError || reason == partition.ReasonRowLarge:
		return r.Offset < d.Takes || p.mutesRecord(r)
	default:
		return !d.reports(r.Offset)
	}
}

// inputTime returns the input time of a row (see input_time.go), which is 0 for a row of a backfill.
func (p *pipeline) inputTime(at windows.Tick) windows.Tick {
	if d := p.duty; d != nil && (at < d.History || d.HistoryEnd > 0 && p.core.lane != nil && p.core.position <= d.HistoryEnd) {
		return 0
	}
	return at - p.core.inputAge
}

// heeds reports whether an idle tick for the pipelines with these tags also moves this one.
func (p *pipeline) heeds(named map[[8]byte]bool) bool {
	return p.duty != nil && slices.ContainsFunc(p.duty.Heeds, func(id string) bool {
		return len(id) >= 16 && named[[8]byte(pipelineKeyOf(0, id)[3:])]
	})
}

// Direct gives the core the duties of its runs; a run that is missing has the [FullDuty]. The core
// keeps the map.
//
// It must be called before the core is restored. Bounds apply at once. Runs are started and stopped
// by the next Switch.
func (c *Core) Direct(duties map[Run]*Duty) {
	c.duties = duties
	for _, p := range c.pipes {
		p.duty = duties[RunOf(&p.def)]
	}
	for _, l := range c.lanes {
		l.core.Direct(duties)
	}
}

func (c *Core) dutyOf(d *Definition) Duty {
	if duty := c.duties[RunOf(d)]; duty != nil {
		return *duty
	}
	return FullDuty()
}

// steer is the first half of a Switch. It creates, stops, starts and drops lanes, and returns the
// definitions that are left for the core itself.
func (c *Core) steer(defs []Definition, version uint64, refused map[string]string) (rest []Definition, changed bool, err error) {
	if len(c.lanes) == 0 && len(c.duties) == 0 && len(refused) == 0 {
		return defs, false, nil
	}
	running, old := map[Run][]*pipeline{}, map[Run]*lane{}
	for _, p := range c.pipes {
		if !p.suspended {
			running[RunOf(&p.def)] = append(running[RunOf(&p.def)], p)
		}
	}
	for _, l := range c.lanes {
		old[RunOf(&l.def)] = l
	}
	var lanes []*lane
	for _, d := range defs {
		run, duty := RunOf(&d), c.dutyOf(&d)
		stops := duty.Held || duty.Suspension != "" || refused[d.Name] != ""
		l, mine := old[run], running[run]
		c.regroup(mine, &d)
		if duty.Backfills && l == nil && len(mine) == 0 {
			c.forgetReferences(func(key string) bool { return strings.HasPrefix(key, d.Name+"/") })
		}
		switch {
		case l != nil && c.sameQueries(l.core.pipes, d):
			l.def = d
			delete(old, run)
		case stops && c.sameQueries(mine, d):
			l, err = c.park(d, mine)
			changed = true
		case duty.Start >= 0 && !duty.Begun && !c.sameQueries(mine, d):
			l, err = c.newLane(d, duty.Start)
			changed = true
		case stops, len(mine) == 0 && !duty.Inherits && c.awaitsActors(&d):
			l, err = c.newLane(d, c.position)
			changed = true
		default:
			rest = append(rest, d)
			continue
		}
		if err != nil {
			return nil, false, err
		}
		lanes = append(lanes, l)
		moved, err := l.direct(refused[d.Name])
		if err != nil {
			return nil, false, err
		}
		l.core.version, changed = version, changed || moved
	}
	for _, l := range old {
		for _, p := range l.core.pipes {
			c.drop(p.id)
		}
		if l.feed, changed = nil, true; err == nil {
			err = l.release()
		}
	}
	c.lanes = lanes
	return rest, changed, err
}

// regroup prepares the merging pipelines of a run whose other queries have begun to shuffle, because
// their source has gained partitions. The Switch keeps these pipelines, and adds the missing pipelines.
func (c *Core) regroup(pipes []*pipeline, d *Definition) {
	for _, p := range pipes {
		if c.o.Merges && (p.def.Regroup != d.Regroup || p.def.RegroupOver != d.RegroupOver) {
			p.def.Regroup, p.def.RegroupOver, p.lacks = d.Regroup, d.RegroupOver, true
		}
	}
}

// sameQueries reports whether pipelines are those that a definition has on this core.
func (c *Core) sameQueries(pipes []*pipeline, d Definition) bool {
	if len(pipes) > 0 && !slices.ContainsFunc(pipes, func(p *pipeline) bool { return p.def != d }) {
		return true
	}
	wanted, err := c.newPipelines(d, 0)
	return err == nil && len(wanted) == len(pipes) && !slices.ContainsFunc(wanted, func(w *pipeline) bool {
		return !slices.ContainsFunc(pipes, func(p *pipeline) bool { return p.id == w.id && p.meaning == w.meaning })
	})
}

// wanted returns why the lane is to stand still, given why its result topic refuses rows.
func (l *lane) wanted(refusal string) stopped {
	duty := l.duty()
	if l.halted && l.resumes == duty.Resumes {
		return stopped{duty.Held, l.cause, true, l.resumes}
	}
	return stopped{held: duty.Held, cause: cmp.Or(duty.Suspension, refusal)}
}

// direct stops or starts the lane, and reports whether anything has changed.
func (l *lane) direct(refusal string) (changed bool, err error) {
	changed = !l.settled(refusal)
	switch l.stopped = l.wanted(refusal); {
	case l.stopped != stopped{}:
		l.feed = nil
	default:
		err = l.start()
	}
	return changed, err
}

// settled reports whether direct would change nothing.
func (l *lane) settled(refusal string) bool {
	return l.stopped == l.wanted(refusal) && (l.feed != nil) == (l.stopped == stopped{})
}

// current returns the pipelines of the newest runs, also those in lanes, by name.
func (c *Core) current() []*pipeline {
	if len(c.lanes) == 0 && len(c.duties) == 0 {
		return c.pipes
	}
	all := slices.Clone(c.pipes)
	for _, l := range c.lanes {
		all = append(all, l.core.pipes...)
	}
	all = slices.DeleteFunc(all, func(p *pipeline) bool { return p.duty != nil && p.duty.Outgoing })
	slices.SortStableFunc(all, func(a, b *pipeline) int { return strings.Compare(a.def.Name, b.def.Name) })
	return all
}

// suspension returns why the pipeline is suspended, and whether it is.
func (p *pipeline) suspension() (cause string, suspended bool) {
	if l := p.core.lane; l != nil {
		return l.cause, l.cause != ""
	}
	return p.cause, p.suspended
}

// SameQueries reports whether two definitions have the same plans and settings, so that one can
// replace the other without any effect on state or rows.
func SameQueries(a, b *Definition) bool {
	plans := func(d *Definition) (hashes [][32]byte, err error) {
		queries, err := Compile(d, true)
		for _, q := range queries {
			hashes = append(hashes, d.Hash(q.Hash()+q.UnionHash()+meaningOf(q)))
		}
		slices.SortFunc(hashes, func(x, y [32]byte) int { return slices.Compare(x[:], y[:]) })
		return hashes, err
	}
	before, err := plans(a)
	if err != nil {
		return false
	}
	after, err := plans(b)
	return err == nil && slices.Equal(before, after)
}
