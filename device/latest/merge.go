package latest

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/device"
)

// Merger applies messages to values. It reuses its buffers, so a merge usually allocates nothing. The
// zero value is ready to use.
//
// # Steps
//
//  1. The merger copies the old values, and sets each field in the copy while it reads the message.
//     An invalid message therefore leaves no trace, and a large message needs no memory.
//  2. If the fields do not fit, the merger starts again. It first marks the known fields that the
//     message names, and then sets the fields and evicts unmarked fields as necessary.
//
// Why not evict in the first pass: a message with many new names would evict the known fields that
// come later in the same message, and then have no room for them.
type Merger struct {
	out  Values
	time int64 // of the current message or reading
	// lead is how much newer than the current reading a value may be, and still give way: see liveWithin.
	lead int64
	// byTime says that the message is [device.Readings], which never replace a newer value.
	byTime  bool
	arrival int64
	pass    pass
	// next is the offset of the field after the one that was set last. Devices send their fields in
	// a fixed order, so the search for the next field usually ends there. It is 0 until a field is set.
	next    int
	dropped bool // a limit has cost a field or value
	noRoom  bool // in passFit: a field did not fit; in passEvict: all fields are marked
	count   int  // of the fields in out; valid from the first addition on

	firstField int  // of the current reading: see [device.Reading]
	typed      bool // the current path belongs to a field of the type
	hasUnfit   bool // out may have entries of unfit fields

	outdated bool  // a value of the current reading has met a newer value
	TooOld   int64 // counts such readings in the last message

	// known has a bit for the hash of each path in out, except in passFit. It spares a message with
	// thousands of unknown names a search for each name.
	known [1 << 7]uint64

	path  []byte // of the current member
	value []byte // for values whose text must be changed
}

type pass uint8

const (
	passFit pass = iota
	passMark
	passEvict
)

// markBit is the highest bit of a field's time, which is set only during a merge.
const (
	markAt  = timeAt + 5
	markBit = 0x80
)

// Merge applies a message that arrived at a time, in Unix milliseconds. Old values of another period
// are discarded. Merge reports false if the message is not JSON or has no fields. Otherwise, it
// returns the new values, which are valid until the next call.
func (m *Merger) Merge(old Values, p Period, message []byte, arrival int64) (Values, bool) {
	m.byTime = false
	return m.merge(old.In(p), p, device.JSONText(message), arrival)
}

// MergeReadings is [Merger.Merge] for the message of a device that has a type.
func (m *Merger) MergeReadings(old Values, p Period, readings device.Readings, arrival int64) (Values, bool) {
	m.byTime = true
	return m.merge(old.In(p), p, readings, arrival)
}

func (m *Merger) merge(old Values, p Period, message []byte, arrival int64) (Values, bool) {
	m.arrival = min(max(arrival, 1), maxTime)
	m.start(old, p)
	if !m.read(message, passFit) {
		return nil, false
	}
	if m.noRoom {
		m.start(old, p)
		clear(m.known[:])
		for _, path := range m.out.all() {
			word, bit := m.knownBit(path)
			*word |= bit
		}
		m.read(message, passMark)
		m.read(message, passEvict)
		for at := range m.out.all() {
			m.out[at+markAt] &^= markBit
		}
	}
	switch truncated := getTime(m.out[4:]); {
	case m.dropped:
		putTime(m.out[4:], m.arrival)
	case m.next == 0:
		return nil, false
	case truncated != 0 && m.arrival-truncated >= truncatedFor:
		putTime(m.out[4:], 0)
	}
	return m.out, true
}

func (m *Merger) start(old Values, p Period) {
	if m.out = append(m.out[:0], old...); len(old) == 0 {
		m.out = append(binary.LittleEndian.AppendUint32(m.out, uint32(p)), 0, 0, 0, 0, 0, 0)
	}
	m.next, m.lead, m.dropped, m.noRoom, m.hasUnfit = 0, 0, false, false, m.out.hasUnfit()
}

func (m *Merger) knownBit(path []byte) (word *uint64, bit uint64) {
	hash := uint32(2166136261) // FNV-1a
	for _, c := range path {
		hash = (hash ^ uint32(c)) * 16777619
	}
	return &m.known[hash>>25], 1 << (hash & 63)
}

// find returns the offset of the field with the current path, or -1.
func (m *Merger) find() int {
	if m.pass != passFit {
		if word, bit := m.knownBit(m.path); *word&bit == 0 {
			return -1
		}
	}
	from := max(m.next, headerSize)
	if at := m.findIn(from, len(m.out)); at >= 0 {
		return at
	}
	return m.findIn(headerSize, from)
}

func (m *Merger) findIn(at, limit int) int {
	for v := m.out; at < limit; {
		value, end := v.bounds(at)
		if string(v[at+fieldHead:value]) == string(m.path) {
			return at
		}
		at = end
	}
	return -1
}

