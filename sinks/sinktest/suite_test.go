package sinktest

import "testing"

func TestCompareDetectsEachFault(t *testing.T) {
	for _, c := range []struct {
		name          string
		arrived       []int
		once, ordered bool
		ok            bool
	}{
		{"partitions interleave", []int{1, 3, 0, 2}, true, true, true},
		{"allowed repeat", []int{0, 1, 2, 0, 2, 3}, false, true, true},
		{"allowed disorder", []int{2, 0, 1, 3}, true, false, true},
		{"repeat", []int{0, 1, 2, 2, 3}, true, true, false},
		{"disorder", []int{2, 0, 1, 3}, true, true, false},
		{"missing row", []int{0, 1, 2}, false, false, false},
		{"foreign row", []int{0, 1, 2, 3, 4}, false, false, false},
	} {
		if err := compare(c.arrived, 4, c.once, c.ordered); (err == nil) != c.ok {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
