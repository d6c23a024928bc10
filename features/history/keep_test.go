package history

import (
	"testing"
	"time"
)

func TestTheSettingOfKeepHasItsDocumentedBytes(t *testing.T) {
	const want = `{"version":1,"keepMs":3600000}`
	if got, err := encodeKeep(time.Hour); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	if got := decodeKeep([]byte(want)); got != time.Hour {
		t.Errorf("the setting is read as %v", got)
	}
}

func TestAnUnknownSettingOfKeepDeletesNothing(t *testing.T) {
	if got := decodeKeep([]byte(`{"version":2,"keepMs":1}`)); got != maxKeep {
		t.Errorf("got %v, want %v", got, maxKeep)
	}
}
