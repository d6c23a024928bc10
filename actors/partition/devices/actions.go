package devices

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// How the core applies each row of an action sink once.
//
// A sink requests an action again whenever it does not know the outcome: after a lost reply, after
// a crash, and when a frozen worker wakes up beside its successor. For each source (a sink, a topic
// and a partition) and each device, the core therefore keeps a mark with the offset of the newest
// row that it has applied, and refuses rows at or below that offset.
//
//   - Every worker requests the rows of a device in order and waits for each outcome. A row at or
//     below the mark was thus applied or given up on, whichever worker's record arrives first.
//   - One mark for the whole source would not do, because a device that is rate limited falls
//     behind the other devices of its partition.
//   - A refused row leaves no mark. Rows for devices that do not exist cost no state, and the sink
//     learns the reason again if it crashed before it wrote the dead letter.
//   - A mark is deleted when the deadlines of all rows that it covers have passed, whatever maximum
//     age the sink is given later. The deadline alone refuses a repeat from then on.
//
// Marks are named values, so they reach the state topic, the standby copies and backups.

// Names of the values.
const (
	nameMark      = "a" // + source, a slash, and the device or module
	nameMarkSweep = "b"
)

const (
	markVersion = 1
	// markLife is how long a mark outlives the deadline of its row. The extra hour allows for rows
	// whose timestamps are not in the order of their offsets, and for clocks that are set back.
	markLife = device.MaxActionAge + time.Hour
	// A sweep checks sweepMarks marks for each record, and rests for sweepRest after the last mark.
	sweepMarks = 256
	sweepRest  = time.Hour
)

// mark is the newest row of a source that was applied to a device.
type mark struct {
	offset int64
	until  int64  // Unix milliseconds after which the mark is deleted
	caller uint64 // see device.Action.Caller
}

func (m mark) encode() []byte {
	return binary.AppendUvarint(binary.AppendVarint(binary.AppendVarint([]byte{markVersion}, m.offset), m.until), m.caller)
}

func decodeMark(name string, b []byte) (m mark, err error) {
	if len(b) > 0 && b[0] == markVersion {
		var i, j, k int
		if m.offset, i = binary.Varint(b[1:]); i > 0 {
			if m.until, j = binary.Varint(b[1+i:]); j > 0 {
				if m.caller, k = binary.Uvarint(b[1+i+j:]); k > 0 && 1+i+j+k == len(b) {
					return m, nil
				}
			}
		}
	}
	return m, fmt.Errorf("%w: cannot decode the stored entry %q, which prevents a device action from being applied twice", device.ErrCorrupt, name)
}

// ActionHeaders appends the headers that make a record the action of a row.
func ActionHeaders(h []partition.Header, a *device.Action) []partition.Header {
	h = append(h, text(device.HeaderSource, a.Source), number(device.HeaderRow, a.Offset), number(device.HeaderDeadline, a.Deadline.UnixMilli()))
	if a.Caller != 0 {
		h = append(h, text(device.HeaderCaller, strconv.FormatUint(a.Caller, 10)))
	}
	return h
}

// actionOf returns the mark that a record asks for, and the record's deadline in Unix milliseconds.
func actionOf(r *partition.Record) (m mark, deadline int64, err error) {
	if m.offset, err = strconv.ParseInt(string(r.Header(device.HeaderRow)), 10, 64); err == nil {
		deadline, err = strconv.ParseInt(string(r.Header(device.HeaderDeadline)), 10, 64)
	}
	if caller := r.Header(device.HeaderCaller); err == nil && len(caller) > 0 {
		m.caller, err = strconv.ParseUint(string(caller), 10, 64)
	}
	if err != nil {
		return m, 0, fmt.Errorf("%w: the log record of a device action has a row, deadline or caller header that is not a number", device.ErrArgument)
	}
	m.until = min(deadline, math.MaxInt64-markLife.Milliseconds()) + markLife.Milliseconds()
	return m, deadline, nil
}

// isAction reports whether a sink wrote the record.
func isAction(kind string, r *partition.Record) bool {
	return kind == device.KindMethod || (kind == device.KindTwin || kind == device.KindCommand) && len(r.Header(device.HeaderSource)) > 0
}

