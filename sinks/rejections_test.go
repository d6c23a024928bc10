package sinks

import (
	"slices"
	"testing"
	"time"
)

func TestARunOfRejectionsIsCountedOverAllNodes(t *testing.T) {
	rejected := func(n int, at int64) Rejections {
		return Rejections{Last: slices.Repeat([]Rejection{{At: time.Unix(at, 0)}}, n)}
	}
	for name, c := range map[string]struct {
		a, b Rejections
		want bool
	}{
		"spread over nodes":        {rejected(5, 1), rejected(5, 2), true},
		"too short":                {rejected(5, 1), rejected(4, 2), false},
		"another node delivers":    {rejected(10, 1), Rejections{Accepted: time.Unix(2, 0)}, false},
		"another node has no rows": {rejected(10, 2), Rejections{Accepted: time.Unix(1, 0)}, true},
	} {
		for _, pair := range [][2]Rejections{{c.a, c.b}, {c.b, c.a}} {
			if pair[0].add(pair[1]); pair[0].IsRun() != c.want {
				t.Errorf("%s: got %+v", name, pair[0])
			}
		}
	}
}
