package recovery

import (
	"bytes"
	"testing"
)

func TestVersion9AppendsKeysUntil(t *testing.T) {
	c := &Checkpoint{Partitions: 2, Pipelines: []PipelineClock{{ID: "a"}, {ID: "b"}}}
	old := AppendCheckpoint(nil, c)
	c.Pipelines[1].KeysUntil = 7
	got := AppendCheckpoint(nil, c)
	want := seal(append(append([]byte{9}, old[1:len(old)-len(seal(nil, 0))]...), 0, 14), 0)
	if back, err := DecodeCheckpoint(got); err != nil || old[0] != 8 || !bytes.Equal(got, want) || back.Pipelines[1] != c.Pipelines[1] {
		t.Errorf("got %x, want %x; decoded as %+v, %v", got, want, back, err)
	}
}
