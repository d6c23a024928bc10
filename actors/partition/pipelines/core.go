package pipelines

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// Options configure a Pipelines core.
type Options struct {
	Source          string // name of the input topic; "": whatever the queries read
	Partition       int32
	SinglePartition bool // the source has no other
	FromDevices     bool // the source is the hub's device log
	Messages        bool // the source is the input of a pipeline module, whose records are like those of the device log
	ProducerTime    bool // timestamps may come from producers: see guard.go
	LogTime         bool // but the topic has the log set them, as far as the host knows

	State   windows.State   // what the last Save left; read only
	Scratch windows.Scratch // for closed slices that the budget leaves no memory for
	Budget  *windows.Budget

	DeadLetter string // topic of refused records
	Late       string // topic of late, out-of-order and early records
	Repairs    string // topic of marks; "": they are not written
	MaxRow     int    // bytes of key and value; 0: 900 KiB

	// Shuffles are the topics of partials, by Definition.Shuffle, and each has ShufflePartitions.
	// Partitions is how many the source has. Merges says that the source is one of those topics.
	Shuffles                      []string
	ShufflePartitions, Partitions int32
	Merges                        bool

	// Pause is called in the middle of a step, after about PieceBytes of output or as much work: see
	// pieces. If mayCommit is set, Pause may call Take, Clock and the methods that only report. An
	// error ends the step, and the core must then be thrown away. nil: the core never pauses.
	Pause      func(mayCommit bool) error
	PieceBytes int64
	// Deleted reports whether the next Switch will drop a run, which then need not finish a long step.
	// It may be nil.
	Deleted func(Run) bool
	// Stamp returns the stamp of a query by its index in a run. It affects only headers, and may be nil.
	Stamp func(run Run, query int) rowid.Stamp
	// Lost returns the arrival times whose records a query's source has lost in restores. It affects only headers, and may be nil.
	Lost func(leaf *sql.Query) []windows.Span

	// Compile is [Compile], or what has its queries already: cores can share them. nil: Compile.
	Compile func(d *Definition, singlePartition bool) ([]*sql.Query, error)

	// Functions runs user functions. nil: each call of one is an error of its row.
	Functions execution.FunctionEngine

	// Reference returns a version of the reference data of a key, or nil if the hub has deleted that
	// version. It is needed only for pipelines that have references.
	Reference func(key string, id uint64) (*sql.Table, error)

	// Guide is needed only for chains of pipelines.
	Guide Guide

	// Births is needed only for pipelines that read Sparkplug.
	Births BirthStore
	Actors ActorOptions

	Snapshots SnapshotOptions

	// Schemas is needed only for pipelines with a schema registry.
	Schemas SchemaFinder
}

// Core keeps the windows of all queries over one partition of one source.
// A record is scanned once for all queries that read the same format.
type Core struct {
	o            Options
	pipes        []*pipeline // by name
	scanner      *sql.Scanner
	position     int64
	version      uint64   // of the settings that the pipelines are of
	dropped      []string // IDs of the pipelines whose state the next Save deletes
	effects      *partition.Effects
	suppressed   bool
	rested       bool // nothing has come since the core was restored: see tell
	unsaved      int64
	unsavedBytes int64 // that operators will write in the next Save
	envelope     sql.Envelope
	headers      *partition.Record // at hand, for property
	property     func(name string) (string, bool)
	properties   iter.Seq2[string, string]
	system       func(header string) string
	tuples       []byte                    // scratch of Touch
	touchKeys    [windows.TouchKeys][]byte // slices of tuples; a local array would escape to the heap
	stamp        windows.Tick              // arrival of what is read now, for pipelines with arrival read
	stamps       bool                      // there are such pipelines
	guard        guard
	event        partition.Record // of several in a record
	shuffled     shuffled         // scratch of merge
	sharing      sharing
	rare         rareRows
	twins        twinState
	references   references
	watches      []*watch // nil: nobody looks at a pipeline
	other        bool     // the payload at hand names another device than its sender
	inspects     bool     // the current event is checked for two series
	series       seriesWatch
	inputAge     windows.Tick // of the newest record: see inputAgeOf
	incomplete   bool         // the current record has HeaderIncomplete
	row          sourceRow
	marks        marks.Set // since the last Take
	losses       marks.Set // since the last TakeLosses
	recovery     Recovery
	adopting     *EarlierRelease // nil in the core of a lane

	// Of runs that are behind the core's position, or write only some of their rows: see lane.
	lanes   []*lane
	lane    *lane // that this core belongs to; nil: it is a main core
	duties  map[Run]*Duty
	due     []due
	rebuilt bool // see RebuiltSome

	// Of payloads that are more than one plain JSON object: see format.
	decoder        payload.Decoder
	formats        []*format // nil: all pipelines read JSON
	only           *format   // in which the current record is being read; nil: it concerns all
	badCompression bool      // the current record has a dead letter about its compression
	badSparkplug   bool      // the current record has a dead letter from a pipeline that reads Sparkplug
	learns         bool      // a pipeline reads Sparkplug
	births         birthTables

	actors    actorTables
	hasActors bool // among pipes

	// Of pipelines that idle apart: see idling.
	byLog    bool         // the log has set the timestamp of the newest record
	recorded windows.Tick // greatest arrival of a record
	rose     bool         // recorded has risen since the last tick
	roseAt   windows.Tick // wall clock at the first tick after that
	pace     pace

	// Scratch of pipeline.add: one for all pipelines stays in the processor's cache.
	groupKey []byte
	args     []windows.Value

	stepping []*pipeline // with user functions, that have taken part in the current step: see calls

	// Of steps that are committed in pieces.
	pieces     *pieces
	letters    tally // of the dead letters that belong to no pipeline
	unfinished Cause // see Unfinished
	divided    bool  // finishStep has to clean up after pieces

	applied applied    // of the event that a pipeline is making rows of
	unread  yield      // counts the events of the current record that no pipeline can read
	omitted []*letters // where events of the current record have no dead letter yet

	// What the newest Tick said, until a record comes. It closed no window, so that
	// nothing but the figures shows it.
	quiet, quietRead windows.Tick
}

