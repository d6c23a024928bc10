package input

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows"
)

func TestASourceContinuesAtTheFirstNewRecordAfterASetback(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	log, now, gaps, stored := logtest.StartLossy(t, nil), time.Now(), 0, []byte("{}")
	// read applies one record from the stored position, as a new leader would.
	read := func(want string) {
		t.Helper()
		in, err := New(Options{
			Log: log.Log, BufferBytes: 1 << 20, Partitions: 1,
			Now: func() windows.Tick { return windows.TickOf(now) }, OnGap: func(*Source, Gap) { gaps++ },
		})
		must(err)
		defer in.Close()
		var at Position
		must(json.Unmarshal(stored, &at))
		s := in.Add("rows", at)
		must(s.Refresh(ctx))
		r, ok := s.Peek(nil)
		for ; !ok; r, ok = s.Peek(nil) {
			select {
			case batches := <-in.Fetched():
				in.Accept(batches)
			case <-ctx.Done():
				t.Fatalf("timed out waiting for %q", want)
			}
		}
		if string(r.Value) != want {
			t.Fatalf("got %q, want %q", r.Value, want)
		}
		s.Done(r)
		stored, err = json.Marshal(s.Position())
		must(err)
	}
	must(log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "rows", Partitions: 1}))
	logtest.Commit(t, log.Log, "rows", now.UnixMilli(), "kept")
	read("kept")
	setBack := log.Copy()
	logtest.Commit(t, log.Log, "rows", now.UnixMilli()+1, "lost")
	read("lost")
	setBack(func(log *eventlog.Log) { logtest.Commit(t, log, "rows", now.UnixMilli()+2, "first", "second", "third") })
	read("first")
	if read("second"); gaps != 1 {
		t.Errorf("the source has reported %d gaps, want 1", gaps)
	}
}
