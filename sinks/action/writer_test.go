package action

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/windows/rowid"
)

// rig is a sink with one writer. It runs in a synctest bubble, whose clock moves only while the test
// waits.
type rig struct {
	*testing.T
	hub     *testHub
	sink    *Sink
	writer  sinks.Flusher
	next    int64
	skipped atomic.Int32

	mu         sync.Mutex // guards the following
	letters    map[int64]string
	lettersErr error
}

func withRig(t *testing.T, def definition.Sink, test func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, hub: newTestHub(t, time.Now), letters: map[int64]string{}}
		def.Name, def.Topic, def.AllowWriters = "s", "rows", true
		var err error
		if r.sink, err = New(def, Options{Hub: r.hub}); err != nil {
			t.Fatal(err)
		}
		r.open(sinks.Partition{SinkID: "1"})
		test(r)
		r.writer.Close()
		if r.sink.waiting != (load{}) {
			t.Errorf("%+v are still counted as waiting", r.sink.waiting)
		}
	})
}

// open replaces the writer with one that starts at offset 0.
func (r *rig) open(p sinks.Partition) {
	if r.writer != nil {
		r.writer.Close()
	}
	p.Skip = func(*sinks.Record) { r.skipped.Add(1) }
	p.DeadLetter = func(_ context.Context, record *sinks.Record, cause error) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.letters[record.Offset] = cause.Error()
		return r.lettersErr
	}
	w, err := r.sink.Open(r.Context(), p)
	if err != nil {
		r.Fatal(err)
	}
	r.writer, r.next = w.(sinks.Flusher), 0
}

// write writes records, and waits until the writer can do no more without time passing.
func (r *rig) write(records ...*sinks.Record) {
	r.Helper()
	b := sinks.Batch{From: r.next, Records: records}
	for _, record := range records {
		record.Offset = r.next
		r.next++
	}
	b.Next = r.next
	if err := r.writer.Write(r.Context(), b); err != nil {
		r.Fatal(err)
	}
	synctest.Wait()
}

func (r *rig) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// rows returns fresh rows for a device with the numbers from 0 to n-1.
func rows(id string, n int) (records []*sinks.Record) {
	for i := range n {
		records = append(records, &sinks.Record{Value: []byte(rowFor(id, i)), Timestamp: time.Now()})
	}
	return records
}

func (r *rig) wantEffects(id string, want ...int) {
	r.Helper()
	if got := r.hub.numbers(id); !slices.Equal(got, want) {
		r.Errorf("%s had the actions %v, want %v", id, got, want)
	}
}

func (r *rig) wantDelivered(want int64) {
	r.Helper()
	got, again, err := r.writer.Flush(r.Context(), time.Now())
	if err != nil || got != want || again.IsZero() != (want == r.next) {
		r.Errorf("Flush returned %d, %v, %v; want offset %d of %d", got, again, err, want, r.next)
	}
}

func (r *rig) wantLetters(want map[int64]string) {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	for offset, part := range want {
		if !strings.Contains(r.letters[offset], part) {
			r.Errorf("the dead letter of offset %d is %q, want %q", offset, r.letters[offset], part)
		}
	}
	if len(r.letters) != len(want) {
		r.Errorf("the dead letters are %v, want %d", r.letters, len(want))
	}
}

func (r *rig) warns(part string) bool {
	return slices.ContainsFunc(r.sink.Warnings(), func(w string) bool { return strings.Contains(w, part) })
}

func TestTheRateLimitDelaysOnlyItsDevice(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin", Rate: "2/m"}, func(r *rig) {
		r.write(append(rows("d0", 4), rows("d1", 2)...)...)
		r.wantEffects("d0", 0, 1)
		r.wantEffects("d1", 0, 1)
		r.wantDelivered(2)
		if !r.warns("rate limit of 2/m slows the actions for device d0") || r.warns("loop") {
			t.Errorf("the warnings are %q", r.sink.Warnings())
		}
		r.pass(30 * time.Second)
		r.wantEffects("d0", 0, 1, 2)
		r.pass(30 * time.Second)
		r.wantEffects("d0", 0, 1, 2, 3)
		r.wantDelivered(6)
		r.wantLetters(nil)
		if w := r.sink.Warnings(); len(w) > 0 {
			t.Errorf("the warnings %q outlast their cause", w)
		}
	})
}

func TestARowInFlightCountsOnceAgainstTheRate(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin", Rate: "2/m"}, func(r *rig) {
		answer := make(chan struct{})
		r.hub.around = func(_ context.Context, _ *device.Action, apply func() error) error {
			<-answer
			return apply()
		}
		r.write(rows("d0", 1)...)
		r.write(rows("d0", 1)...)
		close(answer)
		if r.warns("rate limit") {
			t.Errorf("the warnings are %q", r.sink.Warnings())
		}
	})
}

