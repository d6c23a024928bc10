package marks

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

const stored = `{"version":1,"marks":[{"pipeline":"p","device":"d","from":1,"to":2,"count":3,"sender":"d"}]}`

func TestTheBytesOfARecord(t *testing.T) {
	list := []Mark{{Pipeline: "p", Device: "d", Events: windows.Between(1, 2), Count: 3, Sender: "d"}}
	key, value := Encode("one", list)
	if other, _ := Encode("two", list); string(value) != stored || key == other || !strings.HasPrefix(key, KeyPrefix) {
		t.Errorf("got %s with the keys %s and %s", value, key, other)
	}
	for _, bad := range []string{"", `{"version":2}`, `{"version":1,"marks":[{"from":2,"to":1}]}`} {
		if _, err := Decode([]byte(bad)); err == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestAFullSetBecomesCoarser(t *testing.T) {
	var s Set
	for i := range MaxMarks + 10 {
		s.Add(Mark{Pipeline: "p", Device: fmt.Sprint(i), Events: windows.Instant(windows.Tick(i)), Count: 1})
	}
	s.Add(Mark{Pipeline: "p", Device: "0", Events: windows.Between(7, 9), Count: 1})
	list := s.Take()
	want := []Mark{
		{Pipeline: "p", Device: "0", Events: windows.Between(0, 9), Count: 2},
		{Pipeline: "p", Events: windows.Between(MaxMarks, MaxMarks+9), Count: 10},
	}
	if got := append(list[:1], list[MaxMarks:]...); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	s.Add(Mark{Pipeline: "p", Device: "\xff", Events: windows.Instant(0)})
	if got := s.Take(); !slices.Equal(got, []Mark{{Pipeline: "p", Events: windows.Instant(0)}}) {
		t.Errorf("a binary key gives %v, want a mark for all devices", got)
	}
}

func TestMarksOfOtherWindowsOrCausesStayApart(t *testing.T) {
	want := []Mark{
		{Pipeline: "p", Device: "d", Events: windows.Instant(1), Window: 10},
		{Pipeline: "p", Device: "d", Events: windows.Instant(91), Window: 100},
		{Pipeline: "p", Device: "d", Events: windows.Instant(2), Window: 10, Cause: reasons.BeyondRepair},
	}
	var s Set
	for _, m := range slices.Concat(want, want) {
		s.Add(m)
	}
	if got := s.Take(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	_, value := Encode("", want[2:])
	if got, err := Decode(value); err != nil || !strings.Contains(string(value), `,"cause":"beyond-repair"}`) || got[0].Cause != reasons.BeyondRepair {
		t.Errorf("%s gives %v, %v", value, got, err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(stored))
	f.Fuzz(func(t *testing.T, value []byte) {
		list, err := Decode(value)
		if err != nil {
			return
		}
		_, value = Encode("", list)
		if again, err := Decode(value); err != nil || !slices.Equal(list, again) {
			t.Errorf("%v became %v, %v", list, again, err)
		}
	})
}
