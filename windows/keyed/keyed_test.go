package keyed

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

var (
	sumOnly   = []windows.Aggregate{{Kind: windows.Sum}}
	countOnly = []windows.Aggregate{{Kind: windows.CountAll}}
)

// brief writes results with one bigint as "start end value".
func brief(results []result) string {
	var lines []string
	for _, r := range results {
		lines = append(lines, fmt.Sprint(int64(r.start), int64(r.end), r.values[0].Bigint()))
	}
	return strings.Join(lines, ", ")
}

// Semantics 15-F.
func TestSlidingEmitsOnEntryAndExit(t *testing.T) {
	r := newRig(t, sumOnly, nil, slidingOf(5))
	for i, at := range []windows.Tick{34, 38, 42} {
		r.add(at, "d", windows.BigintOf(1<<i))
	}
	if got, want := brief(r.finish()), "29 34 1, 33 38 3, 34 39 2, 37 42 6, 38 43 4"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Semantics 15-G.
func TestSessionIsCutAtCheckPoints(t *testing.T) {
	r := newRig(t, countOnly, nil, sessionOf(SessionOptions{Timeout: 5, MaxDuration: 10}))
	for _, at := range []windows.Tick{1, 4, 8, 12, 16, 19, 21, 30, 35, 41} {
		r.add(at, "d")
	}
	if got, want := brief(r.finish()), "1 20 6, 20 26 1, 30 40 2, 41 46 1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRefusedArgumentIsReportedAtOnceAndCounted(t *testing.T) {
	r := newRig(t, []windows.Aggregate{{Kind: windows.CountAll}, {Kind: windows.Sum}, {Kind: windows.Max}}, nil, slidingOf(5))
	for _, v := range []windows.Value{windows.StringOf("warm"), windows.StringOf("7"), windows.ArrayOf(nil), windows.BitOf(true), {}} {
		r.add(1, "d", v)
	}
	if want := []string{"refused 10", "refused 110", "refused 10"}; !slices.Equal(r.failures, want) {
		t.Errorf("got the failures %q, want %q", r.failures, want)
	}
	if got := r.finish(); brief(got) != "-4 1 5" || got[0].values[1].Bigint() != 7 || len(r.failures) != 3 {
		t.Errorf("got %v and the failures %q", got, r.failures)
	}
}

func TestHotSlidingKeyStaysWithinTheBudget(t *testing.T) {
	const size, limit = 20_000, 256 << 10
	budget := windows.NewBudget(limit)
	r := newRig(t, sumOnly, budget, slidingOf(size))
	most := int64(0)
	for at := range windows.Tick(2 * size) {
		r.add(at, "hot", windows.BigintOf(1))
		r.check(r.Advance(at + 1))
		if got := r.results[0].values[0].Bigint(); len(r.results) != 1 || got != min(int64(at)+1, size) {
			t.Fatalf("at %d: got %s", at, brief(r.results))
		}
		r.results, most = r.results[:0], max(most, budget.Used())
	}
	if most > 2*limit || r.Size().Spilled == 0 {
		t.Errorf("the stage took up to %d bytes, and has %+v", most, r.Size())
	}
}

func TestSlidingGivesUpTooManyValuesUntilTheNextBlock(t *testing.T) {
	r := newRig(t, []windows.Aggregate{{Kind: windows.CountAll}, {Kind: windows.CountDistinct}}, nil, slidingOf(100))
	for i := range 9 {
		r.add(windows.Tick(1+i), "d", windows.StringOf(fmt.Sprint(i, strings.Repeat("x", 1<<20))))
	}
	r.add(150, "d", windows.StringOf("small"))
	r.check(r.Advance(9))
	r.save()
	r.open()
	var failed []windows.Tick
	for _, res := range r.finish() {
		if len(res.errors) == 1 && errors.Is(res.errors[0].Err, windows.ErrManySlidingValues) && res.values[1].IsNull() {
			failed = append(failed, res.end)
		} else if res.values[0].Bigint() != res.values[1].Bigint() {
			t.Errorf("at %d: %d distinct values in %d records", res.end, res.values[1].Bigint(), res.values[0].Bigint())
		}
	}
	if want := []windows.Tick{8, 9, 101, 102, 103, 104, 105, 106, 107, 108}; !slices.Equal(failed, want) {
		t.Errorf("the distinct count failed at %d, want %d", failed, want)
	}
}

func TestSessionLimitsItsGroups(t *testing.T) {
	r := newRig(t, countOnly, nil, sessionOf(SessionOptions{Timeout: 5, MaxDuration: 10, By: []int{0}}))
	for i := range maxGroups + 2 {
		r.check(r.Add(0, &stage.Row{Time: 1, Key: tuple("d", fmt.Sprint(i%(maxGroups+1)))}))
	}
	if got := r.finish(); len(got) != maxGroups || got[0].values[0].Bigint() != 2 || len(r.failures) != 1 {
		t.Errorf("got %d results and the failures %q", len(got), r.failures)
	}
}

func TestExplainIncludesWaitingRows(t *testing.T) {
	session := newRig(t, countOnly, nil, sessionOf(SessionOptions{Timeout: 5, MaxDuration: 10}))
	sliding := newRig(t, countOnly, nil, slidingOf(5))
	for _, c := range []struct {
		rig      *rig
		at, want windows.Tick
		text     string
	}{
		{session, 1, 6, "has 1 record,"}, {session, 6, 11, "ends by its timeout"}, {session, 11, 16, "has 3 records"},
		{session, 16, 20, "first check of its maximum duration"}, {session, 21, 26, "started at " + windows.Tick(20).String()},
		{sliding, 1, 1, "enters"}, {sliding, 3, 3, "enters"},
	} {
		c.rig.add(c.at, "d")
		c.rig.check(c.rig.Advance(c.at))
		explainer := c.rig.Stage.(stage.Explainer)
		if p, ok, err := explainer.Explain(tuple("d")); err != nil || !ok || p.Time != c.want || !strings.Contains(p.Text, c.text) {
			t.Errorf("after %d: got %d, %q, %t, %v; want %d and %q", c.at, p.Time, p.Text, ok, err, c.want, c.text)
		}
		if p, ok, err := explainer.Explain(nil); err != nil || !ok || p.Time > c.want {
			t.Errorf("after %d, for any key: got %d, %t, %v", c.at, p.Time, ok, err)
		}
		if _, ok, _ := explainer.Explain(tuple("other")); ok {
			t.Errorf("after %d: a key without rows is pending", c.at)
		}
	}
}

func TestStoredBytes(t *testing.T) {
	for _, c := range []struct {
		name string
		make func(Options) stage.Stage
		want string
	}{
		{"session", sessionOf(SessionOptions{Timeout: 5, MaxDuration: 10}), "01" + "0204" + "01" + "02"},
		{"session with groups", sessionOf(SessionOptions{Timeout: 5, MaxDuration: 10, By: []int{0}}), "01" + "0204" + "01" + "03186400" + "02"},
		{"sliding", slidingOf(5), "0101" + "0a" + "0000" + "02" + "010201" + "010601"},
	} {
		r := newRig(t, countOnly, nil, c.make)
		r.add(1, "d")
		r.add(3, "d")
		r.check(r.Advance(4))
		r.save()
		// The map of rowstore stores the key's timer in the first 8 bytes.
		if got := hex.EncodeToString(r.store["pk\x04"+string(tuple("d"))][8:]); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func FuzzDecodeState(f *testing.F) {
	sliding := NewSliding(5, Options{Aggregates: allAggregates}).(*Sliding)
	session := NewSession(SessionOptions{Options: Options{Aggregates: allAggregates}, By: []int{0}}).(*Session)
	f.Add(sliding.append(nil, &slide{}))
	f.Add(session.append(nil, &sessionState{}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if v := new(slide); sliding.decode(b, v) == nil && sliding.decode(sliding.append(nil, v), new(slide)) != nil {
			t.Error("the state of a sliding window cannot be read again")
		}
		if v := new(sessionState); session.decode(b, v) == nil && session.decode(session.append(nil, v), new(sessionState)) != nil {
			t.Error("the state of a session cannot be read again")
		}
	})
}