func TestTheDefaultsLetABurstThrough(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		r.write(rows("d0", 100)...)
		r.wantDelivered(100)
		r.wantLetters(nil)
	})
}

func TestRowsThatCannotWaitBecomeDeadLetters(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin", Rate: "1/m", MaxAge: "90s"}, func(r *rig) {
		r.sink.bounds.device.rows, r.sink.bounds.waiting.rows = 2, 3
		r.write(slices.Concat(rows("d0", 4), rows("d1", 3), rows("d2", 1))...)
		r.wantEffects("d2", 0)
		r.pass(time.Minute)
		r.wantEffects("d0", 0, 1)
		r.wantEffects("d1", 0, 1)
		r.wantLetters(map[int64]string{2: "maximum age of 1m30s while it waits", 3: "2 rows already wait for device d0", 6: "3 rows of the sink already wait"})
		r.wantDelivered(8)
	})
}

func TestWriteWaitsWhileTheHubIsBehind(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		var inFlight atomic.Int32
		answer := make(chan struct{})
		r.sink.bounds.active.rows = 3
		r.hub.around = func(_ context.Context, _ *device.Action, apply func() error) error {
			inFlight.Add(1)
			<-answer
			return apply()
		}
		records := slices.Concat(rows("d0", 1), rows("d1", 1), rows("d2", 1), rows("d3", 1))
		done := make(chan error)
		go func() { done <- r.writer.Write(r.Context(), sinks.Batch{Next: 4, Records: records}) }()
		if synctest.Wait(); inFlight.Load() != 3 {
			t.Errorf("%d requests are in flight, want 3", inFlight.Load())
		}
		close(answer)
		if err := <-done; err != nil {
			t.Error(err)
		}
		synctest.Wait()
		r.wantEffects("", 0, 0, 0, 0)
	})
}

func TestLostRepliesAndRestartsRepeatNoAction(t *testing.T) {
	for _, action := range allActions {
		withRig(t, definition.Sink{Action: action, Rate: "3/m"}, func(r *rig) {
			var requests atomic.Int32
			r.hub.around = func(_ context.Context, _ *device.Action, apply func() error) error {
				switch requests.Add(1) {
				case 1:
					return device.ErrBusy
				case 2:
					return errors.Join(apply(), device.ErrUnavailable)
				}
				return apply()
			}
			r.write(rows("d0", 2)...)
			r.pass(time.Minute)
			r.open(sinks.Partition{SinkID: "1"})
			r.write(rows("d0", 4)...) // the repeats must not use up the rate
			r.wantEffects("d0", 0, 1, 2, 3)
			r.wantLetters(nil)
		})
	}
}

func TestANewSinkOrTopicStartsAtOffsetZero(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		for _, p := range []sinks.Partition{{SinkID: "1"}, {SinkID: "2"}, {SinkID: "2", TopicID: [16]byte{1}}, {SinkID: "2", Number: 1}} {
			r.open(p)
			r.write(rows("d0", 1)...)
		}
		r.wantEffects("d0", 0, 0, 0, 0)
	})
}

func TestASlowOrOfflineDeviceDelaysNoOther(t *testing.T) {
	withRig(t, definition.Sink{Action: "method"}, func(r *rig) {
		r.hub.respond = func(_ context.Context, ref device.Ref) (device.MethodResult, error) {
			switch ref.Device {
			case "d0":
				<-time.After(30 * time.Second)
				return device.MethodResult{}, device.ErrNoAnswer
			case "d1":
				return device.MethodResult{}, device.ErrNotOnline
			case "d2":
				return device.MethodResult{Status: 501, Payload: []byte(`"no such method"`)}, nil
			}
			return device.MethodResult{Status: 200}, nil
		}
		r.write(slices.Concat(rows("d0", 2), rows("d1", 1), rows("d2", 1), rows("d3", 2))...)
		r.wantEffects("d0", 0)
		r.wantEffects("d3", 0, 1)
		r.wantDelivered(0)
		r.pass(time.Minute)
		r.wantEffects("d0", 0, 1)
		r.wantLetters(map[int64]string{0: "timed out", 1: "timed out", 2: "not online", 3: `status 501: "no such method"`})
		r.wantDelivered(6)
	})
}

