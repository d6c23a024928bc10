package recovery

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"testing"
)

func TestCheckpointHoldsLanes(t *testing.T) {
	c := &Checkpoint{RewindOffset: 90, Pipelines: []PipelineClock{
		{ID: "t", Rewind: 5, Suspended: true, Reason: "r", Skips: "s", Lane: Lane{Used: true, Born: 1, Behind: true, Position: 7, Reached: 20, Halted: true, Resumes: 3}},
		{ID: "u", Rewind: 40, Lane: Lane{Used: true, Behind: true, Held: true}},
		{ID: "v", Rewind: 90, Lane: Lane{Used: true, Born: 50}},
	}}
	b := AppendCheckpoint(nil, c)
	first, _ := hex.DecodeString("37" + "0174" + "000000000a000000" + "00" + "0172" + "02" + "0e28" + "03" + "0173")
	if !bytes.Contains(b, first) {
		t.Errorf("%x lacks the entry %x", b, first)
	}
	if got, err := DecodeCheckpoint(b); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("got %+v, %v; want %+v", got, err, c)
	}
	if running, all := c.OldestNeeded(false), c.OldestNeeded(true); running != 40 || all != 5 {
		t.Errorf("the oldest offsets are %d and %d, want 40 and 5", running, all)
	}
}
