package sinksim

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
)

func TestCompareFindsEachKindOfFault(t *testing.T) {
	for _, c := range []struct {
		got                  []string
		lost, doubled, wrong int
	}{
		{[]string{"b", "a", "b"}, 0, 0, 0},
		{[]string{"a", "b"}, 1, 0, 0},
		{[]string{"a", "a", "b", "b"}, 0, 1, 0},
		{[]string{"a", "a", "b", "c"}, 1, 1, 1},
		{nil, 3, 0, 0},
	} {
		var v Verdict
		v.compare("here", []string{"a", "b", "b"}, c.got)
		if v.Lost != c.lost || v.Doubled != c.doubled || v.Wrong != c.wrong || v.Passed() != (len(v.Findings) == 0) {
			t.Errorf("%v: got %+v", c.got, v)
		}
	}
}

func TestAnIncompleteFileAndAChangedValueAreFound(t *testing.T) {
	archive, empty := t.TempDir(), ""
	path := func(format, name string) string {
		dir := filepath.Join(archive, format, "date=2026-01-01")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name+"."+format)
	}
	rows := []row{{ID: 1, Note: &empty}}
	for _, err := range []error{
		parquet.WriteFile(path("parquet", "whole"), rows),
		os.WriteFile(path("parquet", "part"), []byte("PAR1"), 0o600),
		os.WriteFile(path("jsonl", "changed"), []byte(`{"id":1,"note":null}`+"\n"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	var v Verdict
	if err := judgeFiles(&v, archive, rows); err != nil || v.Lost != 1 || v.Doubled != 0 || v.Wrong != 2 {
		t.Errorf("got %+v, %v", v.Findings, err)
	}
}

func TestEightRoundsHaveEveryKindOfIncident(t *testing.T) {
	for seed := range uint64(20) {
		incidents := plan(8, 3, rand.New(rand.NewPCG(seed, 1)))
		for kind := killNode; kind <= killBoth; kind++ {
			if !slices.ContainsFunc(incidents, func(i incident) bool { return i.kind == kind }) {
				t.Errorf("seed %d: %v lacks kind %d", seed, incidents, kind)
			}
		}
	}
}
