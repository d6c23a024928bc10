package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// Records without a time arrive Step after one another, the first one Step after Start. They
// are thus in one window, whatever its size, as long as they are few.
const (
	Start = 946_684_800 * windows.Second // 2000-01-01T00:00:00Z
	Step  = windows.Millisecond
)

// DefaultMaxRows bounds the rows of a trial that does not say otherwise.
const DefaultMaxRows = 1_000_000

// ErrMemory is wrapped by the error of a trial whose rows or windows exceed Options.MaxBytes.
var ErrMemory = errors.New("the dry run needs too much memory")

// DefaultMaxBytes bounds the rows, and separately the windows, of a trial that does not say otherwise.
const DefaultMaxBytes = 1 << 30

// ErrOptions is wrapped by the errors of options that don't fit the definition.
var ErrOptions = errors.New("cannot complete the dry run of the query")

// Options say what runs over which records.
type Options struct {
	Definition pipelines.Definition
	// Inputs are the records of each source that the query names, in the order of their
	// arrival. Those of the hub's devices are called devices.
	Inputs map[string][]Record
	// Partitions is how many each source has; 0: one, in which any grouping is whole.
	Partitions int32
	// InOrder applies the records of each source in the order of their event times, so that
	// no policy finds one late. Their arrivals must be unset.
	InOrder bool
	// Live lets the clock run between the records too, so that [Row.Written] is when a hub would write the row.
	Live bool
	// Chains are the sources that other pipelines write.
	Chains []Chain
	// Until is how far the clock runs after the last record; what is open then gives no rows.
	// 0: until all windows have closed.
	Until windows.Tick
	// MaxRows is how many rows there may be, of all outputs and of what is put aside;
	// 0: DefaultMaxRows.
	MaxRows int
	// MaxBytes bounds the bytes of the rows that are held at one time, which with Watch are those
	// of one record or one tick of the clock. 0: DefaultMaxBytes.
	MaxBytes int
	// MaxState bounds the bytes of open windows; 0: DefaultMaxBytes.
	MaxState int64
	// Functions runs the user functions of the definition. One that exceeds a limit ends the trial.
	Functions execution.FunctionEngine
	// Schemas has the schemas of the definition's registry. An error of it ends the trial.
	Schemas payload.Schemas
	// State is what the actors start with.
	State []actor.View
	// ListeningSince is that of [pipelines.ActorOptions].
	ListeningSince func(windows.Tick) windows.Tick
	// Twin returns the binary device.Twin of the sender of a message, as of the message's arrival, or
	// nothing if the sender has no twin. nil: no sender has a twin.
	Twin func(*Record) []byte
	// Enrichments are added to the application properties of the devices' messages.
	Enrichments []twinhistory.Enrichment
	// Watch is told of what is written as it comes, which the result then lacks. An error of
	// it ends the trial.
	Watch func(*Progress) error
}

// Record is one record of a source.
type Record struct {
	// Arrival is when the log took the record. Unset: at its event time, or with the
	// record before it if that came later; without TIMESTAMP BY, Step after it.
	Arrival   windows.Tick
	Partition int32
	Offset    int64  // in the log, if the record comes from there; only Options.Twin may use it
	Key       []byte // the id of the device that sent it, in records of devices
	Payload   []byte
	Headers   []partition.Header
}

// Run applies the records of all sources in the order of their arrival, then lets the
// clock run until all windows have closed.
func Run(o Options) (*Result, error) { return RunContext(context.Background(), o) }

