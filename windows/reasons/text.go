package reasons

import "strings"

// texts has the message of each code.
var texts = map[Code]string{
	InputChanged:     "a reading came late, was missed or was corrected",
	BeyondRepair:     "a reading came late or was corrected, and is older than the setting repair",
	QueryChanged:     "the query has changed",
	WindowsChanged:   "the query has changed",
	ReferenceChanged: "the reference data has changed",
	RepairAdded:      "the pipeline had no setting repair then, and may have left out or moved late readings",
	Recreated:        "the pipeline was deleted for a while, and may have missed readings",
	DriverChanged:    "the type{ subject} has changed",
	NeedsReread:      "their readings were read in another way than the type{ subject} reads messages now",
	OldCorrection:    "a reading or a tag was corrected, and is older than the setting repair",
	FormerTwins:      "they still have the twins that a repair with --present-twins was to replace",
	Rewritten:        "a repair has written them since they were accepted",
	ValuesRemoved:    "a reread has removed values that the query reads",
	KeptEarlier:      "they needed a repair before the upgrade",
	MeaningCorrected: "an upgrade has corrected how the query computes its rows",
	ZoneChanged:      "an upgrade has brought new rules for the query's time zone",
	OpenAtUpgrade:    "they depend on readings from before an upgrade that has corrected the query or its time zone",
	SourceCorrected:  "rows of the source were corrected",

	CountedTwice:   "a restore has made the source repeat rows, which they may count twice",
	InputLost:      "retention deleted input before the pipeline had read it",
	MarkedRows:     "some input was missing when they were computed",
	Restored:       "the hub was restored from a backup without them",
	SourceRefilled: "the source lacked rows then, which a repair has put back since",
	TopicReplaced:  "the topic was created again without them",

	LostFromLog:      "the log has deleted records that no history keeps",
	LostToExpiry:     "records have expired from the history",
	LostToSizeLimit:  "records were deleted to stay within history.max_bytes",
	LostInGap:        "the history has a gap",
	LostFile:         "a file of the history was missing or damaged",
	LostToCompaction: "the topic is compacted",
	LostWithTopic:    "the hub was restored, or the topic was created again",
	LostToRestore:    "a restore has lost messages of that time",
	LostToSetback:    "the log was set back",
	LostToDeletion:   "the history of a device was deleted",
	NeedsRefill:      "the source{ subject} lacks rows of that time",

	FormerField:     "readings that cannot be reread have the former field{ subject}",
	IncompleteInput: "a row of the source topic is incomplete",
	FailedFunction:  "a JavaScript function exceeded a limit of time, memory or recursion",
	MissingBirth:    "the history lacks a Sparkplug birth message",
	UnknownTwin:     "the version of a twin has expired, or is older than the twin history; 'gemello pipeline repair --present-twins' uses today's twins, even for the past of a moved device",

	UnlabeledRows: "the topic has rows of that time without an identity, such as those of an earlier release or another producer, and new rows would double them; write to a new topic, and repair the range",
	LooseRows:     "an earlier query has written several rows for each group and window, and new rows would double them",
	OtherShape:    "an earlier query has written them with another window or grouping",
	AcceptedRows:  "they overlap accepted rows of an earlier query; a repair with --from replaces those too",
	DeletedWriter: "a deleted pipeline has written those rows, and new rows would double them; use the name of that pipeline, or write to a new topic",
	OpenSuccessor: "a window that would replace them is still open",
	OverlapAtEdge: "they have the windows of an earlier query, and overlap the new rows at the edge of the range; repair a longer range",

	EmptiesValue: "it would empty the column{ subject}",
	WithdrawsRow: "it would withdraw rows",

	NoPipeline:   "no pipeline of that name writes the topic any more",
	TooLarge:     "one window needs more memory or disk than a query may use; give the node more",
	Unrepairable: "the query cannot be repaired",
	Further:      "there are further reasons; repair a shorter range with --dry-run to see them",
}

// lateTexts continue the message of a code.
var lateTexts = map[Late]string{
	LateCounted: ", and the rows may have counted late readings among the lost records",
	LateLacking: "; repaired rows before that time lack any late readings among the lost records, so added rows are marked as incomplete",
}

// Text returns the reason in words that can follow "because".
func (r Reason) Text() string {
	text := strings.Replace(texts[r.Code], "{ subject}", strings.TrimRight(" "+r.Subject, " "), 1)
	if r.Code == Unrepairable && r.Subject != "" { // the compiler's error says it all
		text = r.Subject
	}

	text += lateTexts[r.Late]
	if r.Device != "" {
		text += " (device " + r.Device + ")"
	}
	return text
}

// PublicText is like [Reason.Text], but names no device, type, topic or column, and gives no advice.
func (r Reason) PublicText() string {
	text, _, _ := strings.Cut(Reason{Code: r.Code, Late: r.Late}.Text(), ";")
	return text
}

// IsKnown reports whether this release has the code.
func (c Code) IsKnown() bool {
	_, known := texts[c]
	return known
}