// New returns a core without pipelines at a position.
func New(o Options, position int64) *Core {
	if o.MaxRow == 0 {
		o.MaxRow = execution.MaxRow
	}
	if o.Compile == nil {
		o.Compile = Compile
	}
	c := &Core{o: o, position: position, effects: &partition.Effects{}, stamp: windows.Unset, quiet: windows.Unset, quietRead: windows.Unset}
	c.pieces = &pieces{}
	c.byLog, c.recorded = o.LogTime, windows.Unset
	c.property = func(name string) (string, bool) { return propertyOf(c.headers, c.readsMessages(), name) }
	c.system = c.systemProperty
	c.properties = func(yield func(name, value string) bool) { eachProperty(c.headers, c.readsMessages(), yield) }
	c.rescan()
	return c
}

// rescan builds the scanner for the present pipelines.
func (c *Core) rescan() {
	slices.SortStableFunc(c.pipes, func(a, b *pipeline) int { return strings.Compare(a.def.Name, b.def.Name) })
	c.stamps, c.sharing = false, sharing{alone: c.pipes}
	c.formats, c.learns = formatsOf(c.pipes), slices.ContainsFunc(c.pipes, (*pipeline).readsSparkplug)
	for _, p := range c.pipes {
		c.stamps, p.duty = c.stamps || p.def.Arrival == "read", c.duties[RunOf(&p.def)]
	}
	for _, l := range c.lanes {
		c.stamps = c.stamps || l.def.Arrival == "read"
	}
	queries := make([]*sql.Query, len(c.pipes))
	for i, p := range c.pipes {
		queries[i] = p.query
	}
	var others []*reader
	for _, p := range c.pipes {
		for i := range p.others {
			others, queries = append(others, &p.others[i]), append(queries, p.others[i].query)
		}
	}
	c.scanner = sql.NewScanner(queries...)
	c.decoder.Project(c.scanner.Paths())
	for i, p := range c.pipes {
		p.env = c.scanner.Env(i)
	}
	for i, r := range others {
		r.env = c.scanner.Env(len(c.pipes) + i)
	}
	c.listSenders()
	c.planTwins()
	c.bindReferences()
	c.bindActors()
	for _, p := range c.pipes {
		p.bindFunctions()
		p.bindRemarks()
	}
	c.guard.limit = c.limit()
}

// Position returns the offset of the first record that is not completely applied.
func (c *Core) Position() int64 {
	if c.midStep() {
		return c.pieces.position
	}
	return c.position
}

// Skip moves past offsets that hold no data records.
func (c *Core) Skip(next int64) { c.position = max(c.position, next) }

// Suppress turns outputs off while committed input is replayed.
func (c *Core) Suppress(on bool) {
	c.rested = true
	if c.suppressed = on; on {
		return
	}
	if c.births.checked { // a standby copy takes over
		c.births.byID = nil
	}
	for _, p := range c.pipes { // the rows of a replay are no rows
		if p.stamped() {
			c.stamp = max(c.stamp, p.timeline.Arrival())
		}
		for _, n := range p.nodes {
			n.closed.forget(n.passed())
		}
	}
}

// Suppressed reports whether the core replays committed input.
func (c *Core) Suppressed() bool { return c.suppressed }

