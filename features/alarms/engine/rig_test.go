package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	deviceLog  = "hub.device-log"
	partitions = 4
)

// rig is a log with the rules and the registry of a hub, on which tests start engines.
type rig struct {
	*testing.T
	partitions int32 // of the device log
	log        *eventlog.Log
	appender   *eventlog.Appender
	ahead      atomic.Int64 // of the engines' clock, in nanoseconds

	mu      sync.Mutex
	rules   []alarm.Stored
	changed chan struct{}
	refused map[string]bool // by partition and offset
	gone    map[string]bool // devices that the registry does not have
}

// onBothLogs runs a test on a log in this process, and with the Kafka client.
func onBothLogs(t *testing.T, test func(*rig)) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		test(newRig(t, true))
	})
	t.Run("remote", func(t *testing.T) {
		slow(t)
		t.Parallel()
		test(newRig(t, false))
	})
}

func slow(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
}

func newRig(t *testing.T, embedded bool) *rig { return newRigOf(t, embedded, partitions) }

func newRigOf(t *testing.T, embedded bool, partitions int32) *rig {
	r := &rig{T: t, partitions: partitions, changed: make(chan struct{}), refused: map[string]bool{}, gone: map[string]bool{}}
	r.log, _ = logtest.Start(t, logtest.Options{Remote: !embedded})
	var err error
	r.appender, err = r.log.NewAppender(eventlog.AppenderOptions{})
	r.must(err)
	t.Cleanup(r.appender.Close)
	r.createTopic(eventlog.TopicSpec{Name: deviceLog, Partitions: partitions, LogAppendTime: true})
	return r
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) createTopic(spec eventlog.TopicSpec) {
	r.Helper()
	r.must(r.log.EnsureTopics(r.Context(), spec))
}

func (r *rig) now() time.Time { return time.Now().Add(time.Duration(r.ahead.Load())) }

func (r *rig) List() []alarm.Stored {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.rules
}

func (r *rig) Broken() map[string]error      { return nil }
func (r *rig) CatchUp(context.Context) error { return nil }

func (r *rig) rulesChanged() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

func (r *rig) Verdicts(_ context.Context, p int32, requests []device.LoggedRequest) map[int64]device.Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	verdicts := map[int64]device.Verdict{}
	for _, q := range requests {
		v := device.Verdict{Known: true}
		if r.refused[fmt.Sprint(p, " ", q.Offset)] {
			v.Refused = "no"
		}
		verdicts[q.Offset] = v
	}
	return verdicts
}

func (r *rig) Identity(_ context.Context, ref device.Ref) (device.Entry, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.gone[ref.Device] {
		return device.Entry{}, device.ErrNotFound
	}
	return device.Entry{}, nil
}

// apply stores a rule as the admin API does, but does not wait for an engine.
func (r *rig) apply(rule alarm.Rule) {
	r.Helper()
	r.applyAt(rule, r.now())
}

func (r *rig) applyAt(rule alarm.Rule, at time.Time) {
	r.Helper()
	rule, err := conditions.Check(rule)
	r.must(err)
	s := alarm.Stored{Rule: rule, Created: at, Applied: at}
	topic := rule.Topic
	if topic == "" {
		topic = deviceLog
	}
	if _, err := r.log.Topic(r.Context(), topic); err == nil {
		ends, err := r.log.Stable(r.Context(), topic)
		r.must(err)
		for p := range int32(len(ends)) {
			s.Start = append(s.Start, ends[p])
		}
	}
	for _, old := range r.List() {
		if old.Name == rule.Name {
			s.Created = old.Created
		}
	}
	r.replace(rule.Name, s)
}

// replace replaces a stored rule, or deletes it.
func (r *rig) replace(name string, by ...alarm.Stored) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rules = append(slices.DeleteFunc(slices.Clone(r.rules), func(s alarm.Stored) bool { return s.Name == name }), by...)
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *rig) append(records ...*eventlog.Record) {
	r.Helper()
	done := make(chan error, len(records))
	for _, record := range records {
		r.appender.Append(r.Context(), record, func(_ *eventlog.Record, err error) { done <- err })
	}
	for range records {
		r.must(<-done)
	}
}

