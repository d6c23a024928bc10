package recovery

import (
	"encoding/hex"
	"testing"
)

func TestTheBytesOfAnUnfinishedStep(t *testing.T) {
	p := PipelineClock{Written: Written{Outputs: 600, Letters: 1, Reached: 5}, Cause: StepCause{Kind: 11, Time: 7, Payload: "ab"}}
	if got, want := hex.EncodeToString(p.appendFlagged([]byte{p.flags()})), "c0"+"d804010a"+"0b0e026162"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	c, err := DecodeCheckpoint(AppendCheckpoint(nil, &Checkpoint{Pipelines: []PipelineClock{p, {}}}))
	if err != nil || c.Pipelines[0] != p || c.Pipelines[1] != (PipelineClock{}) {
		t.Errorf("decoded %+v, %v", c, err)
	}
}
