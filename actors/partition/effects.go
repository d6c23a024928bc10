package partition

import (
	"iter"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// chunkSize is the capacity of a fresh chunk of output bytes: large enough that
// a row rarely needs one of its own, small enough to be reused by any core.
const chunkSize = 256 << 10

// maxKeptOutputs is the number of outputs up to which Reset keeps the list of outputs.
const maxKeptOutputs = 1 << 17

// ChunkPool lends the chunks that hold the bytes of outputs.
type ChunkPool interface {
	// Get returns an empty chunk, or nil if the pool has none.
	Get() []byte
	Put(chunk []byte)
}

// Effects are what a core wants done, in order. The zero value is ready to use.
// The host takes them with the core's Take, puts outputs and journal into one
// transaction and gives the value back with Reset, so that its buffers serve
// again.
type Effects struct {
	topics  []string
	outputs []output
	chunks  [][]byte
	bytes   int
	inputs  []inputTime

	labels     []sharedLabel
	labelBytes []byte // holds the labels

	// Pool, if set, lends the chunks, and Reset returns them. Without a pool, the effects keep
	// their chunks, and so hold as much memory as their largest commit needed.
	Pool ChunkPool

	// Replies answer requests whose record has been applied; they depend on the
	// log prefix alone and may be sent at once.
	Replies []Reply
	// Notices concern live sessions and may be sent at once as well.
	Notices []Notice
	// Journal entries belong to the same transaction as the outputs.
	Journal []Entry
}

// output is one record to produce: key, value and encoded headers lie one after
// the other in their chunk. It is kept this small because a hop can make a
// million of them.
type output struct {
	topic                 uint16
	tombstone, alongside  bool
	placed, hidden        bool
	partition             uint16 // if placed; a hub has at most 1,024 partitions
	label                 uint8  // 1 + its index in Effects.labels, or 0
	chunk                 uint32
	key, value, end, tail uint32
}

// Output is one record that a transaction produces; its key chooses the
// partition unless Alongside or Placed is set. A nil Value is a tombstone.
type Output struct {
	Topic      string
	Key, Value []byte
	// Alongside asks for the partition of the input's number, whatever the key, and Placed
	// for Partition.
	Alongside, Placed bool
	Partition         int32
	// Hidden marks a record of the events topic that Event Hubs readers do not receive.
	Hidden bool
}

// Entry is one journal entry: it applies before the record at Position.
type Entry struct {
	Position int64
	Kind     EntryKind
	Time     windows.Tick
	Payload  []byte
}

// EntryKind says what a journal entry records.
type EntryKind byte

// Kinds of journal entries; the numbers are on disk (docs/internals/formats/journal.md).
const (
	EntryIdle    EntryKind = 1 // the arrival clock advanced to Time without a record; devices: the activity of that moment was saved
	EntryArrival EntryKind = 2 // the record at Position was first read at Time
	EntryPlans   EntryKind = 3 // Payload names the pipelines from Position on
	EntrySuspend EntryKind = 4 // the pipeline named in Payload stops at Position
	EntryResume  EntryKind = 5 // the pipeline named in Payload begins, or begins anew, at Position
	EntryGap     EntryKind = 6 // input before Position was lost; open windows are incomplete
	// EntryIdleRead is EntryIdle for pipelines whose arrival is the first read.
	EntryIdleRead EntryKind = 7
	EntryRoutes   EntryKind = 8 // Payload names the routing from Position on
	// EntryGuard is the look at the node's clocks that producers' timestamps are
	// judged by from Position on: the wall clock, in Payload the idle clock.
	EntryGuard EntryKind = 9
	// EntryRules is a barrier: Payload is the version of the [Rules] from Position on. For a devices
	// core, Payload is the period of latest values.
	EntryRules EntryKind = 10
	// EntryIdleOf is EntryIdle for the pipelines that Payload names, and for no others.
	EntryIdleOf EntryKind = 11
	// EntryReference names, in Payload, the version of reference data that holds from Position on.
	EntryReference EntryKind = 12
	// EntryChain says that the pipeline named in Payload follows the writer of its source. Time is the
	// writer's watermark, or Unset.
	EntryChain EntryKind = 13
	// EntryUnchain returns the pipeline named in Payload to the clock, which is at Time.
	EntryUnchain EntryKind = 14
)

// Reply answers one control record of the device log.
type Reply struct {
	Request  string           // the record's request header
	Document *device.Document // the device or module after the change, not to be changed; nil with Err and after a patch of reported properties
	Version  int64            // the section's version after a twin change
	Next     int64            // the offset after the record
	Err      error            // wraps one of device's sentinels

	Offset   int64             // of the record, after a command was sent
	Commands []device.Delivery // what a receive has locked
	Job      *device.Job       // after a record of a job
	Part     *device.JobPart   // after a record of a job's part, nil when it is forgotten
	Row      *device.JobRow    // after a step of a job
	Changed  bool              // the step was made by this record, not by an earlier one

	Campaign     *campaign.Campaign // after a record of a campaign
	CampaignPart *campaign.Part     // after a record of a campaign's part; nil when the part is forgotten
	Offer        *campaign.Offer    // after a device's answer; nil if the device has had no offer

	Count    int                   // commands purged, or that wait after a receive
	Feedback *device.FeedbackBatch // what a service has locked, nil when there is none
	File     *device.FileDelivery  // likewise

	Stored []byte // an enrollment or registration as it was stored, not to be changed; nil after a deletion
}

// Notice tells the live session of a device or module what a record changed.
type Notice struct {
	Ref     device.Ref
	Kind    NoticeKind
	Version int64  // NoticeDesired: the desired version
	Patch   []byte // NoticeDesired: the patch with $version
}

// NoticeKind says what a Notice is about.
type NoticeKind byte

// Kinds of notices.
const (
	NoticeIdentity NoticeKind = iota // created, updated or deleted: sessions check their credential anew
	NoticeDesired                    // desired properties changed
	NoticeCommands                   // commands wait to be received
)

// Len returns the number of outputs and Bytes their size, keys and values.
func (e *Effects) Len() int   { return len(e.outputs) }
func (e *Effects) Bytes() int { return e.bytes }

// Empty reports whether there is nothing to commit.
func (e *Effects) Empty() bool { return len(e.outputs) == 0 && len(e.Journal) == 0 }

// Topic numbers a topic for done.
func (e *Effects) Topic(name string) uint32 {
	for i, t := range e.topics {
		if t == name {
			return uint32(i)
		}
	}
	e.topics = append(e.topics, name)
	return uint32(len(e.topics) - 1)
}

// Room returns the chunk to append to; done puts it back with one more output.
// A chunk that had to grow keeps its content, so earlier outputs stay valid.
func (e *Effects) Room() []byte {
	n := len(e.chunks)
	if n == 0 || len(e.chunks[n-1]) > chunkSize*7/8 {
		if n < cap(e.chunks) {
			e.chunks = e.chunks[:n+1]
			e.chunks[n] = e.chunks[n][:0]
		} else {
			e.chunks = append(e.chunks, nil)
		}
		if cap(e.chunks[n]) == 0 && e.Pool != nil {
			e.chunks[n] = e.Pool.Get()
		}
		if cap(e.chunks[n]) == 0 {
			e.chunks[n] = make([]byte, 0, chunkSize)
		}
		n++
	}
	return e.chunks[n-1]
}

func (e *Effects) Done(topic uint32, b []byte, from, mid int) {
	e.DoneWithHeaders(topic, b, from, mid, len(b))
}

// DoneWithHeaders is done for an output whose value ends at end, where its
// headers begin as appendHeader wrote them.
func (e *Effects) DoneWithHeaders(topic uint32, b []byte, from, mid, end int) {
	n := len(e.chunks) - 1
	e.chunks[n] = b
	// Setting the fields in place avoids a copy that would have to wait for them to be stored.
	e.outputs = append(e.outputs, output{})
	o := &e.outputs[len(e.outputs)-1]
	o.topic, o.chunk = uint16(topic), uint32(n)
	o.key, o.value, o.end, o.tail = uint32(from), uint32(mid), uint32(end), uint32(len(b))
	e.bytes += len(b) - from
}

// Abandon takes back what was appended to the chunk since from.
func (e *Effects) Abandon(b []byte, from int) {
	e.chunks[len(e.chunks)-1] = b[:from]
}

// Tombstone turns the newest output into a deletion of its key.
func (e *Effects) Tombstone() { e.outputs[len(e.outputs)-1].tombstone = true }

// Alongside puts the newest output into the partition of the input's number.
func (e *Effects) Alongside() { e.outputs[len(e.outputs)-1].alongside = true }

// Hide withholds the newest output from Event Hubs readers.
func (e *Effects) Hide() { e.outputs[len(e.outputs)-1].hidden = true }

// Writes reports whether an output goes to a topic.
func (e *Effects) Writes(topic string) bool {
	n := slices.Index(e.topics, topic)
	return n >= 0 && slices.ContainsFunc(e.outputs, func(o output) bool { return int(o.topic) == n })
}

// Place puts the newest output into a partition.
func (e *Effects) Place(partition int32) {
	o := &e.outputs[len(e.outputs)-1]
	o.placed, o.partition = true, uint16(partition)
}

// WithHeaders attaches headers to the newest output.
func (e *Effects) WithHeaders(h ...Header) {
	o := &e.outputs[len(e.outputs)-1]
	c := e.chunks[o.chunk]
	before := len(c)
	for i := range h {
		c = appendHeader(c, h[i].Key, h[i].Value)
	}
	e.chunks[o.chunk] = c
	o.tail = uint32(len(c))
	e.bytes += len(c) - before
}

// WithCoded attaches a header whose name has a code to the newest output.
func (e *Effects) WithCoded(code byte, value []byte) {
	o := &e.outputs[len(e.outputs)-1]
	c := AppendCoded(e.chunks[o.chunk], code, Text(value))
	e.bytes += len(c) - int(o.tail)
	e.chunks[o.chunk], o.tail = c, uint32(len(c))
}

// Drop removes the newest output, whose value is larger than a topic takes.
func (e *Effects) Drop() {
	o := e.outputs[len(e.outputs)-1]
	e.outputs = e.outputs[:len(e.outputs)-1]
	e.chunks[o.chunk] = e.chunks[o.chunk][:o.key]
	e.bytes -= int(o.tail - o.key)
}

// Output returns the i-th output but for its headers; its slices are valid until
// Reset.
func (e *Effects) Output(i int) (out Output) {
	e.ReadOutput(i, &out)
	return out
}

// ReadOutput is Output without a copy of the result.
func (e *Effects) ReadOutput(i int, out *Output) {
	o := &e.outputs[i]
	c := e.chunks[o.chunk]
	out.Topic, out.Key, out.Value, out.Partition = e.topics[o.topic], c[o.key:o.value:o.value], nil, 0
	out.Alongside, out.Placed, out.Hidden = o.alongside, o.placed, o.hidden
	if o.placed {
		out.Partition = int32(o.partition)
	}
	if !o.tombstone {
		out.Value = c[o.value:o.end:o.end]
	}
}

// Headers yields the headers of the i-th output, which are valid until Reset.
func (e *Effects) Headers(i int) iter.Seq[Header] {
	o := e.outputs[i]
	b := e.chunks[o.chunk][o.end:o.tail]
	return func(yield func(Header) bool) {
		for len(b) > 0 {
			var h Header
			h, b = nextHeader(b)
			if !yield(h) {
				return
			}
		}
		if o.label > 0 {
			yield(Header{Key: rowid.Header, Value: e.labels[o.label-1].value})
		}
	}
}

// AppendHeaders appends the headers of the i-th output as a Kafka record has them: their number,
// and each name and value behind its length, all as zigzag varints. Without headers it appends
// nothing.
func (e *Effects) AppendHeaders(dst []byte, i int) []byte {
	o := &e.outputs[i]
	if o.label > 0 {
		return e.AppendHeadersWith(dst, i)
	}
	if o.end == o.tail {
		return dst
	}
	return packHeaders(dst, e.chunks[o.chunk][o.end:o.tail], 0)
}

// AppendHeadersWith is AppendHeaders with more headers at the end.
func (e *Effects) AppendHeadersWith(dst []byte, i int, more ...Header) []byte {
	o := e.outputs[i]
	dst = packHeaders(dst, e.chunks[o.chunk][o.end:o.tail], int64(len(more))+int64(min(o.label, 1)))
	if o.label > 0 {
		dst = packHeader(dst, rowid.Header, e.labels[o.label-1].value)
	}
	for _, h := range more {
		dst = packHeader(dst, h.Key, h.Value)
	}
	return dst
}

// Reset empties the effects. It keeps their buffers or returns them to the pool, unless a burst
// of rows or one long row has made a buffer unusually large.
func (e *Effects) Reset() {
	if e.outputs = e.outputs[:0]; cap(e.outputs) > maxKeptOutputs {
		e.outputs = nil
	}
	for i, c := range e.chunks {
		switch {
		case cap(c) > 2*chunkSize:
			e.chunks[i] = nil
		case e.Pool != nil:
			e.Pool.Put(c[:0])
			e.chunks[i] = nil
		}
	}
	e.chunks = e.chunks[:0]
	e.bytes = 0
	e.inputs = e.inputs[:0]
	e.labels, e.labelBytes = e.labels[:0], e.labelBytes[:0]
	clear(e.Replies)
	e.Replies = e.Replies[:0]
	clear(e.Notices)
	e.Notices = e.Notices[:0]
	clear(e.Journal)
	e.Journal = e.Journal[:0]
}

// Entry emits a record, or a tombstone for a nil value.
func (e *Effects) Entry(topic uint32, key string, value []byte) {
	b := e.Room()
	from := len(b)
	b = append(b, key...)
	mid := len(b)
	b = append(b, value...)
	e.Done(topic, b, from, mid)
	if value == nil {
		e.Tombstone()
	}
}
