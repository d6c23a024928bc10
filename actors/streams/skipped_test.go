package streams

import (
	"maps"
	"testing"

	"github.com/gemello/gemello/persistence/recovery"
)

// The texts are those of docs/internals/formats/checkpoint.md.
func TestSkippedRecordsAreStoredInTheReasonOfACheckpoint(t *testing.T) {
	tally := skipTally{byName: map[string]Skipped{"a": {51}, "c": {3}}}
	cp := &recovery.Checkpoint{Pipelines: []recovery.PipelineClock{
		{ID: "a@01", Suspended: true, Reason: "gone; apply again"}, {ID: "a@02", Suspended: true, Reason: "gone; apply again"},
		{ID: "b@03", Suspended: true, Reason: "skipped by the log; why"}, {ID: "c@04"},
	}}
	tally.store(cp)
	clocks := pipelineClocks(cp)
	for i, want := range [][2]string{
		{"skipped 51 0;gone; apply again", "gone; apply again"}, {"gone; apply again", "gone; apply again"},
		{"skipped by the log; why", "skipped by the log; why"}, {"skipped 3 0;", ""},
	} {
		if got := [2]string{cp.Pipelines[i].Reason, clocks[i].Reason}; got != want {
			t.Errorf("entry %d is stored and read as %q, want %q", i, got, want)
		}
	}
	var loaded skipTally
	if loaded.load(cp); !maps.Equal(loaded.byName, tally.byName) {
		t.Errorf("loaded %+v", loaded)
	}
}

func FuzzSplitReason(f *testing.F) {
	for _, reason := range []string{"", "skipped 1 2;x", "skipped ;", "skipped 1 2 3;"} {
		f.Add(reason)
	}
	f.Fuzz(func(t *testing.T, reason string) {
		cp := &recovery.Checkpoint{Pipelines: []recovery.PipelineClock{{ID: "p@01", Reason: reason}}}
		(&skipTally{byName: map[string]Skipped{"p": {2}}}).store(cp)
		if s, rest := splitReason(cp.Pipelines[0].Reason); s != (Skipped{2}) || rest != reason {
			t.Errorf("%q is read back as %v, %q", reason, s, rest)
		}
		splitReason(reason)
	})
}
