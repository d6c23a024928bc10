package intake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// rig is an intake with one partition, in which the model ID of a twin chooses the type.
type rig struct {
	*testing.T
	*Intake
	set     *catalog.Set
	now     time.Time
	models  map[string]string
	changed []string // the position is its length
	reads   int
	down    bool
	during  func() // called while a twin is read
	slept   time.Duration
}

// noValues is a fleet without latest values.
type noValues struct{ Values }

func (noValues) Latest(context.Context, device.Ref) (latest.Report, error) {
	return latest.Report{}, nil
}

func newRig(t *testing.T, cacheBytes int64) *rig {
	r := &rig{T: t, set: &catalog.Set{}, now: time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), models: map[string]string{}}
	for name, d := range map[string]definition.Driver{
		"a": {Select: map[string]string{"v": "'a'"}}, "b": {Select: map[string]string{"v": "'b'"}}, "js": {Format: pipeline.Bytes, Decoder: "{}"},
		"each": {Each: "m"},
	} {
		e := &catalog.Entry{}
		e.Type = definition.Type{Name: name, Devices: "modelId = '" + name + "'", Fields: []definition.Field{{Name: "v", Kind: definition.Text}}, Drivers: []definition.Driver{d}}
		var err error
		if e.Compiled, err = driver.Compile(&e.Type); err != nil {
			t.Fatal(err)
		}
		r.set.Entries = append(r.set.Entries, e)
	}
	r.Intake = New(Options{
		Types: func() *catalog.Set { return r.set }, Twins: r, Values: noValues{}, Run: r.run, CacheBytes: cacheBytes,
		Now: func() (_, _ time.Time) { return r.now, r.now },
		Sleep: func(_ context.Context, d time.Duration) bool {
			if d != retryEvery {
				r.now, r.slept = r.now.Add(d), r.slept+d
			}
			return true
		},
	})
	t.Cleanup(r.Close)
	return r
}

func (r *rig) Partitions() int32        { return 1 }
func (r *rig) PartitionOf(string) int32 { return 0 }

func (r *rig) Twin(_ context.Context, ref device.Ref) (doc device.Document, err error) {
	r.senders.checks.Wait()
	if r.down {
		return doc, device.ErrUnavailable
	}
	r.reads++
	if doc.Twin.ModelID = r.models[ref.Device]; r.during != nil {
		r.during()
	}
	return doc, nil
}

func (r *rig) TwinsChangedSince(_ context.Context, _ int32, position int64) (registry.ChangedTwins, error) {
	if r.down {
		return registry.ChangedTwins{}, device.ErrUnavailable
	}
	return registry.ChangedTwins{Keys: r.changed[max(position, 0):], Known: position >= 0, Position: int64(len(r.changed))}, nil
}

// run stands for a decoder that loops for 100 ms on an empty payload, throws on "!", and otherwise
// takes 10 µs for each byte.
func (r *rig) run(c *sql.UserCall) (windows.Value, time.Duration, error) {
	size := len(c.Args[0].Record().Fields[0].Value.Array())
	if size == 0 {
		return windows.Value{}, 100 * time.Millisecond, &sql.Runaway{Reason: "too many steps"}
	}
	if c.Args[0].Record().Fields[0].Value.Array()[0].Bigint() == '!' {
		return windows.Value{}, 10 * time.Millisecond, errors.New("an exception")
	}
	return windows.RecordOf(&windows.Object{Fields: []windows.Field{{Name: "v", Value: windows.StringOf("js")}}}), time.Duration(size) * 10 * time.Microsecond, nil
}

func (r *rig) change(id, model string) { r.models[id], r.changed = model, append(r.changed, id) }

// send returns the readings of a message, or the error.
func (r *rig) send(id, body string, channel registry.Channel) string {
	defer r.senders.checks.Wait()
	read, err := r.Read(r.Context(), &registry.Telemetry{DeviceID: id, Channel: channel}, []registry.Content{{Body: []byte(body)}}, true)
	if read == nil {
		return fmt.Sprint(err)
	}
	defer read.Release(true)
	return string(read.Of(0))
}

func (r *rig) want(id, value string) {
	r.Helper()
	if got := r.send(id, "{}", registry.Session); !strings.Contains(got, `"v":"`+value+`"`) {
		r.Errorf("%s is read as %s, want %s", id, got, value)
	}
}

func TestATwinIsReadAgainOnlyAfterItHasChanged(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("d", "a")
	r.want("d", "a")
	r.want("d", "a")
	before := r.reads
	for range 100 {
		r.now = r.now.Add(time.Second)
		r.want("d", "a")
	}
	if r.reads != before {
		t.Errorf("the twin was read %d more times", r.reads-before)
	}
	for _, step := range []time.Duration{time.Second, trustFor - 1, trustFor, time.Hour} {
		for _, model := range []string{"b", "a"} {
			r.change("d", model)
			for waited := step; waited < trustFor; waited += step {
				r.now = r.now.Add(step)
				r.send("d", "{}", registry.Session)
			}
			r.now = r.now.Add(step)
			r.want("d", model)
		}
	}
}

