package model

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

func tick(m Millis) windows.Tick { return windows.TickOfMillis(int64(m)) }

// fault is a mistake that the simulated engine makes on purpose.
type fault string

const (
	losesRecords fault = "a commit loses some records"
	keepsEvents  fault = "a kill keeps the uncommitted events"
	ignoresOrder fault = "the records of a key are applied in any order"
	hastyTimers  fault = "the watermark passes unread records"
	hidesUnfit   fault = "an unfit reading looks like a missing field"
	hidesOutages fault = "an outage seems to have no length"
)

// logged is a record of the device log. number is its place in the history.
type logged struct {
	Step
	number int
}

// change is a version or the deletion of a rule, with the offsets at which it takes effect.
type change struct {
	Step
	stored alarm.Stored
}

// progress is what an engine commits besides the tracker's records.
type progress struct {
	offsets          []int64
	changes          int
	watermark, clock Millis
	judged           map[string]Millis // the arrival of each key's last applied record
	sent             map[string]Millis // likewise, of its last message
	messages         map[string]int    // how many of each key were applied
	devices          map[string]Millis // when each existing device was created
	limits           map[string]int    // of the twins
}

func (p progress) clone() progress {
	p.offsets, p.judged, p.devices = slices.Clone(p.offsets), maps.Clone(p.judged), maps.Clone(p.devices)
	p.limits, p.sent = maps.Clone(p.limits), maps.Clone(p.sent)
	p.messages = maps.Clone(p.messages)
	return p
}

// simulation is a log, and an engine that drives the real evaluator and tracker at a random pace.
type simulation struct {
	*testing.T
	*rand.Rand
	fault   fault
	now     Millis
	history History // what has really happened

	partitionOf map[string]int
	log         [][]logged
	changes     []change
	rules       map[string]alarm.Stored

	committed   progress
	records     map[string][]byte
	events      []alarm.Event
	repetitions map[string][]string

	progress
	tracker   *tracker.Tracker // nil during an outage
	evaluator *conditions.Evaluator
	backAt    Millis // when the outage ends
}

func (s *simulation) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// play runs a history, and returns the outcome.
func (s *simulation) play(h *History, partitions int, kills bool) Outcome {
	s.history, s.now, s.log = History{Unit: h.Unit, End: h.End}, h.Steps[0].At, make([][]logged, partitions)
	s.partitionOf, s.rules, s.records = map[string]int{}, map[string]alarm.Stored{}, map[string][]byte{}
	s.committed = progress{offsets: make([]int64, partitions), clock: s.now, judged: map[string]Millis{}, devices: map[string]Millis{}}
	s.committed.limits, s.committed.sent, s.repetitions = map[string]int{}, map[string]Millis{}, map[string][]string{}
	s.committed.messages = map[string]int{}
	s.start()
	eagerness := 1 + s.IntN(8)
	for _, step := range h.Steps {
		if s.moveTo(step.At); step.Kind != Apply { // the watermark trails the time of an edit
			s.work(s.IntN(eagerness))
		}
		s.take(step)
		s.work(s.IntN(eagerness))
		if kills && s.tracker != nil && s.IntN(40) == 0 {
			s.kill([]Millis{0, 5 * Second, 30 * Second, 10 * Minute}[s.IntN(4)])
		}
	}
	s.moveTo(h.End)
	s.catchUp()
	s.commit()
	o := Describe(s.events, s.tracker.List(tracker.Filter{}, tick(s.now)).Alarms)
	maps.Copy(o.Events, s.repetitions)
	return o
}

func (s *simulation) moveTo(at Millis) {
	if s.tracker == nil && s.backAt <= at {
		s.now = s.backAt
		s.start()
	}
	s.now = at
}

