package topiccmd

import "testing"

func TestATableNamesFewWriters(t *testing.T) {
	for _, c := range []struct {
		names []string
		want  string
	}{
		{nil, ""}, {[]string{"hub"}, "hub"}, {[]string{"a", "b", "c", "d"}, "a, b, c, d"}, {[]string{"a", "b", "c", "d", "e"}, "a, b, c and 2 more"},
	} {
		if got := fewOf(c.names); got != c.want {
			t.Errorf("%v: %s", c.names, got)
		}
	}
}