// RunContext is Run, but ends with the error of ctx as soon as ctx ends.
func RunContext(ctx context.Context, o Options) (*Result, error) {
	o.MaxBytes, o.MaxState = cmp.Or(o.MaxBytes, DefaultMaxBytes), cmp.Or(o.MaxState, DefaultMaxBytes)
	o.Partitions = max(o.Partitions, 1)
	if o.MaxRows == 0 {
		o.MaxRows = DefaultMaxRows
	}
	clock := new(windows.Unset)
	result := &Result{Outputs: map[string][]Row{}, definition: asRun(o.Definition).EnsureDefaults()}
	sources, merging, queries, err := assemble(&o, guide(o.Chains, clock), pipelines.ActorOptions{Log: result.log, ListeningSince: o.ListeningSince})
	if err != nil {
		return nil, err
	}
	r := &run{
		ctx: ctx, o: &o, sources: sources, merging: merging, spare: &partition.Effects{}, last: windows.MinTick, clock: clock,
		result: result, repairing: repairing{wait: result.definition.Late - o.Definition.Late},
	}
	result.sources, result.queries = sources, queries
	r.eachCore(func(c *pipelines.Core) { result.tables = append(result.tables, c.ActorTables()...) })
	for _, q := range queries {
		r.result.Outputs[q.Into] = nil
	}
	r.eachCore(func(c *pipelines.Core) { c.Interrupt(func() error { return r.within(c.Effects()) }) })
	if err := r.prepareTwins(); err != nil {
		return nil, err
	}
	if err := r.take(o.Inputs); err != nil {
		return nil, err
	}
	if err := r.startActors(); err != nil {
		return nil, err
	}
	for {
		s := r.earliest()
		if s == nil {
			err := r.finish()
			if err == nil {
				err = r.told(true)
			}
			r.result.Remarks = append(r.remarks(), r.repairing.remarks()...)
			return r.result, err
		}
		if err := r.apply(s); err != nil {
			return nil, err
		}
		if err := r.told(false); err != nil {
			return nil, err
		}
	}
}

// run is a trial under way.
type run struct {
	ctx     context.Context
	o       *Options
	sources []*source
	merging *pipelines.Core // of groups over several partitions, nil: there are none
	result  *Result
	rows    int
	held    int                // bytes of the rows in result
	fed     int                // bytes applied since the windows were measured
	applied int                // records
	spare   *partition.Effects // for the core that is asked next
	last    windows.Tick       // the newest arrival
	clock   *windows.Tick      // of the newest tick
	record  partition.Record   // that is applied
	twins   map[sender][]byte  // that the cores have

	repairing repairing
}

// take gives the sources their records, each with its arrival.
func (r *run) take(inputs map[string][]Record) error {
	var names []string
	used := map[string]bool{}
	for _, s := range r.sources {
		name, ok := nameAmong(s.name, inputs)
		if !ok {
			return fmt.Errorf("the query reads '%s', but no input has that name%.0w", s.name, ErrOptions)
		}
		used[name] = true
		names = append(names, s.name)
		s.records = slices.Clone(inputs[name])
		for i := range s.records {
			if p := s.records[i].Partition; p < 0 || p >= r.o.Partitions {
				return fmt.Errorf("record %d of the input '%s' is in partition %d, but the source has only %d partitions%.0w", i+1, s.name, p, r.o.Partitions, ErrOptions)
			}
		}
		s.arrive(r.ctx, r.o.InOrder, r.o.Twin)
		r.measureLag(s)
		if r.o.Definition.Repair > 0 {
			r.deliverPunctually(s)
		}
	}
	for name := range inputs {
		if !used[name] {
			return fmt.Errorf("the query does not read '%s'; it reads %s%.0w", name, strings.Join(names, ", "), ErrOptions)
		}
	}
	return nil
}

// nameAmong finds a name of a query among others, in any case if it is not there as it is.
func nameAmong[V any](name string, among map[string]V) (string, bool) {
	if _, ok := among[name]; ok {
		return name, true
	}
	found := ""
	for other := range among {
		if strings.EqualFold(name, other) && (found == "" || other < found) {
			found = other
		}
	}
	return found, found != ""
}

// earliest returns the source whose next record arrives first, nil when there is none.
func (r *run) earliest() *source {
	var first *source
	for _, s := range r.sources {
		if s.next < len(s.records) && (first == nil || s.records[s.next].Arrival < first.records[first.next].Arrival) {
			first = s
		}
	}
	return first
}