// action applies the action of a row, unless the row is a repeat or its deadline has passed.
func (d *Core) action(kind string, r *partition.Record) error {
	next, deadline, err := actionOf(r)
	if err != nil {
		d.reply(r, partition.Reply{Err: err})
		return nil
	}
	name := nameMark + string(r.Header(device.HeaderSource)) + "/" + refOf(r).String()
	stored, err := d.values.get(name)
	if err != nil {
		return err
	}
	if stored != nil {
		last, err := decodeMark(name, stored)
		switch {
		case err != nil:
			return err
		case next.offset == last.offset && next.caller != 0 && next.caller == last.caller:
			d.reply(r, partition.Reply{})
			return nil
		case next.offset <= last.offset:
			d.reply(r, partition.Reply{Err: device.ErrRepeated})
			return nil
		}
		next.until = max(next.until, last.until)
	}
	if r.Arrival.Time().UnixMilli() > deadline {
		d.reply(r, partition.Reply{Err: device.ErrExpired})
		return nil
	}
	if err := d.perform(kind, r); err != nil || d.refused != nil {
		return err
	}
	d.values.put(name, next.encode())
	d.unsaved += changedWeight // the mark stays in memory until the next save
	if d.sweep.at == noSweep {
		d.setSweep(markSweep{at: r.Arrival + tickSpan(markLife)})
	}
	return nil
}

// perform does what an action asks for, and replies.
func (d *Core) perform(kind string, r *partition.Record) error {
	switch kind {
	case device.KindCommand:
		return d.command(kind, r)
	case device.KindTwin:
		c := twinChangeOf(r)
		return d.change(r, func(n *Device) (partition.Reply, error) {
			version, err := d.changeTwin(r, n, &c)
			return partition.Reply{Version: version}, err // a sink has no use for the document
		})
	}
	ref := refOf(r)
	doc, err := d.cache.get(ref.Key())
	switch {
	case err != nil:
		return err
	case doc == nil:
		d.reply(r, partition.Reply{Err: ref.NotFound()})
	default:
		d.reply(r, partition.Reply{})
	}
	return nil
}

// markSweep is the progress of deleting old marks. It is stored while there are marks, so that a
// replay deletes the same marks at the same records.
type markSweep struct {
	loaded bool
	at     windows.Tick // the first record that arrives at or after this time continues the sweep
	after  string       // name of the last mark that was checked; "": the sweep has not begun
}

// noSweep is the time of the sweep while there are no marks.
const noSweep = windows.Tick(math.MaxInt64)

func tickSpan(d time.Duration) windows.Tick {
	return windows.Tick(d.Milliseconds()) * windows.Millisecond
}

func (d *Core) setSweep(s markSweep) {
	s.loaded = true
	if d.sweep = s; s.at == noSweep {
		d.values.put(nameMarkSweep, nil)
		return
	}
	d.values.put(nameMarkSweep, s.encode())
}

func (s markSweep) encode() []byte {
	return append(binary.AppendVarint([]byte{markVersion}, int64(s.at)), s.after...)
}

func (d *Core) loadSweep() error {
	b, err := d.values.get(nameMarkSweep)
	if err != nil {
		return err
	}
	s := markSweep{loaded: true, at: noSweep}
	if len(b) > 0 {
		at, n := binary.Varint(b[1:])
		if b[0] != markVersion || n <= 0 {
			return fmt.Errorf("%w: cannot decode the saved progress of deleting old deduplication entries for device actions", device.ErrCorrupt)
		}
		s.at, s.after = windows.Tick(at), string(b[1+n:])
	}
	d.sweep = s
	return nil
}

// forgetMarks continues the sweep if it is due at the arrival time of a record.
func (d *Core) forgetMarks(now windows.Tick) error {
	if !d.sweep.loaded {
		if err := d.loadSweep(); err != nil {
			return err
		}
	}
	if now < d.sweep.at {
		return nil
	}
	var old []string
	checked, last := 0, ""
	err := d.values.scan(nameMark, d.sweep.after, func(name string, v []byte) (bool, error) {
		m, err := decodeMark(name, v)
		if err == nil && m.until < now.Time().UnixMilli() {
			old = append(old, name)
		}
		checked, last = checked+1, name
		return checked < sweepMarks, err
	})
	if err != nil {
		return err
	}
	for _, name := range old {
		d.values.put(name, nil)
	}
	d.unsaved += changedWeight * int64(len(old))
	switch {
	case checked == sweepMarks:
		d.setSweep(markSweep{at: d.sweep.at, after: last})
	case d.sweep.after == "" && len(old) == checked:
		d.setSweep(markSweep{at: noSweep})
	default:
		d.setSweep(markSweep{at: now + tickSpan(sweepRest)})
	}
	return nil
}
