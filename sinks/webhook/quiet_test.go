package webhook

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestQuietTimeHoldsAcrossPartitionsRestartsAndNodes(t *testing.T) {
	t.Parallel()
	env, r := sinktest.NewEnv(t), newReceiver(t)
	var minutes atomic.Int64
	start := func(mine ...int32) sinktest.Running {
		o := env.Options(newSink(t, definition.Sink{Webhook: r.URL, Secret: testSecret, Quiet: "10m", Key: []string{"site"}}, SinkOptions{
			Private: true, Log: env.Log, Appender: env.Appender, Hub: env.Hub,
			Now: func() time.Time { return time.Unix(1_900_000_000+60*minutes.Load(), 0) },
		}))
		o.Mine = func(p int32) bool { return slices.Contains(mine, p) }
		return sinktest.Start(t, o)
	}
	row := func(partition int32, site string, n int) sinks.Record {
		return sinks.Record{Partition: partition, Key: fmt.Append(nil, n), Value: fmt.Appendf(nil, `{"site":%q,"n":%d}`, site, n)}
	}
	await := func(w sinktest.Running, delivered, skipped int64) {
		t.Helper()
		w.Await(t, fmt.Sprintf("%d posts and %d skipped rows", delivered, skipped), func(s sinks.Status) bool {
			return s.State == sinks.StateIdle && s.Delivered == delivered && s.Skipped == skipped
		})
	}

	// A post that fails does not begin the quiet time.
	r.setDown(true)
	w := start(0, 1)
	env.Commit(t, row(0, "a", 1), row(0, "a", 2), row(0, "b", 3))
	w.Await(t, "the failure", func(s sinks.Status) bool { return strings.Contains(s.Cause, "503") })
	r.setDown(false)
	await(w, 2, 1)
	env.Commit(t, row(1, "a", 4))
	await(w, 2, 2)
	w.Stop()

	minutes.Store(9)
	first, second := start(0), start(1)
	env.Commit(t, row(0, "a", 5), row(1, "b", 6), row(1, "c", 7))
	await(first, 0, 1)
	await(second, 1, 1)
	env.Commit(t, row(0, "c", 8))
	await(first, 0, 2)

	// Skipped rows do not extend the quiet time.
	minutes.Store(10)
	env.Commit(t, row(0, "a", 9), row(0, "c", 10), row(0, "a", 11))
	await(first, 1, 4)
	if got, want := r.delivered(), []int{1, 3, 7, 9}; !slices.Equal(got, want) {
		t.Errorf("the rows %v were posted, want %v", got, want)
	}
}

func TestARetriedAlertDoesNotSilenceANewAlert(t *testing.T) {
	t.Parallel()
	env := sinktest.NewEnv(t)
	var repaired atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !repaired.Load() {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(receiver.Close)
	w := sinktest.Start(t, env.Options(newSink(t, definition.Sink{Webhook: receiver.URL, Secret: testSecret, Quiet: "1h"},
		SinkOptions{Private: true, Log: env.Log, Appender: env.Appender, Hub: env.Hub})))
	row := sinks.Record{Key: []byte("d1"), Value: []byte(`{}`)}
	env.Commit(t, row, row)
	w.Await(t, "the dead letters", func(s sinks.Status) bool { return s.State == sinks.StateIdle && s.DeadLetters == 2 })

	repaired.Store(true)
	w.Retry(t, definition.RetryCounts{Delivered: 1, Skipped: 1})
	env.Commit(t, row, row)
	w.Await(t, "one new alert", func(s sinks.Status) bool { return s.Delivered == 2 && s.Skipped == 2 })
}

func TestQuietKeys(t *testing.T) {
	key := func(recordKey, value string, columns ...string) quietKey {
		q, err := newQuiet("1m", columns, SinkOptions{Now: time.Now})
		if err != nil {
			t.Fatal(err)
		}
		a := testAlert(value)
		a.Record.Key = []byte(recordKey)
		k := q.keyOf(a)
		if missing := slices.Contains(columns, "typo"); missing != (len(q.warnings()) == 1) {
			t.Errorf("the columns %q give the warnings %q", columns, q.warnings())
		}
		return k
	}
	for name, c := range map[string]struct {
		a, b quietKey
		same bool
	}{
		"record key":        {key("k", `{"deviceId":"1"}`), key("k", `{"deviceId":"2"}`), true},
		"other record key":  {key("k", `{}`), key("l", `{}`), false},
		"no record key":     {key("", `{"deviceId":"1"}`), key("", `{"deviceId":"2"}`), false},
		"columns":           {key("k", `{"a":"\u0041"}`, "a"), key("l", `{"A":"A"}`, "a"), true},
		"column boundaries": {key("", `{"a":"xy","b":""}`, "a", "b"), key("", `{"a":"x","b":"y"}`, "a", "b"), false},
		"missing column":    {key("k", `{"a":1}`, "typo"), key("l", `{"a":2}`, "typo"), true},
	} {
		if (c.a == c.b) != c.same {
			t.Errorf("%s: the keys are %x and %x", name, c.a, c.b)
		}
	}
}

func TestQuietForgetsTheOldestKeysWhenItIsFull(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	q, err := newQuiet("1m", nil, SinkOptions{Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	q.maxKeys = 10
	for i := range byte(25) {
		q.remember(posting{quietKey{i}, now.UnixMilli()})
	}
	if len(q.last) != 10 || len(q.order) != 10 || q.isQuiet(quietKey{14}) || !q.isQuiet(quietKey{15}) || len(q.warnings()) != 1 {
		t.Errorf("%d keys, %d postings, warnings %q", len(q.last), len(q.order), q.warnings())
	}
	now = now.Add(time.Hour)
	q.remember(posting{quietKey{0}, now.UnixMilli()})
	if len(q.last) != 1 || len(q.warnings()) != 0 {
		t.Errorf("an hour later: %d keys, warnings %q", len(q.last), q.warnings())
	}
}

// The bytes are those of the example in docs/internals/formats/sink-alerts.md.
func TestPostingBytes(t *testing.T) {
	const want = "01" + "9454ab72bb232c6965a28d78410da6c5" + "000001b8e0949888"
	p := posting{new(quiet).keyOf(testAlert(`{}`)), time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC).UnixMilli()}
	b := encodePosting(p)
	if got, ok := decodePosting(b); hex.EncodeToString(b) != want || !ok || got != p {
		t.Errorf("got %x, which decodes to %v, %t", b, got, ok)
	}
	for _, other := range [][]byte{nil, b[:len(b)-1], append([]byte{2}, b[1:]...)} {
		if _, ok := decodePosting(other); ok {
			t.Errorf("%x is accepted", other)
		}
	}
}
