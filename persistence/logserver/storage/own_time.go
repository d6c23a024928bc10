package storage

import (
	"encoding/binary"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/gemello/gemello/internal/nodetime"
)

// ownTime is the log's own time: what ages, time-outs and expiry are counted by.
//
// Retention deletes for good, so it must not believe a clock that anybody can set: a
// week ahead for ten seconds, and all that came in the last minutes would be a week
// old. Nor may a clock that was set back keep records for ever.
//
//  1. Own time begins at the wall clock when the log is made, and goes on at the pace
//     of the monotonic clock while the log is open. It is stored with what is written,
//     every few seconds, and goes on from there at the next start.
//  2. Each run of batches notes the own time of its newest record. That is when it
//     came, less the age that it had then by its date: whoever fills a topic with
//     records of last year has them go at once. Which clock is right is not known
//     then, so the age is the least that own time, the wall clock and the log's stamps
//     give. No record is younger than its arrival.
//  3. The age of a run is the own time that has passed since.
//
// Invariants: no step of the wall clock, of any size, in either direction, while the
// log is open or closed, adds to an age; own time goes back by no more than what a
// crash left unstored.
//
// The price is that the time in which the log is closed does not count: a record is
// deleted when the log has been open for as long as its topic says.
//
// Why not believe a step that lasts: a clock that is wrong for a day would delete
// everything on that day. Why not a list of steps by which dates are corrected: when a
// machine was off, nobody knows how much of the difference has passed; and producers on
// other machines did not take part in the step.
type ownTime struct {
	clock *nodetime.Clock
	begin time.Time // when the log was opened
	base  int64     // ms, own time then
}

// newOwnTime goes on from what is stored; nil: nothing is.
func newOwnTime(c *nodetime.Clock, stored *timeValue) *ownTime {
	t := &ownTime{clock: c, begin: c.Now()}
	t.base = t.begin.UnixMilli()
	if stored != nil {
		t.base = stored.own
		if stored.stamp > t.begin.UnixMilli() {
			// A crash may have left records behind that are younger than this.
			c.After(time.UnixMilli(stored.stamp + timeEvery))
		}
	}
	return t
}

// moment is one moment by all clocks of the log, in ms.
type moment struct {
	now   int64 // own time
	wall  int64
	stamp int64 // what a record gets that comes then
}

func (t *ownTime) read() moment {
	at := t.clock.Now()
	return moment{now: t.base + at.Sub(t.begin).Milliseconds(), wall: at.UnixMilli(), stamp: t.clock.StampAt(at).UnixMilli()}
}

// own is the own time of a record that comes at this moment with a date (ms).
func (m moment) own(date int64) int64 { return m.now - max(0, min(m.now, m.wall, m.stamp)-date) }

// ownOf is the own time of a record of the run with that date: the run ends where the
// wall clock was set, if anybody asks.
func (m run) ownOf(date int64) int64 { return m.own - max(0, m.maxTime-date) }

// divide ends the growing run of a partition whose records are asked for their own
// time one by one, if the wall clock was set since the last of them. It also ends a run that
// has grown for too long: see runSpan.
func (b *build) divide(p *partition) {
	const same = 10_000 // ms
	ahead := b.wall - b.now
	conf := p.conf.Load()
	stepped := !p.grew || max(ahead-p.ahead, p.ahead-ahead) >= same
	aged := conf.delete && b.now-p.began >= runSpan(conf.retention).Milliseconds()
	if !aged && (!stepped || conf.minLag <= 0 && !conf.delete) {
		return
	}
	p.ahead, p.grew = ahead, true
	if p.open.first >= 0 {
		b.set(keyMark(p.uid, p.open.first), p.open.encode())
		p.open = noMark
	}
}

// date returns the date of a moment that is stored in own time.
func (t *ownTime) date(own int64) time.Time {
	m := t.read()
	return time.UnixMilli(m.wall - m.now + own)
}

// timeValue is the stored own time, with what records were stamped then.
type timeValue struct{ own, stamp int64 }

func (v timeValue) encode() []byte {
	b := binary.BigEndian.AppendUint64([]byte{1}, uint64(v.own))
	return binary.BigEndian.AppendUint64(b, uint64(v.stamp))
}

func decodeTime(b []byte) (timeValue, error) {
	d := decoder{b: b}
	d.version()
	v := timeValue{own: d.i64(), stamp: d.i64()}
	return v, d.end("saved log clock")
}

func readTime(db pebble.Reader) (*timeValue, error) {
	b, err := get(db, keyTime)
	if err != nil || b == nil {
		return nil, err
	}
	v, err := decodeTime(b)
	return &v, err
}

const (
	// timeEvery is how much own time a crash may lose while records come, and
	// quietEvery while none do: a log that nobody writes to leaves the disk alone.
	timeEvery  = 10_000
	quietEvery = 600_000
)

// noteTime stores own time with what is written anyway.
func (b *build) noteTime(every int64) {
	if b.st.timed == 0 || b.now-b.st.timed >= every {
		b.st.timed = b.now
		b.set(keyTime, timeValue{own: b.now, stamp: b.stamp}.encode())
	}
}
