package delivery

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/settings"
)

func TestNewSinksTakeTurns(t *testing.T) {
	values := map[string][]byte{settings.Sink + "old": []byte(`{"version":1}`)}
	for i, want := range []int32{1, 2, 0, 1} {
		if got := quietestShift(values, 3); got != want {
			t.Fatalf("sink %d has the shift %d, want %d", i, got, want)
		}
		values[fmt.Sprint(settings.Sink, i)] = fmt.Appendf(nil, `{"version":1,"shift":%d}`, want)
	}
}