func deviceRecord(kind, id, body string, headers ...string) *eventlog.Record {
	record := &eventlog.Record{Topic: deviceLog, Key: []byte(id), Value: []byte(body)}
	for pair := range slices.Chunk(append(headers, device.HeaderKind, kind), 2) {
		record.Headers = append(record.Headers, eventlog.Header{Key: pair[0], Value: []byte(pair[1])})
	}
	return record
}

// send sends a temperature of a device.
func (r *rig) send(id string, t int) {
	r.Helper()
	r.append(deviceRecord(device.KindTelemetry, id, fmt.Sprintf(`{"t":%d}`, t)))
}

func (r *rig) produce(topic, key, row string) {
	r.Helper()
	r.append(&eventlog.Record{Topic: topic, Key: []byte(key), Value: []byte(row)})
}

// node is a running engine.
type node struct {
	*Engine
	stop func()
}

func (r *rig) start(changes ...func(*Options)) node {
	o := Options{
		Log: r.log, Hub: "hub", Partitions: r.partitions, Rules: r, RulesChanged: r.rulesChanged, Registry: r, Now: r.now,
		EnsureTopics: func(ctx context.Context) (string, error) {
			return alarm.DefaultEventsTopic, r.log.EnsureTopics(ctx, eventlog.AlarmStateTopic("hub"), eventlog.AlarmEventsTopic(alarm.DefaultEventsTopic))
		},
	}
	for _, change := range changes {
		change(&o)
	}
	e := New(o)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { e.Run(ctx) })
	n := node{e, func() {
		cancel()
		running.Wait()
	}}
	r.Cleanup(n.stop)
	return n
}

func (r *rig) eventually(what string, holds func() bool) {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), time.Minute)
	defer cancel()
	for !holds() {
		if !pause.For(ctx, 5*time.Millisecond) {
			r.Fatalf("timed out waiting for %s; the events are %v", what, describe(r.events()))
		}
	}
}

func (r *rig) sync(n node) {
	r.Helper()
	r.eventually("the changes of rules", func() bool { return n.Sync(r.Context()) == nil })
}

// read returns the committed records of a topic that has one partition.
func (r *rig) read(topic string) (records []*eventlog.Record) {
	r.Helper()
	if _, err := r.log.Topic(r.Context(), topic); err != nil {
		return nil
	}
	ends, err := r.log.Stable(r.Context(), topic)
	r.must(err)
	r.must(r.log.ScanRange(r.Context(), topic, 0, 0, ends[0], func(record *eventlog.Record) error {
		records = append(records, record)
		return nil
	}))
	return records
}

func (r *rig) events() (events []alarm.Event) {
	r.Helper()
	for _, record := range r.read(alarm.DefaultEventsTopic) {
		var e alarm.Event
		r.must(json.Unmarshal(record.Value, &e))
		events = append(events, e)
	}
	return events
}

func describe(events []alarm.Event) (lines []string) {
	for _, e := range events {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", e.Rule, e.Key, e.State, e.Reason)))
	}
	return lines
}

// wantEvents waits until the topic has as many events as wanted, and compares them.
func (r *rig) wantEvents(want ...string) (events []alarm.Event) {
	r.Helper()
	r.eventually(fmt.Sprint(want), func() bool {
		events = r.events()
		return len(events) >= len(want)
	})
	if got := describe(events); !slices.Equal(got, want) {
		r.Fatalf("the events are\n%q, want\n%q", got, want)
	}
	return events
}

// wantProblem waits until the problem of a rule contains a text.
func (r *rig) wantProblem(n node, rule, text string) {
	r.Helper()
	r.eventually("the problem "+text, func() bool {
		status, err := n.Status(r.Context())
		return err == nil && slices.ContainsFunc(status.Rules, func(s RuleStatus) bool { return s.Name == rule && strings.Contains(s.Problem, text) })
	})
}

func hot(limit int) alarm.Rule { return alarm.Rule{Name: "hot", When: fmt.Sprint("t > ", limit)} }