func TestOldRowsAndBackfillsCauseNoAction(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin", MaxAge: "1m"}, func(r *rig) {
		all := rows("d0", 5)
		input := func(age time.Duration) []eventlog.Header {
			return []eventlog.Header{{Key: device.HeaderInputTime, Value: strconv.AppendInt(nil, time.Now().Add(-age).UnixMilli(), 10)}}
		}
		all[0].Timestamp = time.Now().Add(-61 * time.Second)
		all[1].Headers, all[2].Headers = input(time.Hour), input(50*time.Second)
		all[3].Value = nil
		r.write(all...)
		r.wantEffects("d0", 2, 4)
		r.wantLetters(map[int64]string{0: "older than the sink's maximum age of 1m"})
		if r.skipped.Load() != 2 || !r.warns("backfill") {
			t.Errorf("%d rows were skipped, with the warnings %q", r.skipped.Load(), r.sink.Warnings())
		}
	})
}

func TestARowExpiresWhileTheHubIsUnavailable(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin", MaxAge: "10s"}, func(r *rig) {
		back := time.Now().Add(20 * time.Second)
		r.hub.around = func(_ context.Context, _ *device.Action, apply func() error) error {
			if time.Now().Before(back) {
				return device.ErrUnavailable
			}
			return apply()
		}
		r.write(rows("d0", 1)...)
		if r.pass(15 * time.Second); !r.warns("keeps trying") {
			t.Errorf("the warnings are %q", r.sink.Warnings())
		}
		r.pass(15 * time.Second)
		r.wantEffects("d0")
		r.wantLetters(map[int64]string{0: "maximum age"})
	})
}

func TestRowsOfOtherWritersAreRefused(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		r.sink.allowWriters = false
		all := rows("d0", 2)
		all[1].Headers = []eventlog.Header{{Key: "iothub-message-source", Value: []byte("Telemetry")}}
		r.write(all...)
		r.wantEffects("d0")
		r.wantLetters(map[int64]string{0: "a Kafka client wrote", 1: "a route copied"})
	})
}

func TestARowIsKeptUntilItsDeadLetterIsWritten(t *testing.T) {
	withRig(t, definition.Sink{Action: "command"}, func(r *rig) {
		r.write(rows("d0", device.MaxCommands+1)...)
		r.write(rows("unknown", 1)...)
		r.wantLetters(map[int64]string{50: "queue is full", 51: "device not found: unknown"})
		r.lettersErr = errors.New("the log is down")
		held := r.next
		_ = r.writer.Write(r.Context(), sinks.Batch{From: held, Next: held + 1, Records: []*sinks.Record{{Offset: held, Value: []byte("?"), Timestamp: time.Now()}}})
		synctest.Wait()
		if delivered, _, err := r.writer.Flush(r.Context(), time.Now()); delivered != held || !errors.Is(err, r.lettersErr) {
			t.Errorf("Flush returned %d, %v", delivered, err)
		}
	})
}

func TestALoopIsReportedBelowTheRateLimit(t *testing.T) {
	for _, c := range []struct {
		fromTwins bool
		gap       time.Duration
		want      bool
	}{{true, time.Second, true}, {true, 10 * time.Second, false}, {false, time.Second, false}} {
		withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
			r.hub.fromTwins = c.fromTwins
			for range loopRows + 1 {
				r.write(rows("d0", 1)...)
				r.pass(c.gap)
			}
			if r.warns("feed its own action") != c.want {
				t.Errorf("%+v: the warnings are %q", c, r.sink.Warnings())
			}
		})
	}
}

func TestIdleDevicesAreForgotten(t *testing.T) {
	l, now := newLimiter(1, time.Second), time.Unix(0, 0)
	for i := range 10 * minPrune {
		l.take(device.Ref{Device: fmt.Sprint(i)}, now.Add(time.Duration(i)*10*time.Millisecond))
	}
	if len(l.full) > minPrune {
		t.Errorf("the limiter holds %d devices", len(l.full))
	}
}

func TestMetricsLastAsLongAsARunningSink(t *testing.T) {
	registry := prometheus.NewRegistry()
	m := NewMetrics(registry)
	running, checking := counters{metrics: m, sink: "s"}, counters{metrics: m, sink: "s"}
	running.open()
	for i, c := range []*counters{&checking, &running} {
		c.close()
		if families, err := registry.Gather(); err != nil || len(families) != 3*(1-i) {
			t.Errorf("step %d: there are %d metrics (%v)", i, len(families), err)
		}
	}
}

func TestRepairedRowsCauseNoAction(t *testing.T) {
	withRig(t, definition.Sink{Action: "twin"}, func(r *rig) {
		all := rows("d0", 2)
		all[0].Headers = []eventlog.Header{{Key: rowid.Header, Value: (&rowid.Label{Repaired: true}).Append(nil, nil)}}
		r.write(all...)
		r.wantEffects("d0", 1)
	})
}
