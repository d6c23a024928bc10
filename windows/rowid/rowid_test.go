package rowid

import (
	"reflect"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
)

const midnight = 1767225600 * windows.Second // 2026-01-01

var examples = []struct {
	header, key string
	label       Label
}{
	{"1.a...b.c..t85s00.1uo0.3", "m1", Label{
		Version: 10, Shape: 11, Writer: 12, Start: midnight - windows.Day, End: midnight, Plain: "3", Group: windows.AppendStringTuple(nil, "m1"),
	}},
	{"1iw.c.2.4...1._-5._1..Ag", "", Label{
		Version: 12, Revision: 2, Part: 4, Branch: 1, Start: -6, End: -5, Group: windows.AppendTuple(nil, windows.Value{}), Incomplete: true, Rewritten: true,
	}},
	{"1rd.......0.0..GAA", "", Label{Group: windows.AppendStringTuple(nil, ""), Repaired: true, Withdrawn: true}},
	{"1.......0.0.01.", "[]", Label{Plain: Members("").With(4)}},
	{"1l.......0.0.", "m1", Label{Loose: true}},
}

func TestTheBytesOfLabels(t *testing.T) {
	for _, e := range examples {
		if got := string(e.label.Append(nil, []byte(e.key))); got != e.header {
			t.Errorf("the header is %s, want %s", got, e.header)
		}
		if got, err := Parse([]byte(e.header), []byte(e.key)); err != nil || !reflect.DeepEqual(got, e.label) {
			t.Errorf("%s gives %+v, %v", e.header, got, err)
		}
	}
	if got := Hash("abc"); got != 0xba7816bf {
		t.Errorf("the hash is %x", got)
	}
	for _, bad := range []string{"", "1", "2.......0.0.", "1x.......0.0.", "1.......0.0", "1.......0.-1.", "1.......zzzzzzzzzz.0.", "1.......0.0.g", "1.......0.0..*"} {
		if _, err := Parse([]byte(bad), nil); err == nil {
			t.Errorf("%q is taken for a label", bad)
		}
	}
}

func TestWhichRowsOfAnIdentityCount(t *testing.T) {
	for name, c := range map[string]struct {
		ranks []Rank
		want  []int
	}{
		"greater version": {[]Rank{{Version: 20}, {Version: 15, Revision: 5}}, []int{0}},
		"later record":    {[]Rank{{Version: 10}, {Version: 10}}, []int{1}},
		"complete":        {[]Rank{{Version: 30, Incomplete: true}, {Version: 10}, {Version: 40, Incomplete: true}}, []int{1}},
		"partial":         {[]Rank{{Version: 10, Part: 1}, {Version: 10, Part: 2}, {Version: 11, Revision: 1, Part: 1}}, []int{1, 2}},
		"after partial":   {[]Rank{{Version: 10, Part: 1}, {Version: 10, Part: 2}, {Version: 20, Part: 3}}, []int{2}},
	} {
		var got []int
		Newest(len(c.ranks), func(i int) Rank { return c.ranks[i] }, func(i int, counts bool) {
			if counts {
				got = append(got, i)
			}
		})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the rows %v count, want %v", name, got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, e := range examples {
		f.Add([]byte(e.header), []byte(e.key))
	}
	f.Fuzz(func(t *testing.T, header, key []byte) {
		l, err := Parse(header, key)
		if err != nil {
			return
		}
		again, err := Parse(l.Append(nil, key), key)
		if err != nil || !slices.Equal(l.AppendIdentity(nil), again.AppendIdentity(nil)) || l.Rank() != again.Rank() || IsRepaired(header) != l.Repaired {
			t.Errorf("%q gives %+v, and then %+v, %v", header, l, again, err)
		}
	})
}
