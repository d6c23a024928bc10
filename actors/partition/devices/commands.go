package devices

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// isCommand tells the kinds that handle one device's queue of commands.
func isCommand(kind string) bool {
	switch kind {
	case device.KindCommand, device.KindReceive, device.KindSettle, device.KindPurge, device.KindDue:
		return true
	}
	return false
}

// command handles a record about the queue of a device, and replies.
func (d *Core) command(kind string, r *partition.Record) error {
	reply, err := d.changeQueue(kind, r)
	if err == nil {
		d.reply(r, reply)
	}
	return err
}

// changeQueue applies a record to the queue of a device, after the expiries that are due. It
// returns the outcome in the reply, and an error only if the stored state cannot be read.
func (d *Core) changeQueue(kind string, r *partition.Record) (partition.Reply, error) {
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	if err != nil {
		return partition.Reply{}, err
	}
	if doc == nil {
		return partition.Reply{Err: ref.NotFound()}, nil
	}
	n := *doc
	now := r.Arrival.Time()
	next := n.Queue.Next()
	changed := !next.IsZero() && !next.After(now)
	ended := d.advance(&n.Queue, now)
	reply := partition.Reply{}
	switch kind {
	case device.KindCommand:
		err = d.send(r, &n)
		reply.Offset = r.Offset
	case device.KindReceive:
		to := receiverOf(r)
		waiting := n.Queue.WaitingFor(to)
		reply.Commands, err = d.receive(r, &n, to)
		reply.Count = n.Queue.WaitingFor(to)
		changed = changed || reply.Count != waiting
		d.figure(&d.commands.Delivered, waiting-reply.Count)
	case device.KindSettle:
		var settled []device.EndedCommand
		settled, err = settle(r, &n.Queue)
		ended = append(ended, settled...)
		if err == nil && string(r.Header(device.HeaderOutcome)) == device.OutcomeAbandon.String() {
			d.figure(&d.commands.Abandoned, 1)
		}
	case device.KindPurge:
		purged := n.Queue.Purge()
		ended = append(ended, purged...)
		reply.Count = len(purged)
	}
	if errors.Is(err, errState) {
		return partition.Reply{}, err
	}
	if err != nil {
		reply = partition.Reply{Err: err}
		if kind == device.KindCommand {
			d.figure(&d.commands.Refused, 1)
		}
	} else if kind == device.KindCommand {
		d.figure(&d.commands.Enqueued, 1)
	}
	changed = changed || len(ended) > 0 || err == nil && (kind == device.KindCommand || kind == device.KindSettle)
	if changed {
		if err := d.endCommands(r, &n, ended); err != nil {
			return partition.Reply{}, err
		}
		d.put(ref.Key(), &n)
		if kind != device.KindReceive {
			d.offer(&n)
		}
	}
	return reply, nil
}

// errState marks an error of reading state, which ends the term.
var errState = errors.New("cannot read the stored device state")

// send queues the command that a record holds.
func (d *Core) send(r *partition.Record, n *Device) error {
	c, err := commandOf(r)
	if err != nil {
		return err
	}
	if err := n.Queue.Send(c, r.Arrival.Time()); err != nil {
		return err
	}
	content := device.Content{Bag: string(r.Header(device.HeaderBag)), Body: r.Value}
	b, err := content.AppendBinary(make([]byte, 0, 8+len(content.Bag)+len(content.Body)))
	if err != nil {
		return err
	}
	d.contents.put(contentKey(refOf(r), r.Offset), b)
	// What is not saved yet is held in memory, so a body counts for many records.
	d.unsaved += int64(len(b)) / 64
	return nil
}

// receive locks commands for the session, or the poll, that asks.
func (d *Core) receive(r *partition.Record, n *Device, to device.Receiver) ([]device.Delivery, error) {
	most, lock, err := receiveOf(r)
	if err != nil {
		return nil, err
	}
	session := string(r.Header(device.HeaderSession))
	locked := n.Queue.Receive(session, to, r.Arrival.Time(), lock, most, maxReceive, func(i int) string {
		return lockToken(d.o.Partition, r.Offset, i)
	})
	if d.suppressed {
		return nil, nil
	}
	for i := range locked {
		if locked[i].Content, err = d.contents.get(contentKey(n.Identity.Ref(), locked[i].Sequence)); err != nil {
			return nil, err
		}
	}
	return locked, nil
}

// maxReceive bounds what one delivery holds, in bytes of body and properties.
const maxReceive = 96 << 10

func settle(r *partition.Record, q *device.CommandQueue) ([]device.EndedCommand, error) {
	lock, o, err := settlementOf(r)
	if err != nil {
		return nil, err
	}
	return q.Settle(string(r.Header(device.HeaderSession)), lock, o)
}

// lockToken names a delivery: unique for the hub, and a UUID in form, since AMQP
// has 16 bytes for it.
func lockToken(partition int32, offset int64, i int) string {
	hi, lo := uint64(offset)>>48, uint64(offset)&(1<<48-1)
	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", uint32(partition), uint16(i>>16), uint16(i), hi, lo)
}

