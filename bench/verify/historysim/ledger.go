package historysim

import (
	"maps"
	"slices"
	"strconv"
	"sync"
)

// ledger knows what was sent, and judges what is read. It does no I/O, and is safe for concurrent use.
//
// Reads overlap with sending, and a message whose acknowledgement was lost may or may not be in the
// log. So the ledger has a logical clock. A message counts as stored from its acknowledgement, or from
// the first read that returns the message. A read must return every message that was stored when the
// read began, and may return any other message that was sent.
type ledger struct {
	senders []*sender // fixed before the first message

	mu      sync.Mutex
	clock   int64
	verdict Verdict
}

// row is a message as the hub returns it.
type row struct {
	device, module, body string
	properties           map[string]string
	arrival              int64
	readings             []reading
}

// next adds a message to a sender and returns it. It returns nil if the sender has reached its limit.
func (l *ledger) next(s *sender) *message {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.limit > 0 && len(s.messages) == s.limit {
		return nil
	}
	m := newMessage(len(s.messages), s.random)
	s.messages, s.byBody[m.body] = append(s.messages, m), m
	return m
}

func (l *ledger) acknowledge(m *message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	m.acked = true
	l.verdict.Messages++
	l.markStored(m)
}

func (l *ledger) markStored(m *message) {
	if m.stored == 0 {
		l.clock++
		m.stored = l.clock
	}
}

// now returns the logical clock. Call it before a read begins.
func (l *ledger) now() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.clock
}

func (m *message) storedBy(clock int64) bool { return m.stored != 0 && m.stored <= clock }

// update calls f with the verdict, while no other goroutine uses the verdict.
func (l *ledger) update(f func(*Verdict)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.verdict)
}

func (l *ledger) wrong(format string, args ...any) {
	l.update(func(v *Verdict) { v.Findings.Note(&v.Wrong, format, args...) })
}

func (l *ledger) failed() (failed bool) {
	l.update(func(v *Verdict) { failed = v.faults() > 0 })
	return failed
}

func (l *ledger) find(device, module string) *sender {
	for _, s := range l.senders {
		if s.device == device && s.module == module {
			return s
		}
	}
	return nil
}

// identify returns the sender and the message of a row. It returns nil if nobody sent the row, or if
// seen has the message already.
func (l *ledger) identify(place string, r row, seen map[*message]bool) (*sender, *message) {
	v, s := &l.verdict, l.find(r.device, r.module)
	if s == nil || s.byBody[r.body] == nil {
		v.Findings.Note(&v.Wrong, "%s: the device %q, module %q never sent the body %.100q", place, r.device, r.module, r.body)
		return nil, nil
	}
	m := s.byBody[r.body]
	if seen[m] {
		v.Findings.Note(&v.Doubled, "%s: message %d of %s is there twice", place, m.seq, s)
		return nil, nil
	}
	seen[m] = true
	l.markStored(m)
	if !maps.Equal(r.properties, m.properties) {
		v.Findings.Note(&v.Wrong, "%s: message %d of %s has the properties %q instead of %q", place, m.seq, s, r.properties, m.properties)
	}
	if m.arrival == 0 {
		m.arrival = r.arrival
	} else if m.arrival != r.arrival {
		v.Findings.Note(&v.Wrong, "%s: the time of message %d of %s has changed from %d to %d", place, m.seq, s, m.arrival, r.arrival)
	}
	return s, m
}

func (l *ledger) noteMissing(place string, s *sender, began int64, seen map[*message]bool) {
	for _, m := range s.messages {
		if m.storedBy(began) && !seen[m] {
			l.verdict.Findings.Note(&l.verdict.Lost, "%s: message %d of %s is missing", place, m.seq, s)
		}
	}
}

// checkHistory judges the whole history of a device and its modules. It returns the messages of each
// sender in the order of the history.
func (l *ledger) checkHistory(place, device string, began int64, rows []row) map[*sender][]*message {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := &l.verdict
	v.Reads++
	seen, order, highest := map[*message]bool{}, map[*sender][]*message{}, map[*sender]int{}
	for i, r := range rows {
		s, m := l.identify(place, r, seen)
		if m == nil {
			continue
		}
		// A frozen node may append an unacknowledged message after the sender has moved on.
		if m.acked && m.seq < highest[s] || i > 0 && r.arrival < rows[i-1].arrival {
			v.Findings.Note(&v.Wrong, "%s: message %d of %s comes after a newer message", place, m.seq, s)
		}
		order[s], highest[s] = append(order[s], m), max(highest[s], m.seq)
	}
	for _, s := range l.senders {
		if s.device == device {
			l.noteMissing(place, s, began, seen)
		}
	}
	return order
}

