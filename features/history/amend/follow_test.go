package amend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// rig is a hub with one untyped device, m1, whose readings are all in the log.
type rig struct {
	*Service
	t      *testing.T
	now    time.Time
	values map[string][]byte
	edits  uint64
	rows   []history.Row
	latest latest.Values

	trouble, forgetErr error
	audited            []device.SettingChange
	keptTagsAfter      int64

	markErr error
	marked  int
	filed   []windows.Span
}

func newRig(t *testing.T, bodies ...string) *rig {
	r := &rig{t: t, now: time.UnixMilli(1_800_000_000_000), values: map[string][]byte{}}
	for i, body := range bodies {
		r.rows = append(r.rows, history.Row{Key: []byte("m1"), Time: r.now.UnixMilli(), Offset: int64(i), Body: []byte(body)})
		r.latest, _ = new(latest.Merger).Merge(r.latest, 1, []byte(body), r.now.UnixMilli())
		r.now = r.now.Add(3 * day)
	}

	r.Service = New(Options{
		Store: corrections.NewStore(r), Deleted: deletions.NewStore(r), Reader: r, Fleet: fleet{rig: r}, Types: func() pastsql.Types { return nil },
		Trouble: func() error { return r.trouble }, Stamp: func() time.Time { return r.now },
		Advice: func(corrections.Change) []string { return nil },
		Mark: func(context.Context, corrections.Change, TimesIn) error {
			r.marked++
			return r.markErr
		},
		File: func(_ context.Context, _ []string, arrived windows.Span) error {
			r.filed = append(r.filed, arrived)
			return nil
		},
		Keeps: func(context.Context) (time.Duration, error) { return 30 * day, nil },
		Now:   func() time.Time { return r.now }, Logger: slog.New(slog.DiscardHandler),
	})
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) voidLast() string {
	r.t.Helper()
	from := pastsql.TimeText(fmt.Sprint(r.rows[len(r.rows)-1].Time))
	out, err := r.Correct(r.t.Context(), "m1", &Request{From: from, To: "now"}, device.Audit{})
	r.must(err)
	return out.Correction.ID
}

func (r *rig) wantLatest(want string) {
	r.t.Helper()
	if got, _ := r.latest.Find(nil); got != want {
		r.t.Errorf("the latest values are %s, want %s", got, want)
	}
}

func (r *rig) Version() uint64                     { return r.edits }
func (r *rig) CatchUpShared(context.Context) error { return nil }

func (r *rig) WithPrefix(prefix string) (map[string][]byte, uint64) {
	values := maps.Clone(r.values)
	maps.DeleteFunc(values, func(key string, value []byte) bool { return value == nil || !strings.HasPrefix(key, prefix) })
	return values, r.edits
}

func (r *rig) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(r.values)
	for _, e := range entries {
		r.values[e.Key], r.edits = e.Value, r.edits+1
		if e.Value == nil {
			delete(r.values, e.Key)
		}
		if e.Audit != nil {
			r.audited = append(r.audited, *e.Audit)
		}
	}
	return err
}

func (r *rig) Open(_ context.Context, _ string, f history.Filter) (*history.Snapshot, error) {
	set, err := r.Store.Known()
	deleted, _ := r.Deleted.Known()
	s := &history.Snapshot{Close: func() {}}

	for _, row := range r.rows {
		if f.Arrived().HasMillis(row.Time) && !deleted.Hides(row.Key, row.Time, 0) {
			row.Readings, _ = set.Apply(&row)
			s.Parts = append(s.Parts, part(row))
		}
	}
	return s, err
}

type part history.Row

func (p part) Info() history.PartInfo { return history.PartInfo{MinTime: p.Time, MaxTime: p.Time} }

func (p part) Scan(_ context.Context, visit func(*history.Batch) error) error {
	var b history.Batch
	b.Append((*history.Row)(&p))
	return visit(&b)
}

type fleet struct {
	Fleet
	rig *rig
}

