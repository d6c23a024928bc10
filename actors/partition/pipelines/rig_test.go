package pipelines

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
)

// rig runs a Pipelines core as its host does: commits, flushes at barriers,
// recovers from the store or, when that is lost, from the log alone. What a
// commit did not reach is gone after a crash.
type rig struct {
	between func() error // is called between the pieces of a step, and may return a killed

	t       testing.TB
	options Options
	budget  int64 // bytes; 0: no budget
	apart   bool  // no pipelines share a timeline
	core    *Core

	log     []partition.Record // the input, by offset
	defs    []Definition
	version uint64
	refused map[string]string
	duties  map[Run]*Duty
	earlier *EarlierRelease // whose state the cores adopt; nil: the hub is migrated

	journal []partition.Entry
	rows    []string // committed outputs
	last    *point   // newest checkpoint
	store   partitiontest.Memory
	saved   *point                 // of the store
	clocks  windows.Guard          // what the node's say; none: it is of a release that does not look
	sent    func(partition.Output) // gets each committed output; nil: nobody does
	other   partitiontest.Memory   // of a node that has owned the partition
	state   [][2][]byte            // the keys and values of stateTopic
	otherAt *point

	snapshots []partitiontest.Memory // by ID, minus one
	rounds    int                    // of snapshots
	expired   int64                  // the log starts here
	mayLose   bool

	cores int // how many were made
}

// point is what a checkpoint names.
type point struct {
	position int64
	journal  int // entries
	version  uint64
	clocks   []Clock
}

func newRig(t testing.TB, o Options, budget int64) *rig {
	r := &rig{t: t, options: o, budget: budget, store: partitiontest.Memory{}}
	r.options.DeadLetter, r.options.Late, r.options.Repairs = "dead", "late", "repairs"
	if o.Functions == nil {
		engine := udf.NewEngine()
		t.Cleanup(engine.Close)
		r.options.Functions = engine
	}
	r.fresh(0)
	return r
}

// cachingCompiler returns a function that calls Compile once for each valid definition.
func cachingCompiler() func(*Definition, bool) ([]*sql.Query, error) {
	type key struct {
		def    Definition
		single bool
	}
	compiled := map[key][]*sql.Query{}
	return func(d *Definition, single bool) (_ []*sql.Query, err error) {
		k := key{*d, single}
		if compiled[k] == nil {
			compiled[k], err = Compile(d, single)
		}
		return compiled[k], err
	}
}

// fresh makes a core with empty scratch space on the rig's store.
func (r *rig) fresh(position int64) {
	// Compiling is a large part of a recovery, so most cores share their queries, as the cores of a node do.
	// The first recovery and every eighth after it compile again, as a new process would.
	if r.cores == 0 || r.cores%8 == 1 {
		r.options.Compile = cachingCompiler()
	}
	r.cores++
	o := r.options
	o.State, o.Actors.TopicPrefix = r.store, stateTopic
	o.Snapshots = SnapshotOptions{Load: r.loadSnapshot}
	o.PieceBytes = cmp.Or(o.PieceBytes, 3*workBytes)
	o.Pause = func(mayCommit bool) error {
		if !mayCommit || r.between == nil {
			return nil
		}
		return r.between()
	}
	if r.budget > 0 {
		o.Budget, o.Scratch = windows.NewBudget(r.budget), partitiontest.MemoryScratch{Memory: partitiontest.Memory{}}
	}
	r.core = New(o, position)
	r.core.Effects().Pool = partitiontest.SmallChunks{}
	r.core.Direct(r.duties)
	r.core.BeginAdoption(r.earlier)
}

func (r *rig) check(err error) {
	if err != nil {
		r.t.Helper()
		r.t.Fatal(err)
	}
}

func (r *rig) apply(rec partition.Record) {
	r.t.Helper()
	if rec.Offset == int64(len(r.log)) {
		r.log = append(r.log, rec)
	}
	r.feed(rec)
}

// feed applies a record and destroys its bytes, which the core must not keep.
func (r *rig) feed(rec partition.Record) {
	rec.Key, rec.Value = slices.Clone(rec.Key), slices.Clone(rec.Value)
	if r.apart {
		r.core.sharing.retryIn = -1
	}
	for r.recovers(r.core.Apply(&rec)) {
		r.look(r.clocks)
	}
	partitiontest.Scribble(rec.Key, rec.Value)
}

