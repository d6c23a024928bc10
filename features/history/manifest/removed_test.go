package manifest

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestRemovalsAreBoundedAndHideNothing(t *testing.T) {
	m := &Manifest{Begin: Begin{Time: 50, Cause: Expired}} // as an earlier release has left it
	m.AddRemoval(Removal{Arrived: history.Period{From: 60, To: 70}, Measured: history.Period{From: 55, To: 70}, Cause: SizeLimit})
	if got, _ := json.Marshal(m.Removed); string(got) != `[{"arrived":{"from":0,"to":70},"cause":"size"}]` {
		t.Errorf("the removals are %s", got)
	}
	const apart = 3 * joinImportsWithin
	for i := range int64(2 * maxRemovals) {
		m.AddRemoval(Removal{Arrived: history.Period{From: i * apart, To: i*apart + 1}, Imported: true})
	}
	for i := range int64(2 * maxRemovals) {
		if len(m.Removed) != maxRemovals || !slices.ContainsFunc(m.Removed, func(r Removal) bool { return r.Imported && r.Arrived.Span().HasMillis(i*apart) }) {
			t.Fatalf("import %d and the %d removals %v", i, len(m.Removed), m.Removed)
		}
	}
}

func TestAnImportWithoutTimesIsNotStoredAsUnannounced(t *testing.T) {
	got, err := json.Marshal(Manifest{Unannounced: Unannounced{Imported: 3}})
	if err != nil || strings.Contains(string(got), "unannounced") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestGivenUpFilesAreStoredAndBounded(t *testing.T) {
	var m Manifest
	for i := range int64(maxRemovals + 1) {
		f := File{Imported: i}
		f.MinTime, f.MaxTime = 10*i, 10*i+1
		m.GiveUp(f)
	}

	got, err := json.Marshal(m.Lost[:2])
	want := `[{"arrived":{"from":0,"to":12},"cause":"damage"},{"arrived":{"from":20,"to":22},"imported":true,"cause":"damage"}]`
	if err != nil || string(got) != want || len(m.Lost) != maxRemovals {
		t.Errorf("%d losses begin with %s: %v", len(m.Lost), got, err)
	}
}
