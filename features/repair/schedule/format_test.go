package schedule

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// releasedReasons are those of the requests in releasedLedger, in their order.
var releasedReasons = []reasons.Reason{
	{Code: reasons.LostFromLog},
	{Code: reasons.LostToExpiry},
	{Code: reasons.LostToSizeLimit},
	{Code: reasons.LostInGap},
	{Code: reasons.LostFile},
	{Code: reasons.LostToCompaction},
	{Code: reasons.LostWithTopic},
	{Code: reasons.LostToSetback},
	{Code: reasons.LostToDeletion},
	{Code: reasons.NeedsRefill, Subject: "hourly"},
	{Code: reasons.NeedsReread, Subject: "meter"},
	{Code: reasons.FormerField, Subject: "kwh"},
	{Code: reasons.IncompleteInput},
	{Code: reasons.FailedFunction},
	{Code: reasons.MissingBirth},
	{Code: reasons.UnknownTwin},
	{Code: reasons.UnlabeledRows},
	{Code: reasons.LooseRows},
	{Code: reasons.OtherShape},
	{Code: reasons.DeletedWriter},
	{Code: reasons.OpenSuccessor},
	{Code: reasons.OverlapAtEdge},
	{Code: reasons.TooLarge},
	{Code: reasons.Unrepairable, Subject: "the query has an actor"},
	{Code: reasons.Further},
	{Code: reasons.LostToDeletion, Device: "m (device 1)"},
	{Code: reasons.LostWithTopic, Late: reasons.LateCounted},
	{Code: reasons.LostToSetback, Late: reasons.LateLacking},
	{Code: reasons.NeedsReread, Subject: "meter", Late: reasons.LateCounted, Device: "m1"},
}

// newEnding begins like a released text that has a subject.
const newEnding = "older readings lack a field that the query reads; run 'gemello type reread meter', and repair again"

// releasedLedger returns a ledger as the last release without codes encodes it.
func releasedLedger(t *testing.T) []byte {
	t.Helper()
	value, err := os.ReadFile("testdata/ledger_without_codes.json")
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func decoded(t *testing.T, value []byte) *Ledger {
	t.Helper()
	l, err := Decode(value)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func encoded(t *testing.T, l *Ledger) []byte {
	t.Helper()
	value, err := l.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// reworded gives all reports of a stored ledger the same text.
func reworded(value []byte, text string) []byte {
	return regexp.MustCompile(`"reason":"[^"]*"`).ReplaceAllLiteral(value, []byte(`"reason":"`+text+`"`))
}

func requestReasons(l *Ledger) (all []reasons.Reason) {
	for _, r := range l.Requests {
		for _, k := range r.Kept {
			all = append(all, k.Reason)
		}
	}
	return all
}

func TestEachReleasedTextGetsItsCode(t *testing.T) {
	if got := requestReasons(decoded(t, releasedLedger(t))); !slices.Equal(got, releasedReasons) {
		t.Errorf("got %v\nwant %v", got, releasedReasons)
	}
}

func TestALedgerDiffersFromTheReleasedBytesOnlyByItsCodesAndItsSlack(t *testing.T) {
	withoutCodes := regexp.MustCompile(`,"code":[^}]*`).ReplaceAll(encoded(t, decoded(t, releasedLedger(t))), nil)

	// Only refills used the slack of a request.
	released := regexp.MustCompile(`,"slack":\d+`).ReplaceAll(releasedLedger(t), nil)

	if got, want := reworded(withoutCodes, ""), reworded(released, ""); !bytes.Equal(got, want) {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestRewordingChangesNoDecision(t *testing.T) {
	stored := encoded(t, decoded(t, releasedLedger(t)))

	// The most misleading wording of a reason is that of another reason.
	for _, other := range releasedReasons {
		if got := requestReasons(decoded(t, reworded(stored, other.Text()))); !slices.Equal(got, releasedReasons) {
			t.Errorf("with the text of %v, the reasons are %v", other, got)
		}
	}
}

// An earlier release drops the code of a later release's report when it writes the ledger again.
func TestAnUncodedTextWithAnotherEndingStaysAsItIs(t *testing.T) {
	l := decoded(t, []byte(`{"version":1,"result":{"kept":[{"reason":"`+newEnding+`"}]}}`))
	if got := l.Result.Kept[0].shown().Reason; got != newEnding {
		t.Errorf("the reason is %q", got)
	}
}

func TestAnUnknownCodeKeepsItsText(t *testing.T) {
	l := decoded(t, []byte(`{"version":1,"result":{"kept":[{"reason":"of a later release","code":"later"}]}}`))
	if got := l.Result.Kept[0].shown().Reason; !strings.Contains(got, "of a later release") {
		t.Errorf("the reason is %q", got)
	}
}

func TestTheFormatPageHasAReport(t *testing.T) {
	reason := reasons.Reason{Code: reasons.NeedsReread, Subject: "meter", Late: reasons.LateCounted, Device: "m1"}
	value, err := json.Marshal(&Report{Reason: reason, Ends: windows.Between(hour, 2*hour), Rows: 2, At: present})
	page, unreadable := os.ReadFile("../../../docs/internals/formats/repairs.md")
	if err := errors.Join(err, unreadable); err != nil || !bytes.Contains(page, reworded(value, "…")) {
		t.Errorf("the page lacks %s: %v", value, err)
	}
}
