package outages

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

// rig is a watch with a clock in seconds, and its settings.
type rig struct {
	*Watch
	t       *testing.T
	now     int64
	value   []byte
	setback []byte
	version uint64
	wanted  bool
}

func (r *rig) Version() uint64 { return r.version }

func (r *rig) WithPrefix(string) (map[string][]byte, uint64) {
	return map[string][]byte{settings.Outages: r.value, settings.Setback: r.setback}, r.version
}

func (r *rig) Note(_ context.Context, _ string, change func([]byte) ([]byte, error)) (err error) {
	r.value, err = change(r.value)
	r.version++
	return err
}

func newRig(t *testing.T, now int64, stored string) *rig {
	r := &rig{t: t, now: now, value: []byte(stored)}
	r.Watch = NewWatch(Options{
		Settings: r, Wanted: func() bool { return r.wanted }, Gap: LeastGap,
		Now: func() time.Time { return time.Unix(r.now, 0) }, Logger: slog.New(slog.DiscardHandler),
	}, time.Unix(now, 0))
	return r
}

// signs moves the clock to each time, and gives a sign of life there.
func (r *rig) signs(times ...int64) {
	for _, r.now = range times {
		r.Alive(time.Unix(r.now, 0))
	}
}

func (r *rig) want(why string, at, since int64) {
	r.t.Helper()
	if got := r.ListeningSince(windows.Tick(at) * windows.Second); got != windows.Tick(since)*windows.Second {
		r.t.Errorf("%s: at %d, the hub is listening since %d ms, want %d s", why, at, got.Millis(), since)
	}
}

func TestWhatASetbackOfTheLogHasLostIsAnOutage(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100, "")
	r.setback, r.version = []byte(`{"found":90000,"kept":60000}`), 1
	r.want("before the lost records", 50, 0)
	r.want("among the lost records", 80, 90)
}

func TestAGapBetweenSignsOfLifeIsAnOutage(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100, "")
	r.signs(104, 109)
	r.Alive(time.Unix(101, 0))
	r.signs(112)
	r.want("regular signs, and one out of order", 112, 0)
	r.want("a row from a fast clock", 400, 0)
	r.now = 200
	r.want("the watch has not seen the end yet", 150, 200)
	r.want("before an outage that goes on", 111, 0)
	r.signs(201, 205)
	r.want("before the outage", 112, 0)
	r.want("within the outage", 113, 201)
	r.want("after the outage", 205, 201)

	r.now = 206
	r.Deaf()
	r.want("a full disk", 206, 206)
	r.signs(207)
	r.want("a short time with a full disk", 207, 207)
	r.want("between two outages", 204, 201)
}

func TestAnOutageDoesNotEndBeforeWhatAnActorWasTold(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100, "")
	r.now = 200
	r.want("the outage is open", 150, 200)
	r.Alive(time.Unix(199, 0))
	r.want("the sign was seen late", 150, 200)
}

func TestAWrongClockHidesNoSilence(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100, "")
	r.signs(9000, 101, 102)
	r.want("the clock was set back", 102, 0)
	r.signs(120)
	r.now = 130
	r.want("a later outage is noticed", 125, 130)
}

func TestOutagesAreStoredOnceTheyAreWanted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 100, `{"version":1,"periods":[{"from":1000,"to":9000},{"from":99000,"to":150000}]}`)
		r.want("an outage of an earlier process", 50, 9)
		r.signs(151)
		store := func() {
			ctx, cancel := context.WithTimeout(t.Context(), 3*storeEvery)
			defer cancel()
			_ = r.Store(ctx)
		}
		store()
		if r.version != 0 {
			t.Errorf("the watch has stored %s although nobody wants it", r.value)
		}
		r.wanted = true
		store()
		if want := `{"version":1,"periods":[{"from":1000,"to":9000},{"from":99000,"to":151000}]}`; string(r.value) != want || r.version != 1 {
			t.Errorf("%d writes have left %s, want one write of %s", r.version, r.value, want)
		}
	})
}

func TestTheRecordKeepsTheNewestOutages(t *testing.T) {
	t.Parallel()
	var value []byte
	for i := range int64(maxPeriods + 10) {
		value = Restored(value, time.UnixMilli(10*i), time.UnixMilli(10*i+5)).Value
	}
	if got := decode(value); len(got) != maxPeriods || got[0] != outage(100, 105) {
		t.Errorf("got %d outages, the first %v", len(got), got[0])
	}
}