// releaseCommands takes back what connections other than the one that stays were
// given, when one begins or ends. With resume their session lives on.
func (d *Core) releaseCommands(r *partition.Record, n *Device, stays string, resume bool) error {
	if n.Queue.Len() == 0 {
		return nil
	}
	ended := d.advance(&n.Queue, r.Arrival.Time())
	waiting, length := n.Queue.Waiting(), n.Queue.Len()
	ended = append(ended, n.Queue.Release(stays, resume)...)
	d.figure(&d.commands.Returned, n.Queue.Waiting()-waiting+length-n.Queue.Len())
	return d.endCommands(r, n, ended)
}

// endCommands does what follows when commands have left the queue.
func (d *Core) endCommands(r *partition.Record, n *Device, ended []device.EndedCommand) error {
	n.Presence.Queued = n.Queue.Len()
	ref := n.Identity.Ref()
	for i := range ended {
		e := &ended[i]
		d.figureEnd(e.End)
		key := contentKey(ref, e.Sequence)
		if e.End != device.EndSuccess && e.End != device.EndPurged && !d.suppressed {
			content, err := d.contents.get(key)
			if err != nil {
				return err
			}
			partition.DeadLetter(d.effects, d.o.DeadLetter, partition.Refusal{
				Reason: partition.ReasonCommand, Detail: endDetail(ref, e),
				Source: d.o.Source, Partition: d.o.Partition, Offset: e.Sequence,
				Key: []byte(ref.Device), Payload: content.Body, Arrival: windows.TickOf(e.Enqueued),
			})
		}
		d.contents.put(key, nil)
		if err := d.noteEnd(r, n, e); err != nil {
			return err
		}
		if e.Feedback() {
			now := r.Arrival.Time()
			feedbackOf(d).add(now, newFeedbackItem(r.Offset, i, now, device.Feedback{
				MessageID: e.MessageID, DeviceID: ref.Device, GenerationID: n.Identity.GenerationID, Ended: now, End: e.End,
			}, e.FeedbackTTL))
		}
	}
	return nil
}

// advance does what time has done to a queue since its last record.
func (d *Core) advance(q *device.CommandQueue, now time.Time) []device.EndedCommand {
	locked := q.Len() - q.Waiting()
	ended := q.Advance(now)
	d.figure(&d.commands.Returned, locked-(q.Len()-q.Waiting()))
	return ended
}

// endDetail says in a dead letter what became of a command.
func endDetail(ref device.Ref, e *device.EndedCommand) string {
	s := string(e.End) + ", message id " + strconv.Quote(e.MessageID)
	if e.Topic != "" {
		s += ", MQTT topic " + strconv.Quote(e.Topic)
	}
	if ref.Module != "" {
		s += ", module " + strconv.Quote(ref.Module)
	}
	return s
}

// dropCommands forgets the queue of an entity that is deleted.
func (d *Core) dropCommands(ref device.Ref, q *device.CommandQueue) {
	for _, c := range q.Commands() {
		d.contents.put(contentKey(ref, c.Sequence), nil)
	}
}

// offer tells the live session that there is something to fetch.
func (d *Core) offer(n *Device) {
	if n.Session != "" && n.Queue.Waiting() > 0 {
		d.notify(partition.Notice{Ref: n.Identity.Ref(), Kind: partition.NoticeCommands})
	}
}

// Due returns the keys (device.Ref.Key) of up to limit devices and modules in
// whose queues something is due at now, in order; it changes nothing. Their host
// appends a record of kind due.
func (d *Core) Due(now windows.Tick, limit int) []string { return d.due.at(now, limit) }

// schedule knows when time alone changes the queue of a device. earliest is no
// later than any of them, so that an idle partition is looked at in no time.
type schedule struct {
	times    map[string]scheduled // by device.Ref.Key
	earliest windows.Tick
	queued   int // commands of all
}

// scheduled is what is always known of a queue that is not empty.
type scheduled struct {
	at     windows.Tick
	queued int
}

func (s *schedule) set(id string, q *device.CommandQueue) {
	next := q.Next()
	if next.IsZero() {
		s.drop(id)
		return
	}
	s.put(id, windows.TickOf(next), q.Len())
}

func (s *schedule) put(id string, at windows.Tick, queued int) {
	if s.times == nil {
		s.times, s.earliest = map[string]scheduled{}, at
	}
	s.queued += queued - s.times[id].queued
	s.times[id] = scheduled{at, queued}
	s.earliest = min(s.earliest, at)
}

func (s *schedule) drop(id string) {
	s.queued -= s.times[id].queued
	delete(s.times, id)
}

func (s *schedule) at(now windows.Tick, limit int) []string {
	if len(s.times) == 0 || s.earliest > now {
		return nil
	}
	var ids []string
	later := windows.MaxTick
	for id, x := range s.times {
		if x.at <= now {
			ids = append(ids, id)
		} else {
			later = min(later, x.at)
		}
	}
	slices.Sort(ids)
	if len(ids) == 0 {
		s.earliest = later
	}
	return ids[:min(len(ids), limit)]
}
