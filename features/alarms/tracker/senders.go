package tracker

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Senders remembers when each key of a source last sent a message. All rules about silence that have the
// same topic and key share one table, so a hundred rules need no more memory than one.
//
// Storing the time of every message would double the hub's writes, so the times are stored loosely:
//
//   - After a restart, a rule of up to an hour gives every key its full time again (see [Tracker.Outage]).
//     Such a rule needs no stored times at all.
//   - For longer rules, a key's record holds a bound: the key has sent nothing after that time. The bound
//     is moved an eighth of the shortest such rule ahead whenever a message passes it. After a restart,
//     the bound stands in for the last message, so an alarm can be that much late, but never early.
//
// The caller lists the devices after each restart. Other keys are known only from their messages, so
// each of them always has a record.
type Senders struct {
	id      string // begins the keys of the table's records
	devices bool   // the keys are the hub's devices
	noData  bool   // the table hears only usable values
	rules   []*Rule
	step    windows.Tick // how far a bound is moved ahead; 0 if no rule needs stored times
	// forgotten is the time of a restart that has lost the times of the last messages, or windows.Unset.
	// No silence begins before it, or an edit that makes a rule longer could raise alarms too early.
	forgotten windows.Tick
	list      []sender
	index     map[string]int
	used      int64 // bytes of the senders
}

type sender struct {
	key   string
	from  windows.Tick // when the silence began
	bound windows.Tick // as stored
	// last is the time of the last message, or 0 if that is unknown. It can lie before from, because the tracker
	// may learn of a new device with a time that is later than the device's first message.
	last   windows.Tick
	status status
	// sensors is [Enablement.Sensors], as of the time at which the status was asked for.
	sensors int32

	// The newest time of measurement among the usable values, or 0, and how much later that reading arrived.
	lagMillis int32
	taken     windows.Tick
}

func sendersID(r *Rule) string {
	text := r.Topic + "\x00" + r.KeyExpression()
	if !r.perDevice { // which keys are heard then depends on the selected devices
		text += "\x00" + r.Devices
	}
	return shortHash(text)
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// joinSenders gives a new version of a rule the table that it needs, if any.
func (t *Tracker) joinSenders(r *Rule) {
	id := sendersID(r)
	if r.noData { // which values are usable depends on the rule
		id = shortHash(id + "\x00" + r.Name)
	}
	if r.senders != nil && (r.silent == 0 || r.senders.id != id) {
		t.leaveSenders(r)
	}
	if r.silent == 0 {
		return
	}
	if r.senders == nil {
		at := slices.IndexFunc(r.source.senders, func(s *Senders) bool { return s.id == id })
		if at < 0 {
			at = len(r.source.senders)
			r.source.senders = append(r.source.senders, &Senders{id: id, devices: r.WatchesDevices(), noData: r.noData, forgotten: windows.Unset, index: map[string]int{}})
		}
		r.senders = r.source.senders[at]
		r.senders.rules = append(r.senders.rules, r)
		slices.SortFunc(r.senders.rules, func(a, b *Rule) int { return strings.Compare(a.Name, b.Name) })
	}
	r.nextScan = r.earliestSilence()
	t.chooseStep(r.senders)
}

// leaveSenders takes a rule out of its table, and removes a table that no rule needs.
func (t *Tracker) leaveSenders(r *Rule) {
	s := r.senders
	if s == nil {
		return
	}
	r.senders = nil
	if s.rules = slices.DeleteFunc(s.rules, func(other *Rule) bool { return other == r }); len(s.rules) > 0 {
		t.chooseStep(s)
		return
	}
	for len(s.list) > 0 {
		t.removeSender(s, s.list[len(s.list)-1].key)
	}
	for _, source := range t.sources {
		source.senders = slices.DeleteFunc(source.senders, func(other *Senders) bool { return other == s })
	}
}

// chooseStep adapts the stored bounds to the table's rules.
func (t *Tracker) chooseStep(s *Senders) {
	var step windows.Tick
	for _, r := range s.rules {
		if r.silent > windows.Ticks(leastGrace) && (step == 0 || r.silent/8 < step) {
			step = r.silent / 8
		}
	}
	if step == s.step {
		return
	}
	s.step = step
	for i := range s.list {
		// After a restart, the bound stands in for a message, so moving it ahead would add to the delay.
		if step > 0 && s.list[i].bound <= s.list[i].from+step {
			continue
		}
		if t.moveBound(s, &s.list[i]); !s.stored() {
			t.records[senderKey(s.id, s.list[i].key)] = nil
		}
	}
}

// stored reports whether the senders have records.
func (s *Senders) stored() bool { return s.step > 0 || !s.devices }

func (t *Tracker) moveBound(s *Senders, of *sender) {
	of.bound = windows.Unlimited
	if s.step > 0 {
		of.bound = of.from + s.step
	}
	if s.stored() {
		t.records[senderKey(s.id, of.key)] = encodeTime(of.bound)
	}
}

// find returns the sender with a key, or nil. The result is valid until a sender is added or removed.
func (s *Senders) find(key string) *sender {
	if i, ok := s.index[key]; ok {
		return &s.list[i]
	}
	return nil
}

// addSender adds a key whose silence begins at a time. It returns nil if there is no memory for the key.
func (t *Tracker) addSender(s *Senders, key string, from windows.Tick) *sender {
	if !t.roomForSender(s, senderBytes+int64(len(key))) {
		for _, r := range s.rules {
			r.ignored.NoMemory++
		}
		return nil
	}
	added := t.putSender(s, sender{key: strings.Clone(key), from: max(from, s.forgotten)})
	t.moveBound(s, added)
	for _, r := range s.rules {
		r.nextScan = min(r.nextScan, r.overdueAt(added))
	}
	return added
}

func (t *Tracker) putSender(s *Senders, added sender) *sender {
	t.accountSenders(s, senderBytes+int64(len(added.key)))
	s.index[added.key] = len(s.list)
	s.list = append(s.list, added)
	return &s.list[len(s.list)-1]
}

func (t *Tracker) removeSender(s *Senders, key string) {
	i, ok := s.index[key]
	if !ok {
		return
	}
	last := len(s.list) - 1
	s.list[i] = s.list[last]
	s.index[s.list[i].key] = i
	s.list = slices.Delete(s.list, last, last+1)
	delete(s.index, key)
	t.accountSenders(s, -senderBytes-int64(len(key)))
	if s.stored() {
		t.records[senderKey(s.id, key)] = nil
	}
}
