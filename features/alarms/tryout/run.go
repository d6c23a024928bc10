package tryout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const (
	maxEvents     = 10_000
	maxEventBytes = 2 << 20

	devicePage    = 100
	deviceTimeout = 30 * time.Second

	// The first sampleAll records, and then one of sampleEvery, are searched for the rule's fields.
	sampleAll, sampleEvery = 1000, 101
)

// dryRun is one run of a rule over the past.
type dryRun struct {
	rule    alarm.Rule
	devices Devices
	latest  Latest
	reading past.Options
	replay  *replay.Replay
	sample  *fields.Sample

	beginsLater bool // the history does not reach back to the start of the range
	started     bool
	enabled     map[string]bool // the devices that can get an alarm about missing data
	gateways    gateways
	response    Response
}

// run tries a rule that conditions.Check has returned.
func run(ctx context.Context, rule alarm.Rule, span pastsql.Range, place pastsql.Place, from *Options) (*Response, error) {
	compiled, err := conditions.Compile(rule)
	if err != nil {
		return nil, err
	}
	t := &dryRun{rule: rule, devices: from.Devices, latest: from.Latest, reading: place.Options(compiled.NeedsTwins()), sample: fields.NewSample(pipeline.Payload{})}
	t.response = Response{From: time.UnixMilli(span.FromMillis()).UTC(), To: time.UnixMilli(span.ToMillis()).UTC(), Warnings: []string{}}
	t.reading.From, t.reading.To = span.Millis()
	t.reading.Warn = func(w warning.Coded) {
		t.beginsLater = t.beginsLater || w.Code == history.BeginsLater
		t.warn("%s", w.Message)
	}
	// Alarms and twins take up to a third of the memory each. Sorting and the events take the rest.
	memory := t.reading.MaxMemory
	o := replay.Options{Rule: rule, MaxBytes: memory / 3, MaxEvents: maxEvents, MaxEventBytes: maxEventBytes}
	t.gateways = gateways{ofSensor: from.GatewayOf, parents: map[string]string{}, edges: map[string]string{}}
	o.GatewayOf = t.gateways.of
	if rule.NoData != "" && rule.WatchesDevices() {
		t.enabled, o.Disabled = map[string]bool{}, t.disabled
	}
	if t.reading.Twin != nil {
		o.Load = func(sender device.Ref) ([]byte, error) { return t.reading.Twin(ctx, sender) }
	}
	if t.replay, err = replay.New(o); err == nil {
		err = t.read(ctx)
	}
	if errors.Is(err, replay.ErrTooManyTwins) {
		err = &past.MemoryError{Limit: memory, Needs: "the twins of the devices", Advice: "read fewer $twin columns, or give the node more memory"}
	}
	if err != nil {
		return nil, err
	}
	t.finish()
	return &t.response, nil
}

func (t *dryRun) warn(format string, args ...any) {
	t.response.Warnings = append(t.response.Warnings, fmt.Sprintf(format, args...))
}

// disabled counts the deleted devices as disabled, or their data would be missing for ever.
func (t *dryRun) disabled(ids []string) map[string]tracker.Enablement {
	answers := map[string]tracker.Enablement{}
	for _, id := range ids {
		answers[id] = tracker.Enablement{Disabled: !t.enabled[id]}
	}
	return answers
}

