package devices

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// Limits of what a partition keeps until a service has read it (azure-iot-wire 11).
const (
	maxNotices       = 1000 // of a kind; the oldest goes when there is more
	noticeLock       = time.Minute
	noticeDeliveries = 100
)

// delivery is what a queue knows of an item, whatever that tells.
type delivery struct {
	seq        int64 // offset of the record that made it, and its place among those
	expires    time.Time
	deliveries int
	lock       string
	until      time.Time
}

func (d *delivery) state() *delivery { return d }

// appendEnd writes the end of a stored item: until when it waits, until when it is locked, and how
// often it was read.
func (d *delivery) appendEnd(dst []byte) []byte {
	dst = binary.AppendVarint(dst, int64(windows.TickOf(d.expires)))
	until := windows.Unset
	if !d.until.IsZero() {
		until = windows.TickOf(d.until)
	}
	dst = binary.AppendVarint(dst, int64(until))
	return binary.AppendUvarint(dst, uint64(d.deliveries))
}

// readEnd reads what appendEnd writes; false when it is something else.
func (d *delivery) readEnd(b []byte) (ok bool) {
	if d.expires, b, ok = cutTime(b); !ok {
		return false
	}
	until, n := binary.Varint(b)
	if !shortest(b, n) {
		return false
	}
	if d.until, ok = timeOrNone(until); !ok {
		return false
	}
	b = b[n:]
	deliveries, n := binary.Uvarint(b)
	d.deliveries = int(deliveries)
	return shortest(b, n) && n == len(b) && deliveries <= noticeDeliveries
}

// cutTime takes an instant off the front; the zero time is the least.
func cutTime(b []byte) (t time.Time, rest []byte, ok bool) {
	v, n := binary.Varint(b)
	if tick := windows.Tick(v); !shortest(b, n) || tick < windows.MinTick || tick > windows.MaxTick {
		return t, nil, false
	}
	return windows.Tick(v).Time(), b[n:], true
}

func appendTexts(dst []byte, texts ...string) []byte {
	for _, s := range texts {
		dst = append(binary.AppendUvarint(dst, uint64(len(s))), s...)
	}
	return dst
}

// cutTexts takes texts off the front.
func cutTexts(b []byte, texts ...*string) (rest []byte, ok bool) {
	for _, s := range texts {
		var text []byte
		if text, b, ok = cutBytes(b); !ok {
			return nil, false
		}
		*s = string(text)
	}
	return b, true
}

// noticeItem is a pointer to something that waits for a service: feedback on a command, or that
// a file came.
type noticeItem[T any] interface {
	*T
	state() *delivery
	owner() string            // device id
	append(dst []byte) []byte // as it is stored
}

// notices hold what waits for services in a partition, oldest first. They are few, so all of
// them are in memory.
type notices[T any, P noticeItem[T]] struct {
	letter  byte // begins their keys
	decode  func(seq int64, b []byte) (T, error)
	items   []T
	changed map[int64]bool // since the last save
	touched map[int64]bool // not in the changelog yet
	dropped int64          // for want of room
}

// hiddenNotices is a pointer to notices. It hides that type from importers, which would compile its
// generic code again.
type hiddenNotices any

func feedbackOf(d *Core) *feedbackQueue { return d.feedback.(*feedbackQueue) }

func filesOf(d *Core) *fileQueue { return d.files.(*fileQueue) }

func newNotices[T any, P noticeItem[T]](letter byte, decode func(int64, []byte) (T, error)) *notices[T, P] {
	return &notices[T, P]{letter: letter, decode: decode, changed: map[int64]bool{}, touched: map[int64]bool{}}
}

func (q *notices[T, P]) mark(seq int64) { q.changed[seq], q.touched[seq] = true, true }

func (q *notices[T, P]) add(now time.Time, item T) {
	q.advance(now)
	if len(q.items) >= maxNotices {
		q.mark(P(&q.items[0]).state().seq)
		q.items = q.items[1:]
		q.dropped++
	}
	q.items = append(q.items, item)
	q.mark(P(&item).state().seq)
}

// advance ends locks and drops what is too old or was read too often.
func (q *notices[T, P]) advance(now time.Time) {
	q.items = slices.DeleteFunc(q.items, func(i T) bool {
		d := P(&i).state()
		gone := !d.expires.After(now) || d.deliveries >= noticeDeliveries && !d.until.After(now)
		if gone {
			q.mark(d.seq)
		}
		return gone
	})
}

// of returns the device under which a record must be appended to read the oldest item at now,
// or with a lock to settle what is under it.
func (q *notices[T, P]) of(now time.Time, lock string) (deviceID string, ok bool) {
	for i := range q.items {
		p := P(&q.items[i])
		d := p.state()
		if lock != "" && d.lock == lock || lock == "" && d.expires.After(now) && (d.lock == "" || !d.until.After(now)) {
			return p.owner(), true
		}
	}
	return "", false
}

