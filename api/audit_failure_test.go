package api

import (
	"testing"

	"github.com/gemello/gemello/device"
)

func TestAFailedWriteOfASettingIsNotAccepted(t *testing.T) {
	var lines []auditLine
	add := func(request string, headers ...RecordHeader) {
		outcome := openOutcomes{}.add(&TopicRecord{Headers: headers})
		lines = appendAuditLine(lines, auditLine{Kind: device.KindSetting, Object: "policies", RequestID: request, requestOutcome: outcome})
	}
	failed := RecordHeader{Key: "failed", Value: []byte("true")}
	add("a")
	add("b")
	add("a", failed)
	add("c", failed) // its first record is on an earlier page
	var got string
	for _, l := range lines {
		got += l.RequestID + "=" + l.Outcome + " "
	}
	if want := "a=unknown b=accepted c=unknown "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