// Effects returns what was effected since the last Take.
func (c *Core) Effects() *partition.Effects { return c.effects }

// Take returns the effects so far and goes on with next.
func (c *Core) Take(next *partition.Effects) *partition.Effects {
	paused := c.pieces.core // this core, or that of a lane
	if paused != nil {
		paused.commitPiece()
	}
	if !c.suppressed && !c.rested {
		for _, p := range c.pipes {
			p.tell()
		}
	}
	for _, l := range c.lanes {
		l.tell()
	}
	if !c.suppressed {
		c.writeMarks()
	}
	c.tidyBirths()
	for _, t := range c.actors.list {
		t.Flush()
	}
	e := c.effects
	c.effects, c.rare.found = next, false
	if paused != nil {
		paused.effects = next
	}
	return e
}

// Unsaved counts the records since the last Save. It counts more if operators have stored large
// rows, because a Save collects those in memory.
func (c *Core) Unsaved() int64 { return max(c.unsaved, c.unsavedBytes/bytesPerRecord) }

// bytesPerRecord is the amount of stored rows that counts as one unsaved record.
const bytesPerRecord = 80

// Apply handles the record at the core's position. An error means that state
// could not be read or spilled; the core must be thrown away, but for partition.ErrPlans
// and partition.ErrWait.
func (c *Core) Apply(r *partition.Record) error {
	if c.twins.table != nil && c.AwaitsTwins(r.Offset) {
		return partition.ErrWait
	}
	if c.formats != nil && !c.o.Merges {
		if err := c.findSchemas(r); err != nil {
			return err
		}
	}
	if c.rested = c.suppressed; len(c.due) > 0 {
		if err := c.passDue(r.Offset); err != nil {
			return err
		}
	}
	if len(c.references.ahead) > 0 {
		if err := c.passReferences(r.Offset); err != nil {
			return err
		}
	}
	c.beginStep(r.Offset, nil)
	err := c.finishStep(c.applyRecord(r))
	if c.incomplete {
		c.passOnIncomplete(r)
	}
	return err
}

func (c *Core) applyRecord(r *partition.Record) error {
	if c.o.Merges {
		err := c.merge(r)
		if !errors.Is(err, partition.ErrPlans) {
			c.position = r.Offset + 1
			c.unsaved++
		}
		return err
	}
	if r.Arrival > c.guard.limit {
		c.ahead(r)
	}
	if c.o.ProducerTime {
		c.noteArrival(r)
	}
	c.position = r.Offset + 1
	c.quiet, c.quietRead = windows.Unset, windows.Unset
	c.unsaved++
	if c.learns {
		if err := c.learnBirth(r); err != nil {
			return err
		}
	}
	if c.sharing.retryIn >= 0 {
		if err := c.attempt(r.Offset); err != nil {
			return err
		}
	}
	if len(c.sharing.shared) == 0 && !slices.ContainsFunc(c.pipes, func(p *pipeline) bool { return p.reads(r.Offset) }) {
		return nil
	}
	if !c.describe(r) {
		if err := c.pass(r); err != nil || !c.hasActors {
			return err
		}
		return c.endDevices(r)
	}
	if c.twins.table != nil {
		if err := c.findSender(r); err != nil {
			return err
		}
	}
	if len(r.Value) == 0 && c.envelope.Readings == nil {
		return c.readEmpty(r)
	}
	if c.formats != nil {
		return c.readFormats(r)
	}
	return c.readJSON(r)
}

// describe fills in the envelope; it reports false when the record is no
// pipeline's or was refused. Either way its arrival counts.
func (c *Core) describe(r *partition.Record) bool {
	e := &c.envelope
	*e = sql.Envelope{} // filled in place: a composite literal would be built elsewhere and copied
	e.Enqueued, e.Processed, e.Partition, e.Key, e.Offset = r.Arrival, r.Arrival, c.o.Partition, r.Key, r.Offset
	e.Property, e.Properties, e.System = c.property, c.properties, c.system
	c.headers, c.series.hasTopic = r, false
	if !c.readsMessages() {
		c.row.read(r, e)
		c.inputAge = inputAgeOf(r)
		c.incomplete = len(r.Headers) > 0 && isIncomplete(r) && c.row.correction != repaired // no live row counts a repaired row
	} else {
		if kind := r.Header(device.HeaderKind); len(kind) > 0 && string(kind) != device.KindTelemetry {
			return false
		}
		e.DeviceID = partition.Text(r.Key)
		for i := range r.Headers {
			h := &r.Headers[i]
			switch h.Key {
			case device.HeaderModule:
				e.ModuleID = partition.Text(h.Value)
			case device.HeaderGeneration:
				e.GenerationID = partition.Text(h.Value)
			case device.HeaderBag:
				bag := device.Bag(partition.Text(h.Value))
				e.MessageID, e.CorrelationID = bag.IDs()
				c.series.hasTopic = bag.HasTopic()
			case device.HeaderReadings:
				payload.SetReadings(e, h.Value)
			}
		}
	}
	if len(r.Value) == 0 && e.Readings == nil && !c.readsEmpty() {
		if !c.skipTombstone(r) {
			c.refuse(r, partition.ReasonEmpty, noPayload)
		}
		return false
	}
	return true
}

