package streams

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
)

func TestRemarksSayWhyDuplicatesAreKept(t *testing.T) {
	for want, figures := range map[string]partition.PipelineFigures{
		"all 100 records have a NULL":       {Uncompared: 100},
		"misses copies in other partitions": {Compared: 1, Uncompared: 100, KeyMismatch: 1},
	} {
		s := Status{Partitions: []Partition{{Figures: figures}}}
		if got := s.RecordRemarks(); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
