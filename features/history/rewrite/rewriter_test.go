package rewrite

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func TestOnlyTheSelectedRowsChange(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.record(recorder.Options{})
	r.file("b")
	r.send("a")
	from := r.now().UnixMilli()
	r.file("aabc")
	r.send("a")
	must(t, r.Facts.Settings.Transact(t.Context(), func(values map[string][]byte) ([]settings.Entry, error) {
		return deletions.Hide(values, "c", r.now().UnixMilli(), nil)
	}))
	before, request := r.files(), r.request()
	request.Arrived = request.Arrived.WithFromMillis(from)
	request.DryRun = true
	must(t, r.Rewrite(t.Context(), request))
	r.want(counts{"a": 4, "b": 2})

	request.DryRun = false
	must(t, r.Rewrite(t.Context(), request))
	r.want(counts{"a": 1, newA: 3, "b": 2})
	want := []recorder.DeviceSpan{{Device: "a", Span: windows.SpanOfMillis(from-hour, from+1001)}}
	if r.read != 6 || !slices.Equal(r.announced, want) {
		t.Errorf("%d rows were read, and %v was announced; want 6 and %v", r.read, r.announced, want)
	}
	m, _, err := r.store.Load(t.Context(), history.Devices)
	must(t, err)
	if f := m.Files[1]; m.Files[0] != before[0] || f.Uptime != before[1].Uptime || f.Measured.From != from-hour || len(m.Fields) != 1 {
		t.Errorf("the manifest is %+v", m)
	}

	must(t, r.Rewrite(t.Context(), request))
	if !slices.Equal(r.files(), m.Files) || len(r.announced) != 1 {
		t.Error("a repeated rewrite has changed something")
	}
}

func TestEachRowIsReadOnceAlthoughFilesAreMergedBetweenPieces(t *testing.T) {
	t.Parallel()
	const files = pieceExtents + 3
	r := newRig(t)
	r.record(recorder.Options{})
	for range files {
		r.file("ab")
	}
	request := r.request()
	request.Done = func(p pastsql.Piece) error {
		if p.RowsLeft > 0 {
			r.want(counts{"a": 3, newA: pieceExtents, "b": files})
			r.send("a")
			r.record(recorder.Options{})
		}
		return r.Recorder.Compact(t.Context())
	}
	must(t, r.Rewrite(t.Context(), request))
	r.want(counts{"a": 1, newA: files, "b": files})
	stored, err := r.store.Files().List(t.Context(), "devices/date=2030-01-02/")
	if r.read != files || len(stored) != len(r.files()) {
		t.Errorf("%d rows were read, and the day's folder has %v: %v", r.read, stored, err)
	}
}

func TestRepairsStartAfterAnInterruptionAtAnyStep(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"written", "committed", "end"} {
		t.Run(at, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			r.record(recorder.Options{Step: func(work, step string) {
				if work == "merge" && step == at {
					cancel()
				}
			}})
			r.file("aab")
			announce := r.Announce
			r.Announce = func(ctx context.Context, _ []recorder.DeviceSpan) error { return ctx.Err() }
			if r.Rewrite(ctx, r.request()) == nil {
				t.Fatal("the rewrite was not interrupted")
			}
			r.Announce = announce
			r.record(recorder.Options{})
			must(t, r.Rewrite(t.Context(), r.request()))
			r.want(counts{newA: 2, "b": 1})
			facts, err := r.Facts.Load(t.Context(), history.Devices)
			if len(r.announced) == 0 || r.announced[0].Span != facts.Rewritten.Span() || !facts.Unannounced.IsZero() {
				t.Errorf("%v was announced, and the facts are %+v: %v", r.announced, facts, err)
			}
		})
	}
}

func TestRowsFromTheLogHaveTheNewReadings(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.send("aab")
	must(t, r.Rewrite(t.Context(), r.request()))
	r.send("a")
	want := counts{newA: 2, "a": 1, "b": 1}
	r.want(want)

	r.record(recorder.Options{})
	r.file("")
	r.want(want)

	r.passed.Add(int64(2 * time.Hour))
	must(t, r.Recorder.Compact(t.Context()))
	r.want(want)
	must(t, r.Rewrite(t.Context(), r.request()))
	r.want(counts{newA: 3, "b": 1})
	if len(r.files()) != 0 || len(r.announced) != 2 {
		t.Errorf("the files %v have not expired, or the announcements %v are not two", r.files(), r.announced)
	}
}

func TestAMissingFileIsReportedAndStopsNoOtherFile(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.record(recorder.Options{})
	r.file("a")
	r.file("a")
	missing := r.store.Locate(history.Devices, r.files()[0].Name)
	must(t, os.Remove(missing))
	must(t, r.Rewrite(t.Context(), r.request()))
	if p := r.done[0]; !slices.Equal(p.Damaged, []string{missing}) || p.Changed.IsZero() || len(r.files()) != 2 {
		t.Errorf("the piece is %+v", p)
	}
}

func TestNewReadingsDoNotPushMessagesOutOfTheHistory(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.record(recorder.Options{})
	r.file("aa")
	r.record(recorder.Options{MaxBytes: r.files()[0].Bytes})
	if err := r.Rewrite(t.Context(), r.request()); !errors.Is(err, rest.ErrConflict) {
		t.Errorf("the error is %v", err)
	}
	r.want(counts{"a": 2})
}

func TestTheWholeLogIncludesTheRowsThatFilesHave(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.record(recorder.Options{})
	r.file("a")
	s, err := r.Reader.Open(t.Context(), history.Devices, history.Filter{To: r.now().UnixMilli(), WholeLog: true})
	must(t, err)
	defer s.Close()
	if len(s.Parts) != 1 || !s.Parts[0].Info().InLog {
		t.Errorf("the parts are %v, want one part of the log", s.Parts)
	}
}
