package devices

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
)

// Feedback decodes the reported property in order to replace it. If the twin accepted a value that
// this decoder rejects, one device could stop its partition.
func TestFeedbackSurvivesAnyReportedValue(t *testing.T) {
	h := newRollout(t, 1, 1)
	for i, value := range []string{
		"\"a\nb\"", "\"\x00\"", "\"\xff\"", `"\ud800"`, `"\x"`, `01`, `-`, `1.`, `1e999`, `[null,{"a":null}]`,
		`{"\ud800":1,"\ud801":2}`, "{\"\xff\":1}", `{"a\"b\\":1}`, `{"` + strings.Repeat("<", 1000) + `":1}`,
		`{"id":{"a":{"b":1}}}`, strings.Repeat("[", 20000) + strings.Repeat("]", 20000),
	} {
		id := strings.Repeat("c", i+1)
		h.start(h.definition(id, "1"))
		h.device(device.KindReported, "d000", `{"gemelloUpdate":{"id":`+value+`,"other":`+value+`}}`)
		h.feedback("d000", campaign.RowSucceeded)
		h.want(id, "succeeded")
	}
}
