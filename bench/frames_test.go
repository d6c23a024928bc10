package bench

import (
	"bytes"
	"testing"

	"github.com/gemello/gemello/internal/rawmqtt"
)

func TestPublishAllocatesOnlyThePacket(t *testing.T) {
	for _, size := range []int{0, 200, 20000} {
		body := bytes.Repeat([]byte("x"), size)
		var got []byte
		if n := testing.AllocsPerRun(100, func() { got = Publish("a/b", 258, body) }); n > 1 {
			t.Errorf("a payload of %d bytes takes %v allocations", size, n)
		}
		want := rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: 258, Topic: "a/b", Body: string(body)}.Encode(rawmqtt.V311)
		if !bytes.Equal(got, want) {
			t.Errorf("a payload of %d bytes gives %.20x, want %.20x", size, got, want)
		}
	}
}
