package schedule

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/windows/remark"
)

func TestFindingsNameTheSenderButQuoteNoReading(t *testing.T) {
	var remarks remark.Tally
	remarks.Add(&remark.Event{Kind: remark.Unreadable, Sender: "home", Payload: []byte("away-until-march")})

	l := ledgerWith()
	l.NoteRemarks(Piece{}, remarks, present)
	shown := strings.Join(l.Status("p", year, "", present).Warnings, "")
	if strings.Contains(shown, "away") || !strings.Contains(shown, `could not be read, from "home"`) {
		t.Errorf("the status says: %s", shown)
	}

	l.Findings = remarks.Counts // as an earlier release has stored them
	stored, err := l.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := WithoutExamples(KeyPrefix+"p", stored); err != nil || strings.Contains(string(got), "away") {
		t.Errorf("the backup has %s, %v", got, err)
	}
}
