package settings

import (
	"encoding/json"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

func TestTheBytesOfSpans(t *testing.T) {
	span := windows.Span{After: 1, Until: 2}

	for _, c := range []struct {
		value any
		want  string
	}{
		{value: Run{Partial: map[int]windows.Span{3: span}}, want: `{"partial":{"3":{"after":1,"until":2}}}`},
		{value: Stamps{Written: map[string]windows.Span{"t": span}}, want: `{"version":0,"newest":0,"written":{"t":{"after":1,"until":2}}}`},
		{value: Hole{Span: span, Topic: "t"}, want: `{"after":1,"until":2,"topic":"t","restored":"0001-01-01T00:00:00Z"}`},
		{value: rowid.Stamp{Version: 7, Rewrites: span}, want: `{"version":7,"rewrites":{"after":1,"until":2}}`},
		{value: rowid.Stamp{Version: 7}, want: `{"version":7}`},
	} {
		if got, err := json.Marshal(c.value); err != nil || string(got) != c.want {
			t.Errorf("got %s, %v; want %s", got, err, c.want)
		}
	}
}
