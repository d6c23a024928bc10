package history

import (
	"encoding/json"
	"testing"

	"github.com/gemello/gemello/windows"
)

func TestPeriodJSON(t *testing.T) {
	for want, span := range map[string]windows.Span{
		`{}`:                          {},
		`{"times":{"from":0,"to":5}}`: windows.SpanOfMillis(0, 5),
		`{"times":{"from":7,"to":8}}`: windows.WholeMillisecond(7),
		`{"times":{"from":7,"to":7}}`: windows.SpanOfMillis(7, 7),
		`{"times":{"from":-9223372036854775808,"to":9223372036854775807}}`: Always(),
	} {
		stored := struct {
			Times Period `json:"times,omitzero"`
		}{Times: PeriodOf(span)}

		if got, err := json.Marshal(stored); err != nil || string(got) != want {
			t.Errorf("%d is stored as %s, %v; want %s", span, got, err, want)
		}
		if got := stored.Times.Span(); got != span {
			t.Errorf("%s is read as %d, want %d", want, got, span)
		}
	}
}