// receive locks up to so many of the oldest and passes them on.
func (q *notices[T, P]) receive(now time.Time, lock string, most int, take func(P)) {
	q.advance(now)
	for i := range q.items {
		d := P(&q.items[i]).state()
		if most == 0 {
			return
		}
		if d.lock != "" && d.until.After(now) {
			continue
		}
		most--
		take(&q.items[i])
		d.deliveries++
		d.lock, d.until = lock, now.Add(noticeLock)
		q.mark(d.seq)
	}
}

func (q *notices[T, P]) settle(now time.Time, lock string, o device.Outcome) error {
	found := false
	q.items = slices.DeleteFunc(q.items, func(i T) bool {
		d := P(&i).state()
		mine := lock != "" && d.lock == lock && d.until.After(now)
		if mine {
			found = true
			q.mark(d.seq)
		}
		return mine && o != device.OutcomeAbandon
	})
	for i := range q.items {
		if d := P(&q.items[i]).state(); found && d.lock == lock {
			d.lock, d.until = "", time.Time{}
		}
	}
	if !found {
		return fmt.Errorf("%w: %.64q", device.ErrLockLost, lock)
	}
	return nil
}

// topicKey is the key in the state topic: no device id is empty. storedKey is that in the store.
func (q *notices[T, P]) topicKey(seq int64) string {
	return string(binary.BigEndian.AppendUint64([]byte{0, q.letter}, uint64(seq)))
}

func (q *notices[T, P]) storedKey(seq int64) []byte {
	return binary.BigEndian.AppendUint64([]byte{0, 1, q.letter}, uint64(seq))
}

// find returns the place of a sequence number.
func (q *notices[T, P]) find(seq int64) (int, bool) {
	return slices.BinarySearchFunc(q.items, seq, func(i T, seq int64) int {
		switch is := P(&i).state().seq; {
		case is < seq:
			return -1
		case is > seq:
			return 1
		}
		return 0
	})
}

func (q *notices[T, P]) stored(seq int64) []byte {
	if i, ok := q.find(seq); ok {
		return P(&q.items[i]).append(nil)
	}
	return nil
}

func (q *notices[T, P]) take(e *partition.Effects, topic uint32) {
	for _, seq := range slices.Sorted(maps.Keys(q.touched)) {
		e.Entry(topic, q.topicKey(seq), q.stored(seq))
	}
	clear(q.touched)
}

func (q *notices[T, P]) save(b windows.Batch) {
	for _, seq := range slices.Sorted(maps.Keys(q.changed)) {
		k := q.storedKey(seq)
		if v := q.stored(seq); v != nil {
			b.Set(k, v)
		} else {
			b.DeleteRange(k, append(slices.Clone(k), 0))
		}
	}
	clear(q.changed)
}

// load reads what the store has.
func (q *notices[T, P]) load(state windows.State) error {
	return state.Scan([]byte{0, 1, q.letter}, []byte{0, 1, q.letter + 1}, func(k, v []byte) error {
		if len(k) != 3+8 {
			return fmt.Errorf("%w: a stored feedback record or file upload notification has an invalid key", partition.ErrCorrupt)
		}
		return q.restore(int64(binary.BigEndian.Uint64(k[3:])), v)
	})
}

// restoreTopic takes a record of the state topic; false when it is of something else.
func (q *notices[T, P]) restoreTopic(key string, value []byte) (ok bool, err error) {
	if len(key) < 2 || key[0] != 0 || key[1] != q.letter {
		return false, nil
	}
	if len(key) != 2+8 {
		return true, fmt.Errorf("%w: a stored feedback record or file upload notification has an invalid key", partition.ErrCorrupt)
	}
	seq := int64(binary.BigEndian.Uint64([]byte(key[2:])))
	err = q.restore(seq, value)
	q.changed[seq] = true
	return true, err
}

// restore takes an item, or its end, from the state topic or the store.
func (q *notices[T, P]) restore(seq int64, value []byte) error {
	i, found := q.find(seq)
	if value == nil {
		if found {
			q.items = slices.Delete(q.items, i, i+1)
		}
		return nil
	}
	item, err := q.decode(seq, value)
	if err != nil {
		return err
	}
	if found {
		q.items[i] = item
	} else {
		q.items = slices.Insert(q.items, i, item)
	}
	return nil
}

// noticeRecord handles a record by which a service reads or settles notices.
func (d *Core) noticeRecord(r *partition.Record, receive func(now time.Time, lock string) partition.Reply, settle func(time.Time, string, device.Outcome) error) error {
	now := r.Arrival.Time()
	if len(r.Header(device.HeaderOutcome)) == 0 {
		d.reply(r, receive(now, lockToken(d.o.Partition, r.Offset, 0)))
		return nil
	}
	lock, o, err := settlementOf(r)
	if err == nil {
		err = settle(now, lock, o)
	}
	d.reply(r, partition.Reply{Err: err})
	return nil
}
