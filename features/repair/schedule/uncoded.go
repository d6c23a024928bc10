package schedule

import (
	"strings"

	"github.com/gemello/gemello/windows/reasons"
)

// uncodedTexts are the messages that releases without codes store in their ledgers. They are a stored format:
// do not reword them with the messages of package reasons, and add no entry for a new code.
//
// The first entry that matches counts, because the text of NeedsRefill begins with that of LostWithTopic.
var uncodedTexts = []struct {
	code         reasons.Code
	start        string
	afterSubject string // empty if the text has no subject
}{
	{
		code:         reasons.NeedsRefill,
		start:        "the hub was restored, or the topic was created again, and topic ",
		afterSubject: " still lacks rows; first repair its writer over the whole length of those windows, and then this pipeline",
	},
	{
		code:         reasons.NeedsReread,
		start:        "older readings lack a field that the query reads; run 'gemello type reread ",
		afterSubject: "', and then 'gemello pipeline repair'",
	},
	{
		code:         reasons.FormerField,
		start:        "readings that cannot be reread still have the former field ",
		afterSubject: "; make the query read the new and the old name with COALESCE",
	},
	{code: reasons.LostFromLog, start: "the log has deleted records that no history keeps"},
	{code: reasons.LostToExpiry, start: "records have expired from the history"},
	{code: reasons.LostToSizeLimit, start: "records were deleted to stay within history.max_bytes"},
	{code: reasons.LostInGap, start: "the history has a gap"},
	{code: reasons.LostFile, start: "a file of the history is missing or damaged"},
	{code: reasons.LostToCompaction, start: "the topic is compacted"},
	{code: reasons.LostWithTopic, start: "the hub was restored, or the topic was created again"},
	{code: reasons.LostToSetback, start: "the log was set back"},
	{code: reasons.LostToDeletion, start: "the history of a device was deleted"},
	{code: reasons.IncompleteInput, start: "a row of the source topic is incomplete"},
	{code: reasons.FailedFunction, start: "a JavaScript function exceeded a limit of time, memory or recursion"},
	{code: reasons.MissingBirth, start: "the history lacks a Sparkplug birth message"},
	{code: reasons.UnknownTwin, start: "the version of a twin has expired, or is older than the twin history; 'gemello pipeline repair --present-twins' uses today's twins, even for the past of a moved device"},
	{code: reasons.UnlabeledRows, start: "the topic has rows of that time without an identity, such as those of an earlier release or another producer, and new rows would double them; write to a new topic, and repair the range"},
	{code: reasons.LooseRows, start: "an earlier query has written several rows for each group and window, and new rows would double them"},
	{code: reasons.OtherShape, start: "an earlier query has written them with another window or grouping; 'gemello pipeline repair' replaces such rows"},
	{code: reasons.DeletedWriter, start: "a deleted pipeline has written those rows, and new rows would double them; use the name of that pipeline, or write to a new topic"},
	{code: reasons.OpenSuccessor, start: "a window that would replace them is still open"},
	{code: reasons.OverlapAtEdge, start: "they have the windows of an earlier query, and overlap the new rows at the edge of the range; repair a longer range"},
	{code: reasons.TooLarge, start: "one window needs more memory or disk than a query may use; give the node more, then run gemello pipeline repair"},
	{code: reasons.Further, start: "there are further reasons; repair a shorter range with --dry-run to see them"},
}

// What can follow one of uncodedTexts: a clause about late readings, and then a device.
const (
	uncodedLateCounted = ", and the rows may have counted late readings among the lost records"
	uncodedLateLacking = "; repaired rows before that time lack any late readings among the lost records, so added rows are marked as incomplete"
	uncodedDevice      = " (device "
)

// decodeUncoded returns the reason of a report that has only a text. No other function reads such a text.
func decodeUncoded(text string) reasons.Reason {
	for _, known := range uncodedTexts {
		rest, found := strings.CutPrefix(text, known.start)
		if !found {
			continue
		}

		reason := reasons.Reason{Code: known.code}
		if known.afterSubject != "" {
			reason.Subject, rest, found = strings.Cut(rest, known.afterSubject)
		}
		if isShortened := strings.HasSuffix(text, "…"); !found && !isShortened {
			continue // the text only begins like this one
		}
		reason.Late, rest = cutUncodedLate(rest)

		if device, found := strings.CutPrefix(rest, uncodedDevice); found {
			reason.Device = strings.TrimSuffix(device, ")") // a shortened text lacks the parenthesis
			return reason
		}
		if rest == "" {
			return reason
		}
	}

	// The only other text that those releases store is the error of compiling a definition.
	return reasons.Reason{Code: reasons.Unrepairable, Subject: text}
}

// cutUncodedLate removes the clause about late readings with which a text may begin.
func cutUncodedLate(text string) (late reasons.Late, rest string) {
	if rest, found := strings.CutPrefix(text, uncodedLateCounted); found {
		return reasons.LateCounted, rest
	}
	if rest, found := strings.CutPrefix(text, uncodedLateLacking); found {
		return reasons.LateLacking, rest
	}
	return "", text
}