// read gives the records of the range to the rule.
func (t *dryRun) read(ctx context.Context) error {
	columns := history.Module | history.Properties | history.Body
	fleet := t.replay.WatchesFleet() && t.rule.Silent != ""
	if fleet {
		columns = 0
	}
	if t.recalls() {
		if err := t.startWithValues(ctx); err != nil {
			return err
		}
	}
	err := past.Records(ctx, conditions.Source(t.rule), columns, t.reading, func(number int32, r *partition.Record) error {
		if err := t.start(ctx, r.Arrival); err != nil {
			return err
		}
		if t.response.Records++; fleet && !t.matters(partition.Text(r.Key)) {
			return nil // a device that has been deleted since would stay silent for ever
		}
		if n := t.response.Records; !fleet && (n <= sampleAll || n%sampleEvery == 0) {
			e := &sql.Envelope{}
			if t.rule.ReadsDevices() {
				payload.SetReadings(e, r.Header(device.HeaderReadings))
			}
			t.sample.AddRecord(r.Value, e, nil)
		}
		return t.replay.Apply(number, r)
	})
	if err != nil {
		return err
	}
	return t.start(ctx, windows.TickOf(t.response.To))
}

// matters reports whether a rule about silence watches a device or its gateway.
func (t *dryRun) matters(deviceID string) bool {
	if t.replay.Watches(deviceID) {
		return true
	}
	gateway := t.gateways.of(deviceID)
	return gateway != "" && t.replay.Watches(gateway)
}

// start applies the rule, unless it has been applied. If the history lacks the beginning of the range, the
// rule starts with the first record, because all devices would seem silent before.
func (t *dryRun) start(ctx context.Context, first windows.Tick) error {
	if t.started {
		return nil
	}
	if t.started = true; t.beginsLater && t.rule.WatchesSilence() {
		t.response.From = first.Time()
	}
	t.replay.Start(windows.TickOf(t.response.From))
	if !t.replay.NeedsFleet() {
		return nil
	}
	for p := range t.devices.Partitions() {
		for after, more := (device.Ref{}), true; more; {
			var err error
			if after, more, err = t.addDevices(ctx, p, after); err != nil {
				return err
			}
		}
	}
	return nil
}

// addDevices reports a page of devices to the rule. It returns the page's last entry, if it has one.
func (t *dryRun) addDevices(ctx context.Context, partition int32, after device.Ref) (last device.Ref, more bool, err error) {
	if t.reading.Pace != nil {
		if err := t.reading.Pace(ctx); err != nil {
			return last, false, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, deviceTimeout)
	defer cancel()
	docs, err := t.devices.Documents(ctx, partition, after, devicePage)
	if err != nil {
		return last, false, fmt.Errorf("cannot list the devices: %w", err)
	}
	var twin []byte
	for i := range docs {
		id := &docs[i].Identity
		if last = id.Ref(); last.Module != "" || id.Status == device.Disabled && t.replay.WatchesFleet() {
			continue
		}
		if t.rule.Silent != "" {
			t.gateways.add(id)
		}
		if t.enabled != nil {
			t.enabled[id.DeviceID] = true
		}
		since := t.response.From
		if id.Created().After(since) {
			since = id.Created()
		}
		if twin, err = docs[i].Twin.AppendBinary(twin[:0]); err == nil {
			err = t.replay.AddDevice(id.DeviceID, twin, windows.TickOf(since))
		}
		if err != nil {
			return last, false, err
		}
	}
	return last, len(docs) > 0, nil
}

// finish completes the response.
func (t *dryRun) finish() {
	r, result := &t.response, t.replay.Finish(windows.TickOf(t.response.To))
	r.Events, r.Truncated = append([]alarm.Event{}, result.Events...), result.Truncated
	r.Raised, r.Cleared, r.Active = result.Raised, result.Cleared, result.Raised-result.Cleared
	if r.Raised > 0 { // the sample may lack a rare field that has raised an alarm
		t.sample = nil
	}
	r.Warnings = append(r.Warnings, conditions.Warnings(t.rule, t.sample)...)
	if t.replay.NeedsTwins() {
		t.warn("the rule was tried with today's twins, because the history has no earlier twins")
	}
	for _, line := range t.replay.Remarks() {
		t.warn("%s", line)
	}
	if t.replay.Ignored().NoMemory > 0 {
		t.warn("some alarms may be missing, because the rule has more keys than fit into the memory of a query; try the rule on fewer devices")
	}
}
