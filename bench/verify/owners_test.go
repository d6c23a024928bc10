package verify

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/recovery"
)

func TestOwnersGoOnWhereTheLastOneStopped(t *testing.T) {
	checkpoint := func(process string, offset int64, journal uint64) *recovery.Checkpoint {
		return &recovery.Checkpoint{Core: "hub.d.1", Node: process, Offset: offset, JournalSeq: journal}
	}
	a, b := "node-a-01", "node-b-01"
	for _, c := range []struct {
		name    string
		commits []*recovery.Checkpoint
		owner   string
		changes int
		want    string // part of the finding; "": none
	}{
		{"one", []*recovery.Checkpoint{checkpoint(a, 1, 0), checkpoint(a, 5, 1), checkpoint(a, 5, 1)}, "n1", 1, ""},
		{"a take-over", []*recovery.Checkpoint{checkpoint(a, 5, 1), checkpoint(b, 5, 1), checkpoint(b, 6, 1)}, "n2", 2, ""},
		{"an outdated owner", []*recovery.Checkpoint{checkpoint(a, 5, 1), checkpoint(b, 9, 1), checkpoint(a, 7, 1)}, "n2", 2, "n1 committed hub.d.1 up to offset 7"},
		{"an outdated journal", []*recovery.Checkpoint{checkpoint(a, 5, 4), checkpoint(b, 9, 5), checkpoint(a, 9, 4)}, "n2", 2, "journal entry 4"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o, v := newOwners(), &ClusterVerdict{}
			o.call("node-a", "n1")
			o.call("node-b", "n2")
			for i, k := range c.commits {
				o.committed(k, at(float64(i)))
			}
			v.judgeOwners(o)
			wantFinding(t, &v.Verdict, c.want)
			if c.want != "" && v.Outdated != 1 {
				t.Errorf("%d are outdated", v.Outdated)
			}
			if !slices.Equal(o.has(c.owner), []string{"hub.d.1"}) {
				t.Errorf("%s has %v", c.owner, o.has(c.owner))
			}
			// The first owner of a core fences nobody.
			if got := 1 + len(o.fenced(zero.Add(-1))); got != c.changes {
				t.Errorf("%d changes, want %d", got, c.changes)
			}
		})
	}
}

func TestAReleasedPartitionIsNobodys(t *testing.T) {
	o := newOwners()
	o.committed(&recovery.Checkpoint{Core: "hub.d.1", Node: "node-01", Released: true}, zero)
	if has := o.has("node"); len(has) > 0 {
		t.Errorf("it has %s", strings.Join(has, ", "))
	}
}
