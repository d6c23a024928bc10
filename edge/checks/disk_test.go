package checks

import "testing"

func TestTheSpaceOfTheBacklogCountsAsAvailable(t *testing.T) {
	for _, c := range []struct {
		name      string
		free, log int64
		tooSmall  bool
	}{
		{"a small disk that is empty", 120 << 20, 9 << 20, true},
		{"a disk that other files have filled", 63 << 20, 85 << 20, true},
		{"a disk that the backlog has filled", 63 << 20, 500 << 20, false},
		{"the smallest disk", 190 << 20, 10 << 20, false},
		{"a disk of unknown size", -1, 9 << 20, false},
	} {
		if got, tooSmall := DiskTooSmall("/d", c.free, c.log); tooSmall != c.tooSmall {
			t.Errorf("%s: got %+v, %v", c.name, got, tooSmall)
		}
	}
}
