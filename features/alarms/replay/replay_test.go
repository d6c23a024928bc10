package replay

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

var t0 = windows.TickOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))

func start(t *testing.T, o Options) *Replay {
	t.Helper()
	o.Rule.Name, o.Rule.Severity = "r", alarm.Warning
	r, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	r.Start(t0)
	return r
}

func send(r *Replay, id string, seconds int, payload string) error {
	return r.Apply(0, &partition.Record{Arrival: t0 + windows.Tick(seconds)*windows.Second, Key: []byte(id), Value: []byte(payload)})
}

// The timer of the quiet device fires last, although its event is the earliest.
func TestTheEarliestEventsAreKept(t *testing.T) {
	for _, o := range []Options{{MaxEvents: 3}, {MaxEventBytes: 3*len(`quietquiet{"t":1}`) + 1}} {
		o.Rule = alarm.Rule{When: "t > 0", For: "1s"}
		r := start(t, o)
		err := send(r, "quiet", 0, `{"t":1}`)
		for i := 1; i <= 40; i++ {
			err = errors.Join(err, send(r, "noisy", 2*i, fmt.Sprintf(`{"t":%d}`, i%2)))
		}
		result := r.Finish(t0 + windows.Hour)
		var got string
		for _, e := range result.Events {
			got += fmt.Sprintf("%d %s %s; ", e.Time.Second(), e.State, e.Key)
		}
		if want := "1 raised quiet; 3 raised noisy; 4 cleared noisy; "; err != nil || got != want || !result.Truncated || result.Raised != 21 || result.Cleared != 20 {
			t.Errorf("got %s%d raised, %d cleared, %v; want %s", got, result.Raised, result.Cleared, err, want)
		}
	}
}

func TestSilenceEndsWithTheRange(t *testing.T) {
	r := start(t, Options{Rule: alarm.Rule{Silent: "1m"}})
	twin, err := new(device.NewTwin()).AppendBinary(nil)
	err = errors.Join(err, r.AddDevice("due", twin, t0), r.AddDevice("later", twin, t0+windows.Millisecond))
	if result := r.Finish(t0 + windows.Minute); err != nil || result.Raised != 1 || result.Events[0].Key != "due" {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestEachTwinIsLoadedOnceWithinTheMemory(t *testing.T) {
	loads := 0
	r := start(t, Options{Rule: alarm.Rule{When: "t > $twin.tags.limit"}, MaxBytes: 16 << 10, Load: func(device.Ref) ([]byte, error) {
		loads++
		return nil, nil
	}})
	if err := errors.Join(send(r, "a", 1, `{}`), send(r, "a", 2, `{}`)); err != nil || loads != 1 {
		t.Errorf("%d loads, %v", loads, err)
	}
	var err error
	for i := 0; err == nil && i < 10_000; i++ {
		err = send(r, fmt.Sprint("d", i), 3, `{}`)
	}
	if !errors.Is(err, ErrTooManyTwins) {
		t.Errorf("got %v", err)
	}
}
