package intake

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// maxQuickBody is the largest message that a driver reads on a goroutine that serves many connections.
// With each, the work can grow with the square of the size, because every element inherits the outer members.
const maxQuickBody, maxQuickEach = 16 << 10, 512

// maxKeptBuffer is the largest buffer that a pooled batch keeps.
const maxKeptBuffer = 64 << 10

// Twins is the part of [registry.Registry] that an intake uses.
type Twins interface {
	Partitions() int32
	PartitionOf(deviceID string) int32
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	TwinsChangedSince(ctx context.Context, p int32, position int64) (registry.ChangedTwins, error)
}

// Options configure an [Intake]. All fields but Registerer are required.
type Options struct {
	Types  func() *catalog.Set
	Twins  Twins
	Values Values
	// Run runs a call of a JavaScript decoder, and returns the CPU time that the call took.
	Run func(*sql.UserCall) (windows.Value, time.Duration, error)
	// Now returns the node's clock, and the timestamp that a record would get.
	Now func() (at, stamp time.Time)
	// Sleep waits for a duration, and reports false if ctx ends first.
	Sleep func(ctx context.Context, d time.Duration) bool
	// CacheBytes limits the memory for senders.
	CacheBytes int64
	Registerer prometheus.Registerer
}

// Intake implements [registry.Drivers]. It is safe for concurrent use.
type Intake struct {
	o        Options
	senders  *senders
	decoders *decoders
	usage    *usage
}

var _ registry.Drivers = (*Intake)(nil)

// New returns an intake. The caller must close it.
func New(o Options) *Intake {
	in := &Intake{o: o, usage: newUsage(o.Registerer)}
	in.senders, in.decoders = newSenders(&in.o, in.usage), newDecoders(&in.o)
	return in
}

// Close waits for the intake's goroutines.
func (in *Intake) Close() { in.senders.close() }

// Active implements [registry.Drivers].
func (in *Intake) Active() bool { return len(in.o.Types().Entries) > 0 }

// TwinChanged implements [registry.Drivers].
func (in *Intake) TwinChanged(ref device.Ref) { in.senders.invalidate(ref) }

// TypesChanged discards the statistics of deleted and replaced types. Call it after each change of the settings.
func (in *Intake) TypesChanged(s *catalog.Set) {
	if in.usage.keep(s); len(s.Entries) == 0 {
		in.senders.clear()
	}
}

// Read implements [registry.Drivers].
func (in *Intake) Read(ctx context.Context, m *registry.Telemetry, contents []registry.Content, wait bool) (registry.Readings, error) {
	now, stamp := in.o.Now()
	from, err := in.senders.find(ctx, m, now, wait)
	if from.t == nil {
		return nil, err
	}
	if !wait && slices.ContainsFunc(contents, from.t.isSlow) {
		return nil, registry.ErrWouldWait
	}
	b, _ := from.t.batches.Get().(*batch)
	if b == nil {
		b = &batch{in: in, reader: driver.NewReader(from.t.Compiled)}
	}
	b.from, b.stamp = from, stamp
	b.calls = calls{decoders: in.decoders, ctx: ctx, sender: from.sender, relayed: m.Channel == registry.Relay, wait: wait}
	b.message = driver.Message{
		Sender: device.Ref{Device: m.DeviceID, Module: m.ModuleID}, Arrival: windows.TickOf(stamp), Twin: from.twin,
	}
	for _, c := range contents {
		if len(b.buffer) > registry.MaxHeldReadings {
			b.Release(false)
			return nil, registry.ErrReadSingly
		}
		if b.read(c); b.calls.err != nil {
			err := b.calls.err
			b.Release(false)
			return nil, err
		}
	}
	b.readings = slices.Clone(b.buffer) // the log keeps the bytes until it has written them
	return b, nil
}

// batch is the readings of some messages of one sender. Each type has a pool of batches.
type batch struct {
	in     *Intake
	reader *driver.Reader

	from    resolved
	stamp   time.Time
	calls   calls
	message driver.Message

	buffer, readings device.Readings
	ends             []int // of each message's readings
	drivers          []int // of each message
	problems         []device.DriverProblem
}

func (b *batch) read(c registry.Content) {
	b.message.Body, b.message.Bag = c.Body, device.Bag(c.Bag)
	buffer, index, problems := b.reader.Read(b.buffer, &b.message, &b.calls)
	b.buffer, b.ends, b.drivers, b.problems = buffer, append(b.ends, len(buffer)), append(b.drivers, index), append(b.problems, problems...)
	if t, ok := b.reader.Clock(); ok {
		b.from.sender.clockOffset.Store(t.Millis() - b.stamp.UnixMilli())
		b.from.sender.clockSeen.Store(b.stamp.UnixMilli())
	}
}

// Of implements [registry.Readings].
func (b *batch) Of(i int) device.Readings {
	from := 0
	if i > 0 {
		from = b.ends[i-1]
	}
	return b.readings[from:b.ends[i]:b.ends[i]]
}

// Release implements [registry.Readings].
func (b *batch) Release(appended bool) {
	t := b.from.t
	if appended && len(b.drivers) > 0 {
		t.count(b.drivers)
		b.from.sender.used(t, b.drivers[len(b.drivers)-1], b.stamp)
		if len(b.problems) > 0 {
			b.in.usage.note(t, b.message.Sender, b.problems, b.stamp)
		}
	}
	if cap(b.buffer) <= maxKeptBuffer {
		*b = batch{in: b.in, reader: b.reader, buffer: b.buffer[:0], ends: b.ends[:0], drivers: b.drivers[:0], problems: b.problems[:0]}
		t.batches.Put(b)
	}
}

// activeType is a type with what this node keeps for it. An edit of the type makes a new activeType.
type activeType struct {
	*catalog.Entry
	batches  sync.Pool
	messages []prometheus.Counter       // by driver; the first is for messages without a driver
	problems map[problemKey]*ProblemRow // guarded by usage.mu; nil once the type is replaced
}

// isSlow reports whether reading a message could hold up other connections.
func (t *activeType) isSlow(c registry.Content) bool {
	hasEach := func(d definition.Driver) bool { return d.Each != "" }
	return len(c.Body) > maxQuickBody || (len(c.Body) > maxQuickEach && slices.ContainsFunc(t.Type.Drivers, hasEach))
}

func (t *activeType) count(drivers []int) {
	for len(drivers) > 0 {
		n := 1
		for n < len(drivers) && drivers[n] == drivers[0] {
			n++
		}
		t.messages[drivers[0]+1].Add(float64(n))
		drivers = drivers[n:]
	}
}
