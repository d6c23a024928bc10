package devices

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/ingest"
)

// testTwin is a twin whose reported properties are the last patch.
type testTwin struct {
	desired, reported string
	reads             int
	reports           []string
}

// twinOf returns a device's twin. h.mu must be held.
func (h *testHub) twinOf(id string) *testTwin {
	if h.twins == nil {
		h.twins = map[string]*testTwin{}
	}
	if h.twins[id] == nil {
		h.twins[id] = &testTwin{desired: "{}", reported: "{}"}
	}
	return h.twins[id]
}

func TestFailuresAreExactAtEveryPoint(t *testing.T) {
	for percent := range 101 {
		failures := 0
		for n := 1; n <= 200; n++ {
			if failsNth(int64(n), percent) {
				failures++
			}
			if failures != n*percent/100 {
				t.Fatalf("at %d%%, %d of the first %d offers fail", percent, failures, n)
			}
		}
	}
}

func TestADeviceAnswersEachOfferOnce(t *testing.T) {
	const id = "sim-0001"
	answer := func(offer int, status, detail string) string {
		return fmt.Sprintf(`{"gemelloUpdate":{"id":%d,"version":"2.0","status":%q,"detail":%s}}`, offer, status, detail)
	}
	for _, c := range []struct {
		protocol string
		silent   bool
	}{{MQTT, false}, {MQTT, true}, {AMQP, false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			h := newTestHub(t)
			o := h.options(t, 1, 1)
			if c.protocol == AMQP {
				o = h.overAMQP(t, nil)
			}
			o.FailUpdates, o.FailSilently = 50, c.silent
			// The first offer is in the twin before the device connects.
			twin := h.twinOf(id)
			twin.desired = `{"gemelloUpdate":{"id":1,"version":"2.0"}}`
			stop := start(t, o)
			want := []string{answer(1, installing, "null"), answer(1, succeeded, "null")}
			offer := func(number int) {
				var s ingest.Session
				var reads int
				patch := fmt.Sprintf(`{"gemelloUpdate":{"id":%d,"version":"2.0"}}`, number)
				h.wait(func() bool { return len(twin.reports) >= len(want) })
				h.mu.Lock()
				s, reads, twin.desired = h.sessions[id], twin.reads, patch
				h.mu.Unlock()
				s.DesiredChanged(int64(number), []byte(patch))
				h.wait(func() bool { return twin.reads > reads })
			}
			offer(1) // seen again
			offer(2)
			if want = append(want, answer(2, installing, "null")); !c.silent {
				want = append(want, answer(2, failed, `"simulated failure"`))
			}
			offer(2)
			offer(3)
			want = append(want, answer(3, installing, "null"), answer(3, succeeded, "null"))
			h.wait(func() bool { return len(twin.reports) >= len(want) })
			stats, err := stop()
			h.mu.Lock()
			defer h.mu.Unlock()
			if err != nil || stats.Offers != 3 || stats.FailedUpdates != 1 || !slices.Equal(twin.reports, want) {
				t.Errorf("error %v, statistics %+v, reports\n%q, want\n%q", err, stats, twin.reports, want)
			}
		})
	}
}
