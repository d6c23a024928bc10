package replay

import (
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

// Options configure a Replay.
type Options struct {
	// Rule is a rule that conditions.Check has returned.
	Rule alarm.Rule
	// MaxBytes limits the memory for alarms, and separately that for twins. 0 means no limit.
	MaxBytes int64
	// MaxEvents limits Result.Events, and MaxEventBytes limits their texts. 0 means no limit.
	MaxEvents, MaxEventBytes int
	// Load returns the binary device.Twin of a sender that the replay has not been told of, or nil if the
	// sender has no twin. If Load is nil, no such sender has a twin.
	Load func(sender device.Ref) ([]byte, error)
	// Disabled is as in [tracker.Options]. It may be nil.
	Disabled func(deviceIDs []string) map[string]tracker.Enablement
	// GatewayOf is as in [conditions.Evaluator]. It may be nil.
	GatewayOf func(deviceID string) string
}

// Result is what a rule has done.
type Result struct {
	// Events are the earliest events, in the order of their times. Truncated says that there were more.
	Events    []alarm.Event
	Truncated bool
	// Raised and Cleared count all events.
	Raised, Cleared int
}

// Replay runs a rule. The caller calls Start, reports devices and records in the order of time, and calls
// Finish. A Replay must be used by one goroutine.
type Replay struct {
	o         Options
	compiled  *conditions.Compiled
	tracker   *tracker.Tracker
	evaluator *conditions.Evaluator
	rule      *tracker.Rule
	twins     *twins.Table // nil if the rule needs no twins
	selected  [1]bool
	// missing has the senders for which Load has found no twin.
	missing      map[device.Ref]bool
	missingBytes int64

	records    int
	until      windows.Tick // once it is set, only the silences that began by then count
	result     Result
	eventBytes int       // of result.Events
	cutoff     time.Time // of the earliest event that was dropped
}

// advanceEvery is the number of records after which the timers of the other keys are fired. The events do
// not depend on it, and each search for silent devices looks at the whole fleet.
const advanceEvery = 1 << 16

// New returns a replay that has not started.
func New(o Options) (*Replay, error) {
	compiled, err := conditions.Compile(o.Rule)
	if err != nil {
		return nil, err
	}
	r := &Replay{o: o, compiled: compiled, missing: map[device.Ref]bool{}, until: windows.Unlimited}
	r.tracker = tracker.New(tracker.Options{MaxBytes: o.MaxBytes, Selects: func(_ *tracker.Rule, id string) bool { return r.selects(id) }, Disabled: o.Disabled})
	r.evaluator = conditions.NewEvaluator(r.tracker, o.Rule.Topic)
	r.evaluator.GatewayOf = o.GatewayOf
	return r, nil
}

// Start applies the rule at a time.
func (r *Replay) Start(at windows.Tick) {
	r.tracker.SetRule(alarm.Stored{Rule: r.o.Rule, Created: at.Time(), Applied: at.Time()}, at)
	r.rule = r.tracker.Rule(r.o.Rule.Name)
	r.evaluator.Sync()
	r.planTwins()
}

// Apply gives the rule the next record of its source.
func (r *Replay) Apply(partition int32, record *partition.Record) error {
	sender, err := r.senderOf(record)
	if err != nil {
		return err
	}
	if r.records++; r.records%advanceEvery == 0 {
		r.advance(record.Arrival)
	}
	r.evaluator.Apply(partition, record, sender)
	r.collect()
	return nil
}

// Prime gives the rule a record from before its start, whose fields the rule only remembers.
func (r *Replay) Prime(partition int32, record *partition.Record) error {
	sender, err := r.senderOf(record)
	if err == nil {
		r.evaluator.Prime(partition, record, sender)
		r.collect()
	}
	return err
}

// AddLatest lets the rule remember those latest values of a sender that are from before its start.
func (r *Replay) AddLatest(row *latest.Row) error {
	sender, err := r.senderOf(&partition.Record{Key: []byte(row.Ref.Device), Headers: []partition.Header{{Key: device.HeaderModule, Value: []byte(row.Ref.Module)}}})
	if err == nil {
		r.evaluator.ApplyLatest(row, sender, windows.TickOf(r.rule.Applied), windows.MaxTick)
		r.collect()
	}
	return err
}

// Finish lets the clock run up to a time, and returns the result.
func (r *Replay) Finish(until windows.Tick) Result {
	r.advance(until)
	if r.o.Rule.WatchesSilence() { // the tracker may find a silent key a moment after its time
		r.until = until
		r.advance(until + windows.Second)
	}
	r.trim()
	return r.result
}

// Remarks explains all records and values that the rule did not use as they were sent.
func (r *Replay) Remarks() []string { return r.evaluator.Remarks(r.o.Rule.Name, 0).RuleLines("") }

// Problems returns what the conditions could not use so far.
func (r *Replay) Problems() conditions.Problems { return r.evaluator.Problems(r.o.Rule.Name) }

// Ignored returns what the tracker could not use so far.
func (r *Replay) Ignored() tracker.Ignored { return r.rule.Ignored() }

func (r *Replay) advance(to windows.Tick) {
	for done := false; !done; r.collect() {
		done = r.tracker.Advance(r.o.Rule.Topic, to)
	}
}

// collect takes the tracker's events.
func (r *Replay) collect() {
	if r.tracker.Pending() == 0 {
		return
	}
	for _, e := range r.tracker.TakeEvents() {
		overdue := (r.o.Rule.Silent != "" || e.Reason == alarm.NoData) && windows.TickOf(e.Time) <= r.until
		if r.until != windows.Unlimited && !overdue {
			continue
		}
		if e.State == alarm.Raised {
			r.result.Raised++
		} else {
			r.result.Cleared++
		}
		if !r.result.Truncated || e.Time.Before(r.cutoff) {
			r.result.Events, r.eventBytes = append(r.result.Events, e), r.eventBytes+sizeOf(&e)
		}
	}
	if r.exceeds(len(r.result.Events)/2, r.eventBytes/2) {
		r.trim()
	}
}

func (r *Replay) exceeds(events, bytes int) bool {
	return r.o.MaxEvents > 0 && events > r.o.MaxEvents || r.o.MaxEventBytes > 0 && bytes > r.o.MaxEventBytes
}

// trim sorts the events, and drops the latest ones that exceed the limits.
func (r *Replay) trim() {
	events := r.result.Events
	slices.SortStableFunc(events, func(a, b alarm.Event) int { return a.Time.Compare(b.Time) })
	r.eventBytes = 0
	for i := range events {
		if r.exceeds(i+1, r.eventBytes+sizeOf(&events[i])) {
			r.cutoff, r.result.Truncated = events[i].Time, true
			r.result.Events = slices.Delete(events, i, len(events))
			return
		}
		r.eventBytes += sizeOf(&events[i])
	}
}

func sizeOf(e *alarm.Event) int { return 2*len(e.Key) + len(e.Values) + len(e.Description) }