// look tells the core what the clocks say.
func (r *rig) look(g windows.Guard) {
	if r.clocks = g; g != (windows.Guard{}) {
		r.core.Stamp(g.Idle, g.Wall)
	}
}

func (r *rig) tick(a windows.Tick) {
	r.t.Helper()
	if r.recovers(r.core.Tick(a, a)) {
		r.tick(a)
	}
}

// killed is the error by which a test crashes the core in the middle of a step.
type killed struct{ store ending }

func (killed) Error() string { return "killed" }

// recovers checks the outcome of a step. If the core was killed, it recovers and reports true.
func (r *rig) recovers(err error) bool {
	if err == nil {
		return false
	}
	r.t.Helper()
	k, ok := errors.AsType[killed](err)
	if ok {
		r.crash(k.store)
	} else {
		r.check(err)
	}
	return ok
}

func (r *rig) commit() {
	r.t.Helper()
	e := r.core.Take(&partition.Effects{Pool: partitiontest.SmallChunks{}})
	r.commitState(e)
	r.journal = append(r.journal, e.Journal...)
	if r.sent == nil {
		r.rows = append(r.rows, partitiontest.Lines(e)...)
	} else {
		for i := range e.Len() {
			r.sent(e.Output(i))
		}
	}
	clocks, version := r.core.Clock()
	r.last = &point{position: r.core.Position(), journal: len(r.journal), version: version, clocks: clocks}
}

func (r *rig) flush() {
	r.t.Helper()
	for _, t := range r.core.ActorTables() {
		t.Synced.Offset = int64(len(r.state))
	}
	r.commit()
	r.check(r.core.Save(partitiontest.MemoryBatch(r.store)))
	r.saved = r.last
}

// plans makes the pipelines those of defs, as a barrier.
func (r *rig) plans(defs []Definition, refused map[string]string) {
	r.t.Helper()
	r.version++
	r.defs, r.refused = defs, refused
	r.change()
}

func (r *rig) change() {
	r.t.Helper()
	r.flush()
	r.look(r.clocks)
	same := r.core.Runs(r.defs) && len(r.refused) == 0
	changed, err := r.core.Switch(r.defs, r.version, r.refused)
	r.check(err)
	r.fillTables()
	if changed && same {
		r.t.Error("a core that ran the pipelines already was changed")
	}
	if changed {
		r.commit()
	}
}

// ending is what becomes of the store in a crash.
type ending int

const (
	kept  ending = iota
	lost         // it is empty
	moved        // the partition goes to another node and its older store
)

// crash throws the core away and recovers.
func (r *rig) crash(e ending) {
	r.t.Helper()
	r.core.Close()
	switch e {
	case lost:
		r.store, r.saved = partitiontest.Memory{}, nil
	case moved:
		r.store, r.saved, r.other, r.otherAt = r.other, r.otherAt, r.store, r.saved
		if r.store == nil {
			r.store = partitiontest.Memory{}
		}
	}
	r.fresh(0)
	if r.last == nil {
		r.change()
		return
	}
	from, journal := int64(0), 0
	var err error
	r.core.Recover(r.recovery())
	if r.saved != nil {
		from, journal = r.saved.position, r.saved.journal
		r.core.Skip(from)
		err = r.core.Resume(r.defs, r.last.version, r.last.clocks, r.saved.clocks)
		if r.core.RebuiltSome() {
			from, journal = r.core.Position(), 0
			r.core.Schedule(from)
		}
	} else {
		from, err = r.core.Rebuild(r.defs, r.last.version, r.last.clocks, r.last.position)
		r.core.Schedule(from)
	}
	r.check(err)
	var entries []partition.Entry
	for _, e := range r.journal[journal:r.last.journal] {
		if e.Position >= from {
			entries = append(entries, e)
		}
	}
	r.core.Suppress(true)
	for o := from; o <= r.last.position; o++ {
		for len(entries) > 0 && entries[0].Position <= o {
			r.check(r.core.Replay(entries[0]))
			entries = entries[1:]
		}
		if o < r.last.position {
			r.feed(r.log[o])
		}
	}
	if e := r.core.Effects(); !e.Empty() {
		r.t.Fatalf("a suppressed replay had effects: %q", partitiontest.Lines(e))
	}
	r.core.Suppress(false)
	r.check(r.core.Check(r.last.clocks))
	r.fillTables()
	if !r.core.Unfinished() {
		r.change()
		return
	}
	_, err = r.core.SuspendRefused(r.refused)
	r.check(err)
	r.recovers(r.core.RepeatTick())
}