// refuse sends a record that no pipeline can read to the dead letters, once.
func (c *Core) refuse(r *partition.Record, reason, detail string) {
	if c.countRefused(r, reason, detail); c.reportedElsewhere(r.Offset) {
		return
	}
	c.deadLetter(&c.letters, &c.unread.of(r).letters, r, partition.Refusal{Reason: reason, Detail: detail})
}

// Stamp says that what is applied from now on is read at wall time now, when the
// idle clock would stand at idle. The former counts, and is journaled, for
// pipelines whose arrival is the first read (semantics 1.2); both are looked at
// when a producer's timestamp lies ahead (1.2a).
func (c *Core) Stamp(idle, now windows.Tick) {
	c.guard.next = windows.Guard{Wall: now, Idle: idle}
	if len(c.watches) > 0 {
		c.watching(now)
	}
	repeats := c.unfinished.Kind == partition.EntryArrival
	if repeats { // the record has been read before
		now = c.unfinished.Time
	}
	if c.stamps && (repeats || now > c.stamp && !c.Unfinished()) {
		c.stamp = now
		c.effects.Journal = append(c.effects.Journal, partition.Entry{Position: c.position, Kind: partition.EntryArrival, Time: now})
	}
}

// Tick advances the arrival clock of an idle partition to a, and to wall where
// arrival is the first read. It is journaled only where it closes a window: an
// advance that closes none is not observable, since the next record brings an
// arrival of its own.
func (c *Core) Tick(a, wall windows.Tick) error {
	c.rested = c.suppressed
	if c.Unfinished() { // the partition is idle, so compaction has removed the record of that step
		c.forgetPieces()
	}
	if c.o.Merges {
		return c.rest() // time is what the upstreams say
	}
	c.quiet, c.quietRead = a, wall
	var recorded, read bool
	for _, p := range c.pipes {
		if p.stamped() {
			read = read || p.due(wall)
		} else {
			recorded = recorded || p.due(a)
		}
	}
	for _, e := range [...]struct {
		due   bool
		entry partition.Entry
	}{
		{recorded, partition.Entry{Position: c.position, Kind: partition.EntryIdle, Time: a}},
		{read, partition.Entry{Position: c.position, Kind: partition.EntryIdleRead, Time: wall}},
	} {
		if !e.due {
			continue
		}
		if err := c.tick(e.entry); err != nil {
			return err
		}
	}
	return c.rest()
}

// Replay applies one journal entry. An idle advance moves every pipeline, also
// those that it closes no window of: which ones it did close would depend on
// windows that a rebuild leaves out.
func (c *Core) Replay(e partition.Entry) error {
	if err := c.passDue(e.Position - 1); err != nil {
		return err
	}
	c.unsaved++ // the journal expires too
	switch e.Kind {
	case partition.EntryIdle, partition.EntryIdleRead:
		c.beginStep(e.Position, new(e))
		return c.finishStep(c.idleAll(e))
	case partition.EntryArrival:
		c.stamp = max(c.stamp, e.Time)
		return nil
	case partition.EntryGuard:
		return c.judgeBy(e)
	case partition.EntryIdleOf:
		c.beginStep(e.Position, new(e))
		return c.finishStep(c.idleOf(e))
	case partition.EntryChain, partition.EntryUnchain:
		c.beginStep(e.Position, new(e))
		return c.finishStep(c.replayChain(e))
	case partition.EntryReference:
		return c.replayReference(e)
	case partition.EntryRules:
		return nil // only earlier releases write it, and all input has one meaning now
	case partition.EntryResume:
		for _, p := range c.pipes {
			if p.id == string(e.Payload) && p.from == e.Position && p.reads(e.Position) {
				if err := c.part(); err != nil {
					return err
				}
				return p.restart()
			}
		}
		return nil
	case partition.EntryPlans, partition.EntrySuspend, partition.EntryGap:
		return nil // their outcome stands in the checkpoint
	}
	return fmt.Errorf("cannot recover the pipelines: the recovery journal has an entry of the unknown kind %d at offset %d; upgrade this node", e.Kind, e.Position)
}
