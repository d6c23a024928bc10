package partition

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
)

func TestRetractKeepsTheOtherOutputsAsTheyWere(t *testing.T) {
	build := func(numbers ...int) *Effects {
		e := &Effects{}
		for _, n := range numbers {
			e.NoteInput(windows.Tick(n)*windows.Second, nil)
			e.Entry(e.Topic("t"), fmt.Sprint(n), make([]byte, n))
			if n%2 == 0 {
				e.Place(int32(n))
			}
		}
		return e
	}
	describe := func(e *Effects) []string {
		lines := []string{fmt.Sprint(e.Bytes())}
		for i := range e.Len() {
			lines = append(lines, fmt.Sprint(e.Output(i), e.AppendHeadersWithInput(nil, i, time.Unix(100, 0), time.Unix(0, 0))))
		}
		return lines
	}
	e := build(1, 2, 3, 4, 5, 6, 7, 8)
	e.Retract([][2]int{{7, 8}, {1, 3}, {4, 5}})
	if got, want := describe(e), describe(build(1, 4, 6, 7)); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