func (s *simulation) take(step Step) {
	switch step.Kind {
	case Send, CreateDevice, DeleteDevice, SetLimit:
		if _, ok := s.partitionOf[step.Device]; !ok {
			s.partitionOf[step.Device] = s.IntN(len(s.log))
		}
		p := s.partitionOf[step.Device]
		s.log[p] = append(s.log[p], logged{step, len(s.history.Steps)})
	case Apply, DeleteRule:
		s.store(step)
	case Acknowledge, Mute, Clear, Ask:
		if s.tracker == nil {
			return // the user gets an error
		}
		// The model says which of these the tracker must refuse: they have no effect there.
		switch s.catchUp(); step.Kind {
		case Mute:
			_ = s.tracker.Mute(step.Rule.Name, step.Key, tick(step.Until), tick(s.now))
		case Clear:
			_, _ = s.tracker.Clear(nil, tracker.Clearing{Rule: step.Rule.Name, Key: step.Key, By: "ada"}, tick(s.now))
		case Ask:
			s.ask(step.Key)
		default:
			_, _ = s.tracker.Acknowledge(nil, step.Rule.Name, step.Key, "ada", "", tick(s.now))
		}
		s.commit()
	}
	s.history.Steps = append(s.history.Steps, step)
}

// ask gets and confirms the announcements of a sink.
func (s *simulation) ask(sink string) {
	confirmation := alarm.Inquiry{Sink: sink}
	for _, e := range s.tracker.Announce(&alarm.Inquiry{Sink: sink, Session: "1"}, tick(s.now)) {
		if confirmation.Sent = append(confirmation.Sent, e.ID()); e.Reminder > 0 || e.Escalated {
			addRepetition(s.repetitions, sink, &e, s.now)
		}
	}
	s.tracker.Announce(&confirmation, tick(s.now))
}

// sender returns the twin of a device for the evaluator.
func (s *simulation) sender(id string) conditions.Sender {
	if limit, ok := s.limits[id]; ok && s.evaluator.NeedsTwins() {
		return conditions.Sender{Twin: []windows.Value{windows.BigintOf(int64(limit))}}
	}
	return conditions.Sender{}
}

// store changes a rule as the admin API does.
func (s *simulation) store(step Step) {
	at := step.At.Time()
	c := change{step, alarm.Stored{Created: at, Applied: at}}
	for _, records := range s.log {
		c.stored.Start = append(c.stored.Start, int64(len(records)))
	}
	if old, ok := s.rules[step.Rule.Name]; ok {
		c.stored.Created = old.Created
	}
	if delete(s.rules, step.Rule.Name); step.Kind == Apply {
		var err error
		c.stored.Rule, err = conditions.Check(step.Rule.Written())
		s.must(err)
		s.rules[step.Rule.Name] = c.stored
	}
	s.changes = append(s.changes, c)
}

func (s *simulation) work(amount int) {
	for i := 0; i < amount && s.tracker != nil; i++ {
		switch n := s.IntN(10); {
		case n == 0:
			s.commit()
		case n < 3:
			s.advance(s.safeWatermark() - Millis(s.IntN(3))*s.history.Unit)
		default:
			s.applyNext()
		}
	}
}

func (s *simulation) catchUp() {
	for s.applyNext() {
	}
	s.advance(s.now)
}

// safeWatermark returns a time before which the engine has applied everything.
func (s *simulation) safeWatermark() Millis {
	at := s.now
	for p, records := range s.log {
		if unread := records[s.offsets[p]:]; len(unread) > 0 && s.fault != hastyTimers {
			at = min(at, unread[0].At)
		}
	}
	if s.progress.changes < len(s.changes) {
		at = min(at, s.changes[s.progress.changes].At-s.history.Unit)
	}
	return at
}

func (s *simulation) advance(to Millis) {
	s.watermark = max(s.watermark, to)
	for !s.tracker.Advance("", tick(s.watermark)) {
		s.commit()
	}
}

// applyNext applies the next record of a random partition, or the next change if all partitions have
// reached its offsets. It returns false if nothing is left.
func (s *simulation) applyNext() bool {
	var next *change
	if s.progress.changes < len(s.changes) {
		next = &s.changes[s.progress.changes]
	}
	for _, p := range s.Perm(len(s.log)) {
		offset := s.offsets[p]
		if offset < int64(len(s.log[p])) && (next == nil || offset < next.stored.Start[p]) && s.isNextOfItsSite(&s.log[p][offset]) {
			s.applyRecord(p, offset)
			return true
		}
	}
	if next == nil {
		return false
	}
	if next.Kind == DeleteRule { // an edit must not depend on the watermark
		s.advance(next.At)
	}
	for next.Kind == Apply && !s.tracker.SetRule(next.stored, tick(next.At)) || next.Kind == DeleteRule && !s.tracker.DeleteRule(next.Rule.Name, tick(next.At)) {
		s.commit()
	}
	s.progress.changes++
	s.rulesTookEffect()
	s.advance(next.At)
	return true
}