func (fleet) Twin(context.Context, device.Ref) (device.Document, error) {
	doc := device.Document{}
	doc.Identity.GenerationID = "1-0-0"
	return doc, nil
}

func (f fleet) Latest(context.Context, device.Ref) (latest.Report, error) {
	return latest.Report{Enabled: true, Values: f.rig.latest}, nil
}

func (f fleet) CorrectLatest(_ context.Context, _ device.Ref, c *latest.Correction) error {
	f.rig.latest = new(latest.Merger).Correct(f.rig.latest, 1, c)
	return nil
}

func (f fleet) Forget(_ context.Context, _ string, keepAfter int64, _ device.Audit) (time.Time, bool, error) {
	f.rig.keptTagsAfter = keepAfter
	if f.rig.forgetErr == nil {
		f.rig.latest = nil
	}
	return f.rig.now, true, f.rig.forgetErr
}

func (fleet) ExpireRemains(context.Context, time.Time) error { return nil }

func TestLatestValuesGoBackToThePreviousReadings(t *testing.T) {
	r := newRig(t, `{"a":1,"b":1}`, `{"a":2}`, `{"a":900,"b":900,"c":900}`)

	id := r.voidLast()
	r.wantLatest(`{"a":2,"b":1}`)

	_, err := r.Undo(t.Context(), id, device.Audit{})
	r.must(err)
	r.wantLatest(`{"a":900,"b":900,"c":900}`)
}

func TestTheLeaderCompletesACorrectionThatItsNodeHasLeft(t *testing.T) {
	r := newRig(t, `{"a":1}`, `{"a":900}`)
	r.markErr = errors.New("the node has died")
	r.voidLast()

	r.markErr = nil
	for range 20 {
		r.now = r.now.Add(roundInterval)
		r.must(r.follow(t.Context()))
	}

	r.wantLatest(`{"a":1}`)
	set, _ := r.Store.Known()
	if r.marked != 2 || len(r.filed) != 1 || !r.filed[0].HasMillis(r.rows[1].Time) || len(set.Changes()) > 0 {
		t.Errorf("the leader has marked %d times, filed %v, and left %v", r.marked, r.filed, set.Changes())
	}
}

func TestAFlushFilesACorrectionAtOnce(t *testing.T) {
	r := newRig(t, `{"a":1}`, `{"a":900}`)
	r.voidLast()
	r.must(r.FileNow(t.Context()))

	if set, _ := r.Store.Known(); len(r.filed) != 1 || len(set.Changes()) > 0 {
		t.Errorf("the flush has filed %v, and left %v", r.filed, set.Changes())
	}
}

func TestACorrectionExpiresOnlyAfterItsReadings(t *testing.T) {
	r := newRig(t, `{"a":900}`)
	id := r.voidLast()
	r.now = r.now.Add(100 * day)

	for _, isKept := range []bool{true, false} {
		r.must(r.expire(t.Context()))
		set, _ := r.Store.Known()
		if _, _, err := set.Find(id); (err == nil) != isKept {
			t.Errorf("with %d rows, looking for the correction gives %v", len(r.rows), err)
		}
		r.rows = nil
	}
}

func TestADeviceKeepsItsCorrectionsInOrderAcrossPages(t *testing.T) {
	r := newRig(t, `{"a":0}`)
	at := pastsql.TimeText(fmt.Sprint(r.rows[0].Time))

	for i := 1; i <= 100; i++ {
		q := Request{At: at, Values: map[string]json.RawMessage{"a": fmt.Append(nil, i)}, Reason: strings.Repeat("x", maxReason)}
		_, err := r.Correct(t.Context(), "m1", &q, device.Audit{})
		r.must(err)
	}
	r.wantLatest(`{"a":100}`)

	_, err := r.Erase(t.Context(), "m1", device.Audit{})
	r.must(err)
	if left, _ := r.WithPrefix("history-c"); len(left) > 0 {
		t.Errorf("an erasure has left %d settings", len(left))
	}
}