// checkLatest judges latest values that were read before the history. The values may lag behind the
// history, so their field "seq" says up to which message they must equal the history. checkLatest
// reports whether the values include the last message.
func (l *ledger) checkLatest(place string, s *sender, got map[string]field, history []*message) (current bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := &l.verdict
	v.Reads++
	applied := 1 + slices.IndexFunc(history, func(m *message) bool { return m.fields != nil && strconv.Itoa(m.seq) == got["seq"].value })
	want := map[string]field{}
	for _, m := range history[:applied] {
		m.applyTo(want)
	}
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if f, ok := got[path]; !ok {
			v.Findings.Note(&v.WrongLatest, "%s: the field %s of %s is missing", place, path, s)
		} else if f != want[path] {
			v.Findings.Note(&v.WrongLatest, "%s: the field %s of %s is %s at %d instead of %s at %d", place, path, s, f.value, f.arrival, want[path].value, want[path].arrival)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(got)) {
		if _, ok := want[path]; !ok {
			v.Findings.Note(&v.WrongLatest, "%s: %s should not have the field %s", place, s, path)
		}
	}
	return !slices.ContainsFunc(history[applied:], func(m *message) bool { return m.fields != nil })
}

// count is a row of countQuery.
type count struct {
	DeviceID, ModuleID string
	Messages, Numbers  int
}

// countQuery counts the JSON messages of each sender, and their different sequence numbers.
const countQuery = "SELECT deviceId, moduleId, COUNT(*) AS messages, COUNT(DISTINCT seq) AS numbers FROM devices GROUP BY deviceId, moduleId"

// checkCounts judges the result of countQuery. If settled is set, no message is on its way, and the
// history of every device has been read.
func (l *ledger) checkCounts(place string, began int64, counts []count, settled bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := &l.verdict
	v.Reads++
	found := map[*sender]count{}
	for _, c := range counts {
		if isEdited(c.DeviceID) {
			continue
		}
		s := l.find(c.DeviceID, c.ModuleID)
		if _, twice := found[s]; s == nil || twice {
			v.Findings.Note(&v.Wrong, "%s: the row for the device %q, module %q is not expected", place, c.DeviceID, c.ModuleID)
		}
		found[s] = c
	}
	for _, s := range l.senders {
		least, most := 0, 0
		for _, m := range s.messages {
			if m.fields != nil && m.storedBy(began) {
				least, most = least+1, most+1
			} else if m.fields != nil && !settled {
				most++
			}
		}
		if c := found[s]; c.Numbers < least {
			v.Findings.Note(&v.Lost, "%s: %s has %d different JSON messages, but %d are stored", place, s, c.Numbers, least)
		} else if want := min(c.Numbers, most); c.Messages != want {
			v.Findings.Note(&v.Doubled, "%s: %s has %d JSON messages instead of %d", place, s, c.Messages, want)
		}
	}
}

// checkFile judges the rows of a file. seen has the messages of the other files, and gains the
// messages of this file, which checkFile also returns.
func (l *ledger) checkFile(name string, rows []row, seen map[*message]bool) (own []*message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, r := range rows {
		if !isEdited(r.device) {
			if _, m := l.identify(name, r, seen); m != nil {
				own = append(own, m)
			}
		}
		if i > 0 && (r.device < rows[i-1].device || r.device == rows[i-1].device && r.arrival < rows[i-1].arrival) {
			l.verdict.Findings.Note(&l.verdict.Wrong, "%s: row %d is not sorted by device and time", name, i)
		}
	}
	return own
}

// checkComplete notes each stored message that seen lacks.
func (l *ledger) checkComplete(place string, seen map[*message]bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.senders {
		l.noteMissing(place, s, l.clock, seen)
	}
}