func TestAReportedPatchAndASingleRequestSeeTheNewTwinAtOnce(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("d", "a")
	r.want("d", "a")
	r.TwinChanged(device.Ref{Device: "d"})
	r.during = func() { // the patch is accepted while the old twin is on its way
		r.change("d", "b")
		r.TwinChanged(device.Ref{Device: "d"})
	}
	r.want("d", "a")
	r.during = nil
	r.want("d", "b")
	r.change("d", "a")
	if got := r.send("d", "{}", registry.Sessionless); !strings.Contains(got, `"a"`) {
		t.Errorf("a single request is read as %s", got)
	}
}

func TestWithoutThePartitionOnlyKnownSendersAreAccepted(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("known", "a")
	r.want("known", "a")
	r.want("known", "a")
	r.down, r.now = true, r.now.Add(time.Minute)
	r.want("known", "a")
	if got := r.send("new", "{}", registry.Session); !strings.Contains(got, "cannot read the twin of new") {
		t.Errorf("a new sender gets %s", got)
	}
}

func TestACallerThatMustNotWaitReadsNoTwinAndRunsNoDecoder(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("d", "js")
	for range 3 {
		_, err := r.Read(t.Context(), &registry.Telemetry{DeviceID: "d"}, []registry.Content{{Body: []byte("x")}}, false)
		if !errors.Is(err, registry.ErrWouldWait) {
			t.Errorf("got %v", err)
		}
		r.want("d", "js")
	}
}

func TestALoopingDecoderDelaysOnlyItsSenders(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("bad", "js")
	r.change("good", "js")
	const loops = 100
	for range loops {
		if got := r.send("bad", "", registry.Session); !strings.Contains(got, "too many steps") {
			t.Fatalf("got %s", got)
		}
		before := r.slept
		if r.want("good", "js"); r.slept != before {
			t.Fatal("the other device had to wait")
		}
	}
	if least := (loops-2)*slowShare*100*time.Millisecond - slowCredit; r.slept < least {
		t.Errorf("the device has waited for %v, want at least %v", r.slept, least)
	}
	before := r.slept
	if got := r.send("bad", "", registry.Relay); !strings.Contains(got, "skipped the decoder") || r.slept != before {
		t.Errorf("a gateway waits for %v, and gets %s", r.slept-before, got)
	}
	r.want("bad", "js")
}

func TestASlowExceptionCostsOneMessage(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1<<20)
	r.change("d", "js")
	if got := r.send("d", "!", registry.Relay); !strings.Contains(got, "an exception") {
		t.Fatalf("got %s", got)
	}
	for i := range 100 {
		if got := r.send("d", strings.Repeat("x", 1000), registry.Relay); !strings.Contains(got, `"v":"js"`) {
			t.Fatalf("message %d: got %s", i, got)
		}
	}
}

func TestManySlowCallsAreThrottledButNeverSkipped(t *testing.T) {
	r := newRig(t, 1<<20)
	r.change("d", "js")
	for size, throttled := range map[int]bool{10: false, 1500: true} {
		r.now, r.slept = r.now.Add(time.Hour), 0
		for range 100 {
			if got := r.send("d", strings.Repeat("x", size), registry.Relay); !strings.Contains(got, `"v":"js"`) {
				t.Fatalf("got %s", got)
			}
		}
		if r.slept > 10*time.Second != throttled {
			t.Errorf("%d bytes: the device has waited for %v", size, r.slept)
		}
	}
}

func TestTheCacheAndTheProblemsAreBounded(t *testing.T) {
	const devices = maxTypeProblems + 500
	r := newRig(t, 100*senderBytes)
	for i := range devices {
		r.change(fmt.Sprint(i), "a")
		r.send(fmt.Sprint(i), "not JSON", registry.Session)
	}
	report, total := r.Report(r.set.Named("a")), int64(0)
	for _, p := range report.Problems {
		total += p.Count
	}
	if len(report.Senders) == 0 || len(report.Senders) > 100 || len(report.Problems) != maxTypeProblems+1 || total != devices {
		t.Errorf("%d senders, and %d problems in %d rows", len(report.Senders), total, len(report.Problems))
	}
	if r.TypesChanged(&catalog.Set{}); r.usage.named != 0 || len(r.usage.types) != 0 || r.senders.shards[0].bytes != 0 {
		t.Error("a deleted type has left something behind")
	}
}

func TestExpandingMessagesHoldNeitherASharedGoroutineNorMuchMemory(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1<<20)
	r.change("d", "each")
	body := `{"v":"` + strings.Repeat("x", 4000) + `","m":[{}` + strings.Repeat(",{}", 200) + `]}`
	if got := r.send("d", body, registry.Session); len(got) < 800_000 {
		t.Fatalf("the readings are %.200s", got)
	}
	from, one := &registry.Telemetry{DeviceID: "d"}, []registry.Content{{Body: []byte(body)}}
	if _, err := r.Read(t.Context(), from, one, false); !errors.Is(err, registry.ErrWouldWait) {
		t.Errorf("a caller that must not wait gets %v", err)
	}
	if _, err := r.Read(t.Context(), from, slices.Repeat(one, 4), true); !errors.Is(err, registry.ErrReadSingly) {
		t.Errorf("four messages give %v", err)
	}
}
