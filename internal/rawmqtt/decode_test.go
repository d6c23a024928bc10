package rawmqtt

import (
	"bytes"
	"reflect"
	"testing"
)

// No decoder may panic, and a decoded PUBLISH must survive another encoding.
func FuzzRead(f *testing.F) {
	f.Add(Publish{Flags: QoS1, ID: 7, Topic: "a/b", Body: "on", Properties: []byte{1, 1}}.Encode(V5))
	f.Add(Frame(TypeSuback<<4, []byte{0, 9, 0, 1}))
	f.Add(Frame(TypeConnack<<4, []byte{1, 0}))
	f.Add(Puback(7))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := Read(bytes.NewReader(data))
		if err != nil {
			return
		}
		_, _, _ = p.Puback()
		for _, level := range []byte{V311, V5} {
			_, _, _ = ReadConnack(bytes.NewReader(data), level)
			_, _, _ = p.Suback(level)
			want, err := p.Publish(level)
			if err != nil {
				continue
			}
			again, err := Read(bytes.NewReader(want.Encode(level)))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := again.Publish(level); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("level %d: got %+v (%v), want %+v", level, got, err, want)
			}
		}
	})
}
