package children

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

func TestAClientThatRetriesForAnHourCostsFewQuestions(t *testing.T) {
	for why, want := range map[occasion]int{unknown: 60, refused: 69, accepted: 15, renewed: 729, certified: 729} {
		var b budget
		asked, ref := 0, device.Ref{Device: "d1"}
		for now := time.Duration(0); now < time.Hour; now += time.Second {
			if b.take(ref, why, now) == ask {
				asked++
			}
		}
		if asked != want {
			t.Errorf("occasion %d: %d questions, want %d", why, asked, want)
		}
		if b.refill(ref); b.take(ref, why, time.Hour-time.Second) != ask {
			t.Errorf("occasion %d: no question after the identity has changed", why)
		}
	}
}

func TestInventedIDsCostBoundedQuestionsAndMemory(t *testing.T) {
	var b budget
	asked, most := 0, 0
	for i := range 100_000 {
		if b.take(device.Ref{Device: strconv.Itoa(i)}, unknown, time.Duration(i)*36*time.Millisecond) == ask {
			asked++
		}
		most = max(most, len(b.buckets))
	}
	if asked > strangers.burst+int(time.Hour/strangers.interval) || most > 256 {
		t.Errorf("%d questions in an hour, and up to %d buckets", asked, most)
	}
	if b.take(device.Ref{Device: "child"}, refused, time.Hour) != ask {
		t.Error("the invented IDs have used up the questions about a known child")
	}
}

func TestOnlyTheNewestPatchesWait(t *testing.T) {
	for size, want := range map[int]int{1: maxPatches, maxPatchBytes / 4: 4, 2 * maxPatchBytes: 1} {
		var list []patch
		body := []byte(strings.Repeat("x", size))
		for version := range int64(1000) {
			list = appendPatches(list, patch{version, body})
		}
		if len(list) != want || list[0].version != int64(1000-want) {
			t.Errorf("patches of %d bytes: %d wait, from version %d", size, len(list), list[0].version)
		}
	}
}

func FuzzParseTwin(f *testing.F) {
	f.Add([]byte(`{"desired":{"$VERSION":9,"$version":2},"reported":{"$version":1}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if twin, err := parseTwin(text); err == nil && (twin.Desired[0] != '{' || twin.Reported[0] != '{') {
			t.Errorf("%q was accepted", text)
		}
	})
}
