package transfer

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestASetOfLinesIsWrittenAndRead(t *testing.T) {
	s := &lineSet{}
	for _, line := range []int{1, 2, 3, 7, 1000, 1001} {
		s.add(line)
	}
	b, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	read := &lineSet{}
	if err := json.Unmarshal(b, read); err != nil || !reflect.DeepEqual(s, read) {
		t.Errorf("%v: wrote %+v, read %+v", err, s, read)
	}
	for line, want := range map[int]bool{0: false, 1: true, 3: true, 4: false, 7: true, 999: false, 1001: true, 1002: false} {
		if read.has(line) != want {
			t.Errorf("line %d: %v", line, !want)
		}
	}
	for _, broken := range []string{`"gA=="`, `"AQ=="`, `"////////////AQE="`, `{}`} {
		if err := json.Unmarshal([]byte(broken), &lineSet{}); err == nil {
			t.Errorf("%s was read", broken)
		}
	}
}
