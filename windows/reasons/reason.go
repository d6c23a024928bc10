package reasons

// Reason is a code with its arguments.
type Reason struct {
	Code Code
	// Subject is what the reason is about. Only the codes that say so have a subject.
	Subject string
	// Late is set if the lost records matter as late readings of earlier windows.
	Late Late
	// Device is empty unless the reason concerns only one device.
	Device string
}

// Code identifies a kind of reason.
type Code string

// The input or the meaning of rows has changed. These codes are the causes of doubts.
const (
	InputChanged     Code = "input-changed"
	BeyondRepair     Code = "beyond-repair"
	QueryChanged     Code = "query-changed"
	WindowsChanged   Code = "windows-changed" // or the grouping, so that the rows may have other ends
	ReferenceChanged Code = "reference-changed"
	RepairAdded      Code = "repair-added"
	Recreated        Code = "recreated"
	DriverChanged    Code = "driver-changed" // the subject is the device type
	NeedsReread      Code = "needs-reread"   // the subject is the device type
	OldCorrection    Code = "old-correction"
	FormerTwins      Code = "former-twins" // a repair with the present twins has kept the rows
	ValuesRemoved    Code = "values-removed"
	SourceCorrected  Code = "source-corrected"
	Rewritten        Code = "rewritten" // only of accepted entries: a repair has written the rows since the accept
	MeaningCorrected Code = "meaning-corrected"
	ZoneChanged      Code = "zone-changed" // so that the rows may have other ends
	OpenAtUpgrade    Code = "open-at-upgrade"
	CountedTwice     Code = "counted-twice"
	KeptEarlier      Code = "kept-earlier" // by a release that stored no cause
)

// Rows have lost input, or are gone. These codes are the causes of doubts too. All later codes are obstacles.
const (
	InputLost      Code = "input-lost"
	MarkedRows     Code = "marked-rows"
	Restored       Code = "restored"
	TopicReplaced  Code = "topic-replaced"
	SourceRefilled Code = "source-refilled"
)

// Records of a source are gone.
const (
	LostFromLog      Code = "lost-from-log"
	LostToExpiry     Code = "lost-to-expiry"
	LostToSizeLimit  Code = "lost-to-size-limit"
	LostInGap        Code = "lost-in-gap"
	LostFile         Code = "lost-file"
	LostToCompaction Code = "lost-to-compaction"
	LostWithTopic    Code = "lost-with-topic"
	LostToRestore    Code = "lost-to-restore" // from an exact backup, whose rows have counted none of the lost records
	LostToSetback    Code = "lost-to-setback"
	LostToDeletion   Code = "lost-to-deletion"
	NeedsRefill      Code = "needs-refill" // the subject is the topic, whose writer can put the rows back
)

// Records exist, but cannot be processed as the live pipeline would have processed them.
const (
	FormerField     Code = "former-field" // only in the ledgers of earlier releases; the subject is the field
	IncompleteInput Code = "incomplete-input"
	FailedFunction  Code = "failed-function"
	MissingBirth    Code = "missing-birth"
	UnknownTwin     Code = "unknown-twin"
)

// The result topic has earlier rows, which new rows would not replace.
const (
	UnlabeledRows Code = "unlabeled-rows"
	LooseRows     Code = "loose-rows"
	OtherShape    Code = "other-shape"
	AcceptedRows  Code = "accepted-rows"
	DeletedWriter Code = "deleted-writer"
	OpenSuccessor Code = "open-successor"
	OverlapAtEdge Code = "overlap-at-edge"
)

// The repair would lose values, which needs the owner's consent.
const (
	EmptiesValue Code = "empties-value" // the subject is the column
	WithdrawsRow Code = "withdraws-row"
)

// The repair itself has met a limit.
const (
	NoPipeline   Code = "no-pipeline"
	TooLarge     Code = "too-large"
	Unrepairable Code = "unrepairable" // the subject is the error of compiling the definition
	Further      Code = "further"      // stands for the reasons that a full list has no room for
)

// Late says how rows depend on the late readings that may have been among some lost records.
type Late string

const (
	// LateCounted says that the written rows may have counted such readings, which a repair would take away.
	LateCounted Late = "counted"
	// LateLacking says that the repaired rows lack such readings.
	LateLacking Late = "lacking"
)

// NeedsForce reports whether the obstacle gives way to the owner's consent.
func (r Reason) NeedsForce() bool {
	losesValues := r.Code == EmptiesValue || r.Code == WithdrawsRow
	return losesValues || r.Code == LostToDeletion || r.Late == LateCounted
}

// MayPass reports whether another requested repair can succeed, perhaps after the step that the message names.
func (r Reason) MayPass() bool {
	switch r.Code {
	case OtherShape, OpenSuccessor, OverlapAtEdge, TooLarge, FailedFunction, FormerField, NeedsRefill, IncompleteInput, Further:
		return true
	}
	return false
}

// IsOfUpgrade reports whether the code is the cause of a doubt that the migration has stored.
func (c Code) IsOfUpgrade() bool {
	return c == MeaningCorrected || c == ZoneChanged || c == OpenAtUpgrade
}

// LosesRows reports whether the code is the cause of a doubt about rows that are gone, or were never written.
func (c Code) LosesRows() bool {
	return c == InputLost || c == Restored || c == TopicReplaced || c == SourceRefilled
}
