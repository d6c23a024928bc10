package recovery

import (
	"encoding/hex"
	"reflect"
	"testing"
)

func TestACheckpointWithSnapshotsAndLosses(t *testing.T) {
	want := &Checkpoint{Offset: 50, RewindOffset: 10, Partitions: 1, JournalLead: 3, UnusedSnapshots: []Snapshot{{ID: 8, Pieces: 1}}, Pipelines: []PipelineClock{
		{Rewind: 10, Due: -1, Snapshot: Snapshot{7, 40, 2, 3, 4, 5, 1, 6, 7}},
		{Rewind: 45, Loss: Loss{1, 2, 3, 4, 5, 6}, Empty: true},
	}}
	const fields = "0101" + "07500206080a020c0e" + "0006" + "020406080a0c" + "0601" + "080000000000020000"
	b := AppendCheckpoint(nil, want)
	if got := hex.EncodeToString(b[len(b)-crcSize-len(fields)/2 : len(b)-crcSize]); b[0] != 10 || got != fields {
		t.Errorf("version %d ends with %s, want %s", b[0], got, fields)
	}
	if got, err := DecodeCheckpoint(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v", got, err)
	}
	if got := want.OldestNeeded(true); got != 40 {
		t.Errorf("a rebuild needs the input from offset %d, want that of the snapshot", got)
	}
}
