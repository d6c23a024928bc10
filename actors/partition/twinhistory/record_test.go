package twinhistory

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"reflect"
	"regexp"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
)

// pageExamples returns the bytes of the examples on the format's page.
func pageExamples(t testing.TB) (examples [][]byte) {
	page, err := os.ReadFile("../../../docs/internals/formats/twin-history.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```hex\n(.*?)```").FindAllSubmatch(page, -1) {
		b, err := hex.DecodeString(string(regexp.MustCompile(`#.*|\s`).ReplaceAll(block[1], nil)))
		if err != nil {
			t.Fatal(err)
		}
		examples = append(examples, b)
	}
	return examples
}

func TestPageExamplesAreWhatTheCodeWrites(t *testing.T) {
	examples := pageExamples(t)
	r := Record{Kind: KindStart, Seq: 7, Base: 7, Position: 1000, Ended: 900, Enrichments: []Enrichment{NewEnrichment("site", "$twin.tags.site")}}
	if got, err := Decode(examples[0]); err != nil || !reflect.DeepEqual(got, r) || !bytes.Equal(r.Append(nil), examples[0]) {
		t.Errorf("the record decodes to %+v, %v, and encodes to %x", got, err, r.Append(nil))
	}
	r = Record{Kind: KindFormer, Position: 1000, Until: 900, Twin: []byte{1, 2, 3}}
	if got, err := Decode(examples[2]); err != nil || !reflect.DeepEqual(got, r) || !bytes.Equal(r.Append(nil), examples[2]) {
		t.Errorf("the former twin decodes to %+v, %v, and encodes to %x", got, err, r.Append(nil))
	}
	s := State{Seq: 9, Start: 1, Base: 1, Settings: 5, SnapshotBytes: 100, VersionBytes: 40}
	if got, err := DecodeState(examples[1]); err != nil || got != s || !bytes.Equal(s.Encode(), examples[1]) {
		t.Errorf("the state decodes to %+v, %v, and encodes to %x", got, err, s.Encode())
	}
	for n := 1; n < len(examples[1]); n++ {
		if _, err := DecodeState(examples[1][:n]); !errors.Is(err, partition.ErrCorrupt) {
			t.Errorf("the first %d bytes of the state: %v", n, err)
		}
	}
}

func TestSnapshotsAreDueByTimeVolumeAndLoss(t *testing.T) {
	now, demand := time.Unix(1000, 0), Demand{Wanted: true, Every: time.Hour}
	var w Writer
	var e partition.Effects
	w.Begin(&e, 0, nil, now)
	if w.SnapshotDue(demand, now.Add(2*time.Hour)) {
		t.Error("a snapshot is due while one is open")
	}
	w.Complete(&e, 0)
	lost := demand
	lost.Lost = w.Base
	if w.SnapshotDue(demand, now) || !w.SnapshotDue(demand, now.Add(time.Hour)) || !w.SnapshotDue(lost, now) {
		t.Error("a snapshot must be due after the interval and after a loss, and not before")
	}
	versions, twin := 0, make([]byte, 64<<10)
	for ; !w.SnapshotDue(demand, now); versions++ {
		w.Version(&e, 1, "d", twin)
		e.Reset()
	}
	if versions != snapshotAfter/len(twin) {
		t.Errorf("a snapshot is due after %d versions", versions)
	}
}

func TestOlderSettingsDoNotSwitchTheHistory(t *testing.T) {
	w := Writer{State: State{Start: 1, Settings: 5}}
	if w.Switches(Demand{Settings: 4}) || !w.Switches(Demand{Settings: 5}) || w.Switches(Demand{Wanted: true, Settings: 6}) {
		t.Error("only a different demand of the same or newer settings may switch")
	}
}

func FuzzDecode(f *testing.F) {
	for _, b := range pageExamples(f) {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := Decode(b); err == nil {
			if again, err := Decode(r.Append(nil)); err != nil || !reflect.DeepEqual(again, r) {
				t.Errorf("%+v becomes %+v, %v", r, again, err)
			}
		}
		if s, err := DecodeState(b); err == nil {
			if again, err := DecodeState(s.Encode()); err != nil || again != s {
				t.Errorf("%+v becomes %+v, %v", s, again, err)
			}
		}
	})
}
