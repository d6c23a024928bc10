package streams

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/recovery"
)

func TestTheOtherSideOfASuspendedJoinStopsAtTheLimit(t *testing.T) {
	const cause = "f ran away"
	// Released checkpoints have these words.
	const stopped = cause + " (the pipeline has stopped reading its other inputs and partitions too, because too many of their rows were waiting)"
	for name, c := range map[string]struct {
		left, right, shuffle string // why the pipeline is suspended there
		bytes                int64
		resumes              uint64
		want                 string
	}{
		"nothing is suspended":      {bytes: 1 << 30},
		"at the limit":              {left: cause, bytes: 64 << 20},
		"above the limit":           {left: cause, bytes: 64<<20 + 1, want: stopped},
		"the size is unknown later": {left: cause, right: stopped, want: stopped},
		"at the resume":             {left: cause, right: stopped, resumes: 1, bytes: 1 << 30},
		"after resuming":            {left: stopped, right: stopped, bytes: 1 << 30},
		"the join itself":           {shuffle: cause, bytes: 1 << 30},
	} {
		var cores []CommittedCore
		for topic, reason := range map[string]string{"left": c.left, "right": c.right, "shuffle": c.shuffle} {
			entries := []recovery.PipelineClock{{ID: "other@1"}, {ID: "p@1", Suspended: reason != "", Reason: reason, Lane: recovery.Lane{Halted: reason == cause}}}
			cores = append(cores, CommittedCore{Topic: topic, Checkpoint: &recovery.Checkpoint{Pipelines: entries}})
		}
		courses := map[string]*settings.Course{"p": {Resumes: c.resumes}}
		if got := overHeldBack(cores, courses, "shuffle", func(string) int64 { return c.bytes }); got["p"] != c.want || got["other"] != "" {
			t.Errorf("%s: got %q, want %q for p alone", name, got, c.want)
		}
	}
}

func TestTheStatusWarnsOfRowsThatWaitForASuspendedInput(t *testing.T) {
	s := Status{Partitions: []Partition{{}, {Merges: true, Figures: partition.PipelineFigures{StateBytes: 3 << 19}}}}
	if got := s.Remarks(); len(got) != 0 {
		t.Errorf("a running join has the remarks %q", got)
	}
	s.Partitions[0].Figures.Suspended = true
	if got := s.Remarks(); len(got) != 1 || !strings.HasPrefix(got[0], "1.5 MiB of rows are waiting") {
		t.Errorf("a suspended join has the remarks %q", got)
	}
}
