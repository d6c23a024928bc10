package amend

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/persistence/history"
)

func (r *rig) wantChanges(want int) {
	r.t.Helper()
	set, err := r.Store.Known()
	r.must(err)
	if len(set.Changes()) != want {
		r.t.Fatalf("the changes are %+v, want %d", set.Changes(), want)
	}
}

func TestTheLeaderFinishesAnErasureAndKeepsLaterMessages(t *testing.T) {
	r := newRig(t, `{"a":1}`, `{"a":900}`)
	r.voidLast()

	r.forgetErr = errors.New("the partition is moving")
	erased := r.now.UnixMilli()
	if _, err := r.Erase(t.Context(), "m1", device.Audit{Actor: "ann"}); !errors.Is(err, device.ErrUnavailable) {
		t.Fatalf("the erasure gives %v", err)
	}
	if left, _ := r.WithPrefix(device.SettingHistoryCorrected); len(left) > 0 || !r.timesOf(t.Context(), "m1", r.now.UnixMilli()).IsEmpty() {
		t.Errorf("the readings or %d pages of corrections are still visible", len(left))
	}

	r.now = r.now.Add(stuckAfter)
	r.rows = append(r.rows, history.Row{Key: []byte("m1"), Time: r.now.UnixMilli(), Offset: 2, Body: []byte(`{"b":2}`)})
	r.latest, _ = new(latest.Merger).Merge(r.latest, 1, []byte(`{"b":2}`), r.now.UnixMilli())
	if health := r.Health(); len(health) != 1 || !strings.Contains(health[0].Cause, "the deletion of the history of m1") {
		t.Errorf("the health is %+v", health)
	}

	r.forgetErr, r.now = nil, r.now.Add(time.Second)
	r.must(r.follow(t.Context()))
	r.wantChanges(0)
	r.wantLatest(`{"b":2}`)
	if r.keptTagsAfter != erased {
		t.Errorf("the changes of tags after %d keep their periods, want %d", r.keptTagsAfter, erased)
	}
	if left := r.timesOf(t.Context(), "m1", r.now.UnixMilli()); left.IsEmpty() || r.Health() != nil {
		t.Errorf("the later message is gone, or the health is %+v", r.Health())
	}
	if erasures := r.audited[1:]; len(erasures) != 1 || erasures[0].Object != "devices/m1/history" || erasures[0].Audit.Actor != "ann" {
		t.Errorf("the audit trail has %+v", erasures)
	}
}

func TestAnInterruptedErasureTakesNoLaterCorrectionAlong(t *testing.T) {
	r := newRig(t, `{"a":1}`, `{"a":900}`)
	r.must(r.Store.Begin(t.Context(), corrections.Change{ID: "left", Device: "m1", Time: r.rows[0].Time, Through: r.rows[0].Time}))

	id := r.voidLast()
	r.must(r.follow(t.Context()))

	set, _ := r.Store.Known()
	_, isLeft := set.Change("left")
	if _, _, err := set.Find(id); err != nil || isLeft {
		t.Errorf("looking for the correction gives %v, and the erasure is left: %t", err, isLeft)
	}
}

func TestAnErasureOnAFullDiskChangesNothing(t *testing.T) {
	r := newRig(t, `{"a":1}`)
	r.trouble = errors.New("the disk is full")

	if _, err := r.Erase(t.Context(), "m1", device.Audit{}); !errors.Is(err, r.trouble) || len(r.values) > 0 {
		t.Errorf("the erasure gives %v, and has stored %q", err, r.values)
	}
}

func TestTheStoredFormOfErasuresAndImports(t *testing.T) {
	undo := &corrections.Import{ID: "k", What: "a.csv", Undo: true, Overdue: true, Readings: map[string]history.Period{"m1": {From: 1, To: 2}}}
	for want, c := range map[string]corrections.Change{
		`{"version":2,"device":"m1","time":9,"through":8,"by":"ann","started":true}`: {ID: "c", Device: "m1", Time: 9, Through: 8, By: "ann", Started: true},

		`{"version":2,"time":9,"import":{"id":"k","what":"a.csv","undo":true,"overdue":true,"readings":{"m1":{"from":1,"to":2}}}}`: {ID: "c", Time: 9, Import: undo},
	} {
		r := newRig(t)
		r.must(r.Store.Begin(t.Context(), c))
		r.wantChanges(1)
		if got := strings.TrimSpace(string(r.values["history-change/c"])); got != want {
			t.Errorf("the change is stored as %s, want %s", got, want)
		}
	}
}

func TestAdviceQuotesTheDeviceID(t *testing.T) {
	_, err := newRig(t).Correct(t.Context(), "a;b$(c)", &Request{From: "2020-01-01", To: "now"}, device.Audit{})
	if err == nil || !strings.Contains(err.Error(), `"gemello history 'a;b$(c)' --by measured"`) {
		t.Errorf("a void without readings gives %v", err)
	}
}
