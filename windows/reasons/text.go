package reasons

import "strings"

// texts has the message of each code.
var texts = map[Code]string{
	LostFromLog:      "the log has deleted records that no history keeps",
	LostToExpiry:     "records have expired from the history",
	LostToSizeLimit:  "records were deleted to stay within history.max_bytes",
	LostInGap:        "the history has a gap",
	LostFile:         "a file of the history is missing or damaged",
	LostToCompaction: "the topic is compacted",
	LostWithTopic:    "the hub was restored, or the topic was created again",
	LostToSetback:    "the log was set back",
	LostToDeletion:   "the history of a device was deleted",
	NeedsRefill:      "the hub was restored, or the topic was created again, and topic {subject} still lacks rows; first repair its writer over the whole length of those windows, and then this pipeline",

	NeedsReread:     "older readings lack a field that the query reads; run 'gemello type reread {subject}', and then 'gemello pipeline repair'",
	FormerField:     "readings that cannot be reread still have the former field {subject}; make the query read the new and the old name with COALESCE",
	IncompleteInput: "a row of the source topic is incomplete",
	FailedFunction:  "a JavaScript function exceeded a limit of time, memory or recursion",
	MissingBirth:    "the history lacks a Sparkplug birth message",
	UnknownTwin:     "the version of a twin has expired, or is older than the twin history; 'gemello pipeline repair --present-twins' uses today's twins, even for the past of a moved device",

	UnlabeledRows: "the topic has rows of that time without an identity, such as those of an earlier release or another producer, and new rows would double them; write to a new topic, and repair the range",
	LooseRows:     "an earlier query has written several rows for each group and window, and new rows would double them",
	OtherShape:    "an earlier query has written them with another window or grouping; 'gemello pipeline repair' replaces such rows",
	DeletedWriter: "a deleted pipeline has written those rows, and new rows would double them; use the name of that pipeline, or write to a new topic",
	OpenSuccessor: "a window that would replace them is still open",
	OverlapAtEdge: "they have the windows of an earlier query, and overlap the new rows at the edge of the range; repair a longer range",

	TooLarge:     "one window needs more memory or disk than a query may use; give the node more, then run gemello pipeline repair",
	Unrepairable: "{subject}",
	Further:      "there are further reasons; repair a shorter range with --dry-run to see them",
}

// lateTexts continue the message of a code.
var lateTexts = map[Late]string{
	LateCounted: ", and the rows may have counted late readings among the lost records",
	LateLacking: "; repaired rows before that time lack any late readings among the lost records, so added rows are marked as incomplete",
}

// Text returns the reason in words that can follow "the rows were not repaired, because".
func (r Reason) Text() string {
	text := strings.Replace(texts[r.Code], "{subject}", r.Subject, 1) + lateTexts[r.Late]
	if r.Device != "" {
		text += " (device " + r.Device + ")"
	}
	return text
}

// IsKnown reports whether this release has the code.
func (c Code) IsKnown() bool {
	_, known := texts[c]
	return known
}
