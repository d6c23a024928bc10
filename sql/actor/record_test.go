package actor

import (
	"encoding/hex"
	"reflect"
	"testing"
)

var (
	exampleInstance = instance{lastRow: 5, since: 7, timers: []timer{{at: 8, name: "t"}}, state: []byte(`{"n":1}`)}
	exampleProgress = Progress{Last: Position{5, 1, 2, 1}, Earlier: [][]Position{{{6, 0, 3, 1}}}}
)

func TestStoredBytes(t *testing.T) {
	for want, got := range map[string][]byte{"010a0e020602747b226e223a317d": exampleInstance.append(nil), "010a020402020c000602": exampleProgress.Append(nil)} {
		if hex.EncodeToString(got) != want {
			t.Errorf("got %x, want %s", got, want)
		}
	}
}

func FuzzRecords(f *testing.F) {
	f.Add(exampleInstance.append(nil))
	f.Add(exampleProgress.Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		var in, again instance
		if in.decode(b) == nil && (again.decode(in.append(nil)) != nil || !reflect.DeepEqual(in, again)) {
			t.Errorf("%+v comes back as %+v", in, again)
		}
		if p, err := DecodeProgress(b); err == nil {
			if again, err := DecodeProgress(p.Append(nil)); err != nil || !reflect.DeepEqual(p, again) {
				t.Errorf("%+v comes back as %+v: %v", p, again, err)
			}
		}
	})
}
