package verify

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestSequenceNumbersMustRiseByOne(t *testing.T) {
	// "-" is a system event without a number, and "?" is telemetry without a number.
	for numbers, wrong := range map[string]int{"0 1 - 2": 0, "0 1 3 4": 1, "0 1 1 2": 1, "1 2": 1, "0 ? 1": 1} {
		var s sequence
		for number := range strings.FieldsSeq(numbers) {
			source := "Telemetry"
			if number == "-" {
				source = "twinChangeEvents"
			}
			s.add(&eventlog.Record{Headers: []eventlog.Header{
				{Key: "iothub-message-source", Value: []byte(source)},
				{Key: eventlog.HeaderSequenceNumber, Value: []byte(strings.Trim(number, "-?"))},
			}})
		}
		var v Verdict
		if v.judgeSequence(&s); v.Wrong != wrong {
			t.Errorf("%s: got the findings %q, want %d", numbers, v.Findings, wrong)
		}
	}
}