// set gives the field with the current path a value.
func (m *Merger) set(text []byte) {
	if m.noRoom && m.pass == passFit {
		return // the rest of the message is only checked
	}
	if m.hasUnfit && m.pass != passMark {
		m.endUnfit()
	}
	at := m.find()
	switch {
	case m.pass == passMark:
		if at >= 0 {
			m.out[at+markAt] |= markBit
			_, m.next = m.out.bounds(at)
		}
	case at < 0:
		if m.conflictsWithNewer() {
			m.outdated = true
		} else {
			m.add(text)
		}
	case m.isNewer(at):
		m.outdated = true
		_, m.next = m.out.bounds(at)
	case m.out.isTyped(at) != m.typed: // an earlier release may have left other spellings
		if m.conflictsWithNewer() {
			m.outdated = true
		} else {
			m.remove(at)
			m.add(text)
		}
	default:
		value, end := m.out.bounds(at)
		if len(text) == end-value {
			copy(m.out[value:], text)
		} else if len(text) <= MaxValue && len(m.out)+len(text)-(end-value) <= MaxBytes {
			m.out = slices.Replace(m.out, value, end, text...)
			binary.LittleEndian.PutUint16(m.out[at+1:], uint16(len(text)))
		} else {
			m.remove(at) // even if the new value finds no room, the old value is no longer the latest
			m.add(text)
			return
		}
		m.stamp(at)
		m.next = value + len(text)
	}
}

// isNewer reports whether the current reading must leave the field at an offset alone.
func (m *Merger) isNewer(at int) bool { return m.byTime && m.out.time(at) > m.time+m.lead }

// conflictsWithNewer reports whether a newer field lies above or below the current path, or is another
// spelling of its field.
func (m *Merger) conflictsWithNewer() bool {
	if !m.byTime {
		return false
	}
	for at, path := range m.out.all() {
		if m.isNewer(at) && (hasPrefix(path, m.path) || hasPrefix(m.path, path) || m.isOtherSpelling(at, path)) {
			return true
		}
	}
	return false
}

// isOtherSpelling reports whether a stored value belongs to the same field of a type as the current path, but
// has that field's name in another case.
func (m *Merger) isOtherSpelling(at int, path []byte) bool {
	if !m.typed && !m.out.isTyped(at) {
		return false
	}
	stored, current := firstName(path), firstName(m.path)
	return !m.out.isUnfit(at) && m.path[0] != unfitPrefix && bytes.EqualFold(stored, current) && !bytes.Equal(stored, current)
}

// drop skips a member whose path exceeds the limits. The parent, whose path has the given length, is
// an object now, so a value that it had before is no longer the latest.
func (m *Merger) drop(parent int) {
	m.dropped, m.path = true, m.path[:parent]
	for at, path := range m.out.all() {
		if m.pass != passMark && hasPrefix(m.path, path) && !m.isNewer(at) {
			m.remove(at)
			return
		}
	}
}

func (m *Merger) stamp(at int) {
	time := m.time
	if m.lead > 0 { // the time of a field never goes back
		time = max(time, m.out.time(at))
	}
	putTime(m.out[at+timeAt:], time)
	if m.typed {
		m.out[at+typedAt] |= typedBit
	}
	if m.pass == passEvict {
		m.out[at+markAt] |= markBit
	}
}

// add appends a field with the current path, which no field has.
func (m *Merger) add(text []byte) {
	size := fieldHead + len(m.path) + len(text)
	if m.noRoom && (m.count >= MaxFields || len(m.out)+size > MaxBytes) {
		return // all fields are from this message
	}
	m.removeConflicts()
	if len(text) > MaxValue {
		m.dropped = true
		return
	}
	for m.count >= MaxFields || len(m.out)+size > MaxBytes {
		if m.dropped = true; m.pass == passFit || m.noRoom || !m.evict() {
			m.noRoom = true
			return
		}
	}
	at := len(m.out)
	m.out = binary.LittleEndian.AppendUint16(append(m.out, byte(len(m.path))), uint16(len(text)))
	m.out = append(append(append(m.out, 0, 0, 0, 0, 0, 0), m.path...), text...)
	m.stamp(at)
	m.next = len(m.out)
	if !m.out.isTopic(at) {
		m.count++
	}
	word, bit := m.knownBit(m.path)
	*word |= bit
}

// removeConflicts removes the fields above and below the current path and its other spellings, and counts the others.
func (m *Merger) removeConflicts() {
	m.count = 0
	for at := headerSize; at < len(m.out); {
		value, end := m.out.bounds(at)
		if !m.out.isTopic(at) {
			m.count++
		}
		// Of two paths, the shorter one can only be a prefix if a name of the longer one ends with it.
		path := m.out[at+fieldHead : value]
		n := min(len(path), len(m.path))
		nested := len(path) != len(m.path) && path[n-1] == m.path[n-1] && string(path[:n]) == string(m.path[:n])
		if nested || m.isOtherSpelling(at, path) {
			m.remove(at)
		} else {
			at = end
		}
	}
}

// evict removes the unmarked field that was updated least recently, and reports whether there was one.
// Of fields with the same time, the one that was added last goes first.
func (m *Merger) evict() bool {
	oldest, oldestTime := -1, int64(maxTime) // the mark makes a time larger than that
	for at := range m.out.all() {
		if t := getTime(m.out[at+timeAt:]); t <= oldestTime {
			oldest, oldestTime = at, t
		}
	}
	if oldest >= 0 {
		m.remove(oldest)
	}
	return oldest >= 0
}

func (m *Merger) remove(at int) {
	_, end := m.out.bounds(at)
	if !m.out.isTopic(at) {
		m.count--
	}
	m.out = slices.Delete(m.out, at, end)
	m.next = at
}
