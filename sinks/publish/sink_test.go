package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
	"github.com/gemello/gemello/windows/rowid"
)

// recorder is a broker that keeps what is published.
type recorder struct {
	mu       sync.Mutex
	messages []bus.Message
	calls    int
	err      error
}

func (r *recorder) Publish(_ context.Context, from bus.Principal, all []bus.Message) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		return r.err
	}
	r.calls++
	for _, m := range all {
		m.From, m.Payload = from, slices.Clone(m.Payload)
		r.messages = append(r.messages, m)
	}
	return nil
}

func (r *recorder) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = err
}

func newSink(t *testing.T, d definition.Sink, o Options) *Sink {
	t.Helper()
	s, err := New(d.WithDefaults(), o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestContract(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	sinktest.Run(t, sinktest.Kind{New: func(t *testing.T, _ sinktest.Env) sinktest.Destination {
		broker := &recorder{}
		return sinktest.Destination{
			Sink:   func() sinks.Sink { return newSink(t, definition.Sink{MQTT: "r/{{n}}"}, Options{Broker: broker}) },
			BadRow: []byte(`{"n":"1/2"}`),
			Delivered: func() (numbers []int) {
				broker.mu.Lock()
				defer broker.mu.Unlock()
				for _, m := range broker.messages {
					n, _ := strconv.Atoi(strings.TrimPrefix(m.Topic, "r/"))
					numbers = append(numbers, n)
				}
				return numbers
			},
			Outage: func() func() {
				broker.fail(errors.New("the log is down"))
				return func() { broker.fail(nil) }
			},
		}
	}})
}

// write gives records to a sink in one batch. It returns the broker, and what became of the records
// that were not published.
func write(t *testing.T, d definition.Sink, now time.Time, records ...*sinks.Record) (broker *recorder, others []string) {
	t.Helper()
	broker = &recorder{}
	w, err := newSink(t, d, Options{Broker: broker, Now: func() time.Time { return now }}).Open(t.Context(), sinks.Partition{
		Sink: "live",
		Skip: func(*sinks.Record) { others = append(others, "skipped") },
		DeadLetter: func(_ context.Context, _ *sinks.Record, cause error) error {
			others = append(others, cause.Error())
			return nil
		},
	})
	if err == nil {
		defer w.Close()
		err = w.Write(t.Context(), sinks.Batch{Records: records})
	}
	if err != nil {
		t.Fatal(err)
	}
	return broker, others
}

func TestWhatARowBecomes(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	const on = `{"deviceId":"plug","state":"ON"}`
	row := sinks.Record{Value: []byte(on), Timestamp: now}
	old := sinks.Record{Value: row.Value, Timestamp: now.Add(-time.Hour)}
	backfill, routed := row, row
	backfill.Headers = []eventlog.Header{{Key: device.HeaderInputTime, Value: fmt.Append(nil, old.Timestamp.UnixMilli())}}
	routed.Headers = []eventlog.Header{{Key: "iothub-message-source", Value: []byte("Telemetry")}}
	for name, c := range map[string]struct {
		d       definition.Sink
		guarded bool
		record  sinks.Record
		want    string
	}{
		"the row":              {record: row, want: "sink live: r/plug " + on + " 1 false"},
		"options":              {d: definition.Sink{Template: "{{state}}", QoS: "0", Retain: true}, record: row, want: "r/plug ON 0 true"},
		"an old row":           {record: old, want: "r/plug"},
		"a backfill":           {record: backfill, want: "r/plug"},
		"young enough":         {d: definition.Sink{MaxAge: "5m"}, record: row, want: "r/plug"},
		"too old":              {d: definition.Sink{MaxAge: "5m"}, record: old, want: "older than the sink's maximum age of 5m"},
		"a backfill, too old":  {d: definition.Sink{MaxAge: "5m"}, record: backfill, want: "skipped"},
		"a tombstone":          {want: "skipped"},
		"a wildcard":           {record: sinks.Record{Value: []byte(`{"deviceId":"#"}`)}, want: "add a level or a wildcard"},
		"too large":            {record: sinks.Record{Value: fmt.Appendf(nil, `{"deviceId":"a","b":"%*s"}`, ingest.MaxMessage, "")}, want: "bytes; at most"},
		"from a Kafka client":  {guarded: true, record: row, want: "a Kafka client wrote this row"},
		"copied from a device": {guarded: true, record: routed, want: "a route copied it"},
	} {
		c.d.MQTT, c.d.AllowWriters = "r/{{deviceId}}", !c.guarded
		broker, got := write(t, c.d, now, &c.record)
		for _, m := range broker.messages {
			got = append(got, fmt.Sprintf("%s: %s %s %d %t", m.From, m.Topic, m.Payload, m.QoS, m.Retain))
		}
		if len(got) != 1 || !strings.Contains(got[0], c.want) {
			t.Errorf("%s: got %.200q, want %q", name, got, c.want)
		}
	}
}

func TestBatchesAreBoundedInBytes(t *testing.T) {
	records := slices.Repeat([]*sinks.Record{{Value: fmt.Appendf(nil, `{"a":"%*s"}`, 1<<10, "")}}, 20)
	for text, calls := range map[string]int{"{{a}}": 1, strings.Repeat("{{a}}", 128): 3} {
		broker, _ := write(t, definition.Sink{MQTT: "r", Template: text, AllowWriters: true}, time.Time{}, records...)
		if len(broker.messages) != len(records) || broker.calls != calls {
			t.Errorf("got %d messages in %d calls, want %d in %d", len(broker.messages), broker.calls, len(records), calls)
		}
	}
}

func TestProblemsOfTheSetup(t *testing.T) {
	s := newSink(t, definition.Sink{MQTT: "r/{{id}}", Template: "{{state}}"}, Options{Columns: func() []string { return []string{"deviceId", "state"} }})
	if _, err := s.Open(t.Context(), sinks.Partition{}); err == nil || !strings.Contains(err.Error(), "mqtt.broker") {
		t.Errorf("without a broker: %v", err)
	}
	if w := s.Warnings(); len(w) != 1 || !strings.Contains(w[0], "no column for the template's {{id}};") {
		t.Errorf("the warnings are %q", w)
	}
}

func TestRepairedRowsAreNotPublished(t *testing.T) {
	record := &sinks.Record{Value: []byte(`{}`), Headers: []eventlog.Header{{Key: rowid.Header, Value: (&rowid.Label{Repaired: true}).Append(nil, nil)}}}
	broker, others := write(t, definition.Sink{MQTT: "r/all", AllowWriters: true}, time.Time{}, record)
	if len(broker.messages) > 0 || !slices.Equal(others, []string{"skipped"}) {
		t.Errorf("%d messages were published, and the other rows are %q", len(broker.messages), others)
	}
}