func (s *simulation) isNextOfItsSite(r *logged) bool {
	for p, records := range s.log {
		for _, other := range records[s.offsets[p]:] {
			if r.Message.Site != "" && other.Message.Site == r.Message.Site && other.number < r.number {
				return s.fault == ignoresOrder
			}
		}
	}
	return true
}

func (s *simulation) applyRecord(p int, offset int64) {
	r := &s.log[p][offset]
	switch r.Kind {
	case CreateDevice:
		s.devices[r.Device] = r.At
		s.tracker.DeviceCreated(r.Device, tick(r.At))
	case DeleteDevice:
		delete(s.devices, r.Device)
		delete(s.limits, r.Device)
		s.tracker.DeviceDeleted(r.Device, tick(r.At))
	case SetLimit:
		before := s.sender(r.Device)
		s.limits[r.Device] = r.Limit
		s.evaluator.ApplyTwin(int32(p), &conditions.TwinChange{Ref: device.Ref{Device: r.Device}, At: tick(r.At), Before: &before, After: s.sender(r.Device)})
	default:
		record := recordOf(&r.Step, offset)
		if s.fault == hidesUnfit {
			record.Headers = nil
		}
		s.evaluator.Apply(int32(p), record, s.sender(r.Device))
		s.sent[r.Device], s.sent[r.Message.Site] = r.At, r.At
		s.messages[r.Device]++
		s.messages[r.Message.Site]++
	}
	s.judged[r.Device], s.judged[r.Message.Site] = r.At, r.At
	s.offsets[p]++
}

func recordOf(s *Step, offset int64) *partition.Record {
	headers := []partition.Header{{Key: device.HeaderReadings, Value: s.Message.Readings()}}
	return &partition.Record{Offset: offset, Arrival: tick(s.At), ByLog: true, Key: []byte(s.Device), Value: s.Message.JSON(), Headers: headers}
}

// rulesTookEffect lists the devices, as the engine does with its view of the twins.
func (s *simulation) rulesTookEffect() {
	s.evaluator.Sync()
	var since windows.Tick
	for _, r := range s.tracker.Rules() {
		if r.WatchesSilence() && r.PerDevice() {
			since = max(since, windows.TickOf(r.Applied))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(s.devices)) {
		s.tracker.DeviceChanged(id, max(since, tick(s.devices[id])))
		s.evaluator.ApplyTwin(0, &conditions.TwinChange{Ref: device.Ref{Device: id}, At: tick(s.judged[id]), After: s.sender(id), Survey: true})
	}
}

func (s *simulation) commit() {
	events, records := s.tracker.Take()
	s.events = append(s.events, events...)
	for _, r := range records {
		if s.fault != losesRecords || s.IntN(10) > 0 {
			s.records[string(r.Key)] = slices.Clone(r.Value)
		}
	}
	s.clock = s.now
	s.committed = s.clone()
}

func (s *simulation) kill(outage Millis) {
	if s.fault == keepsEvents {
		s.events = append(s.events, s.tracker.TakeEvents()...)
	}
	s.tracker, s.backAt = nil, s.now+outage
}

// start makes a new tracker from what was committed.
func (s *simulation) start() {
	s.progress, s.tracker = s.committed.clone(), tracker.New(tracker.Options{})
	for _, key := range slices.Sorted(maps.Keys(s.records)) {
		s.must(s.tracker.Load([]byte(key), s.records[key]))
	}
	s.history.Outages = append(s.history.Outages, Outage{From: s.clock, To: s.now, Watermark: s.watermark, Judged: s.committed.judged, Sent: s.committed.sent, Messages: s.committed.messages})
	if s.fault == hidesOutages {
		s.clock = s.now
	}
	s.must(s.tracker.Resume(tick(s.clock), tick(s.now)))
	s.evaluator = conditions.NewEvaluator(s.tracker, "")
	s.rulesTookEffect()
}