// apply gives the next record of a source to its core.
func (r *run) apply(s *source) error {
	rec := &s.records[s.next]
	if err := r.idle(rec.Arrival); err != nil {
		return err
	}
	s.places[rec.Partition] = append(s.places[rec.Partition], s.next)
	s.next++
	r.applied++
	core := s.cores[rec.Partition]
	r.last = max(r.last, rec.Arrival)
	core.Stamp(rec.Arrival, r.last)
	r.record = partition.Record{
		Offset: core.Position(), Arrival: rec.Arrival, ByLog: true, Key: rec.Key, Value: rec.Payload, Headers: rec.Headers,
	}
	if err := r.setTwin(core, rec); err != nil {
		return err
	}
	if err := core.Apply(&r.record); err != nil {
		return fmt.Errorf("cannot process record %d of the input '%s': %w", s.next, s.name, err)
	}
	if err := r.collect(core); err != nil {
		return err
	}
	if !payload.IsText(rec.Payload) {
		return r.measure(measureBytes) // it may be compressed, so its size says nothing
	}
	return r.measure(len(rec.Payload))
}

// finish runs the clock until all windows have closed. Its steps grow, so that windows of
// a year take a few of them and those of a second are not all emitted at once.
func (r *run) finish() error {
	longest := 1 << 28 * windows.Second // with the steps before it, 17 years
	if len(r.o.State) > 0 {
		longest <<= 3 // from Start to the timers of a starting state
	}
	if r.o.Until == 0 {
		r.endInput()
	}
	if err := r.idle(cmp.Or(r.o.Until, r.last+longest)); err != nil {
		return err
	}
	clock := max(r.last, *r.clock)
	if r.o.Until != 0 {
		// Who watches gets the rows bit by bit.
		for step := windows.Second; r.o.Watch != nil && clock+step < r.o.Until; step *= 2 {
			clock += step
			if _, err := r.tick(clock); err != nil {
				return err
			}
			if err := r.told(false); err != nil {
				return err
			}
		}
		_, err := r.tick(max(clock, r.o.Until))
		return err
	}
	for step := windows.Second; step <= longest; step *= 2 {
		clock += step
		if open, err := r.tick(clock); err != nil || !open {
			return err
		}
	}
	return fmt.Errorf("the dry run cannot finish because windows are still open at the simulated time %s%.0w", clock, ErrOptions)
}

// tick moves the clock of all cores, and reports whether any of them still has state.
func (r *run) tick(clock windows.Tick) (open bool, err error) {
	*r.clock = clock
	for _, s := range r.sources {
		idle := clock
		if slices.ContainsFunc(s.queries, func(q *sql.Query) bool { return q.Timestamp != nil }) {
			idle = r.idleClock(clock)
		}
		for _, core := range s.cores {
			if err := core.TickChains(clock); err != nil {
				return false, err
			}
			if err := core.Tick(idle, idle); err != nil {
				return false, err
			}
			if err := r.collect(core); err != nil {
				return false, err
			}
			if r.held > r.o.MaxBytes/4 { // make room for the rows of the next core
				if err := r.told(false); err != nil {
					return false, err
				}
			}
			open = open || core.Holds()
		}
	}
	return open || r.merging != nil && r.merging.Holds(), nil
}

// collect takes over what a core has written.
func (r *run) collect(core *pipelines.Core) error {
	if err := r.within(core.Effects()); err != nil {
		return err
	}
	if core.Effects().Empty() && !core.Sends() {
		return nil
	}
	e := core.Take(r.spare) // a core that sends partials says here how far it has come
	if e.Empty() {
		r.spare = e
		return nil
	}
	r.rows, r.held = r.rows+e.Len(), r.held+size(e)
	err := r.result.add(e, max(r.last, *r.clock))
	if err == nil && r.merging != nil {
		err = r.merge(e)
	}
	e.Reset()
	r.spare = e
	return err
}

// merge gives the partials among the outputs of a core to the one that merges them.
func (r *run) merge(e *partition.Effects) error {
	for i := range e.Len() {
		if out := e.Output(i); out.Topic == shuffleTopic {
			if err := r.merging.Apply(&partition.Record{Offset: r.merging.Position(), Key: out.Key, Value: out.Value}); err != nil {
				return err
			}
		}
	}
	r.fed += e.Bytes()
	r.spare = &partition.Effects{}
	return r.collect(r.merging)
}
