package nodecmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
)

func TestFiguresArePrintedByTime(t *testing.T) {
	h := api.FiguresHistory{From: time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC), Step: "30s", LeftOut: 3}
	for i := range maxColumns + 2 {
		h.Series = append(h.Series, api.FiguresSeries{
			Name: "rows", Labels: map[string]string{"pipeline": fmt.Sprint("p", i)}, Values: []api.Figure{api.UnknownFigure(), api.Figure(i) + 0.5},
		})
	}
	var out strings.Builder
	if err := printFigures(&out, "rows", &h); err != nil {
		t.Fatal(err)
	}
	want := `TIME                  p7    p6    p5    p4    p3    p2
2026-01-02T03:04:00Z  -     -     -     -     -     -
2026-01-02T03:04:30Z  7.50  6.50  5.50  4.50  3.50  2.50
5 more pipelines are not shown
`
	if out.String() != want {
		t.Errorf("printed\n%swant\n%s", out.String(), want)
	}
	for span, want := range map[time.Duration]time.Duration{time.Minute: 5 * time.Second, time.Hour: 5 * time.Minute, 48 * time.Hour: 2 * time.Hour} {
		if got := lineStep(span); got != want {
			t.Errorf("%v by %v, want %v", span, got, want)
		}
	}
}
