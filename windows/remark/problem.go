package remark

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
)

// CorrectionsSkipped is the code of a problem that a pipeline's definition can also reveal.
const CorrectionsSkipped = "correctionsSkipped"

// A cause is what some kinds have in common for a user. what follows a number with its noun.
type cause struct {
	code         string
	severity     warning.Severity
	kinds        []Kind
	noun         noun
	what, action string
}

var (
	row  = noun{"row", "rows"}
	call = noun{"call of the actor", "calls of the actor"}
)

// causes lacks the kinds that are only notes:
//
//   - A repair counts a record of LeftToRepair.
//   - A record of PastRepair puts its rows in doubt, and that doubt ends with the repair.
//   - Implausible is what the query asks for with the second argument of INCREASE.
//   - Databases write infinity as a time that is OutOfRange.
var causes = []cause{
	{code: "lateRecords", severity: warning.Major, kinds: []Kind{Late, OutOfOrder, Backlog, PastGrace}, noun: record,
		what: "arrived late or out of order, and got dropped or moved to a later time"},
	{code: "strayRecords", severity: warning.Major, kinds: []Kind{Stray}, noun: record,
		what: "arrived behind the pipeline that writes the source", action: "give each writer of the source its own topic"},
	{code: "earlyRecords", severity: warning.Major, kinds: []Kind{Early}, noun: record,
		what: "had a time in the future, and got dropped or moved", action: "correct the device's clock or time zone"},
	{code: "clockAhead", severity: warning.Minor, kinds: []Kind{Ahead}, noun: record,
		what: "counted for a time in the future", action: "correct the device's clock or time zone"},
	{code: "noEventTime", severity: warning.Major, kinds: []Kind{NoTime}, noun: record,
		what: "had no valid event time, and got dropped"},
	{code: "unreadableRecords", severity: warning.Major, kinds: []Kind{Unreadable}, noun: record,
		what: "could not be read, and went to the dead letters"},
	{code: "failedRows", severity: warning.Major, kinds: []Kind{Failed}, noun: noun{"record or row", "records or rows"},
		what: "could not be processed, so values are missing", action: "correct the payload or the expression"},
	{code: "twoSeries", severity: warning.Major, kinds: []Kind{OtherTopic, SameTime}, noun: value,
		what: "showed that two series count as one field", action: "give each series its own field in a device type, or its own sensor"},
	{code: "keysKeepGrowing", severity: warning.Minor, kinds: []Kind{NewKey}, noun: row,
		what: "started an actor for a new key, and such keys fill the disk", action: "check PARTITION BY, or set state_ttl"},
	{code: "repeatedRows", severity: warning.Minor, kinds: []Kind{Repeated}, noun: row,
		what: "came for a time that the actor had passed, and got dropped", action: "to start over without state, apply the pipeline with --restart"},
	{code: "lostMatches", severity: warning.Major, kinds: []Kind{LostMatch}, noun: row,
		what: "made a pattern exceed a limit, so matches may be missing", action: "read the dead letters, which name the keys and times"},
	{code: "unusableValues", severity: warning.Minor, kinds: []Kind{NotANumber, MixedText, Mismatch}, noun: value,
		what: "had the wrong type, and got left out", action: "correct the payload, or convert the value with TRY_CAST"},
	{code: "comparedAsText", severity: warning.Minor, kinds: []Kind{AsText}, noun: noun{"comparison", "comparisons"},
		what: "ordered a number as text", action: "convert the value with TRY_CAST(… AS float)"},
	{code: "droppedRemainders", severity: warning.Minor, kinds: []Kind{Remainder}, noun: noun{"integer division", "integer divisions"},
		what: "dropped a remainder", action: "divide by a float such as 10.0, or write FLOOR(…)"},
	{code: "roundedDecimals", severity: warning.Minor, kinds: []Kind{Rounded}, noun: noun{"decimal", "decimals"},
		what: "lost digits as a float", action: "let the producer send the value as a string or as a long"},
	{code: "counterGaps", severity: warning.Major, kinds: []Kind{Gap}, noun: noun{"step of a counter", "steps of a counter"},
		what: "spanned a gap longer than HOLD, so the total is too low", action: "make HOLD longer than the gap, and repair those windows"},
	{code: "counterSpikes", severity: warning.Minor, kinds: []Kind{Spike}, noun: noun{"spike or dip of a counter", "spikes or dips of a counter"},
		what: "made two rows wrong, although their sum is right", action: "remove the wrong readings with 'gemello history void'"},
	{code: "actorFailed", severity: warning.Major, kinds: []Kind{ActorFailed}, noun: call,
		what: "failed and had no effect", action: "correct the code or the payload, as the dead letters explain"},
	{code: "ignoredResults", severity: warning.Minor, kinds: []Kind{IgnoredResult}, noun: call,
		what: "returned a value, which is ignored", action: "write rows with self.emit({ … }), and return nothing"},
	{code: CorrectionsSkipped, severity: warning.Major, kinds: []Kind{SkippedCorrection}, noun: noun{"corrected row", "corrected rows"},
		what: "of the source got skipped", action: "query the source with 'gemello sql', which includes the corrections"},
	{code: "presumedRevisions", severity: warning.Minor, kinds: []Kind{PresumedRevision}, noun: record,
		what: "had the headers of a revision, and got skipped", action: "rename the producer's header kind or rev"},
}

// causeOf returns the cause of a kind, or nil if the kind is only a note.
func causeOf(k Kind) *cause {
	if _, known := wordings[k]; !known {
		k = Failed // a newer node has counted the kind
	}

	at := slices.IndexFunc(causes, func(c cause) bool { return slices.Contains(c.kinds, k) })
	if at < 0 {
		return nil
	}
	return &causes[at]
}

// Code returns the code of the kind's problem, or "" if the kind is only a note.
func (k Kind) Code() string {
	if c := causeOf(k); c != nil {
		return c.code
	}
	return ""
}

// isNote reports whether a count needs no attention, because of its kind or because its events have stopped.
func (c *Count) isNote(now windows.Tick, r Remedies) bool {
	const quiet = 26 * windows.Hour // a daily upload is not always on time
	hasStopped := cmp.Or(c.Last, now) < now-quiet
	mayBeFilled := c.Kind == Gap && r.Repairing // by late readings, and a repair then counts the step

	return causeOf(c.Kind) == nil || hasStopped || mayBeFilled
}

// LastingLines is [Tally.LinesWith] for a tally of several days. The lines that need no attention come last, and
// begin with [Note].
func (t Tally) LastingLines(prefix string, now windows.Tick, r Remedies) []string {
	var warnings, notes []string
	for _, c := range t.sorted() {
		if c.isNote(now, r) {
			notes = append(notes, Note+prefix+c.line(r))
		} else {
			warnings = append(warnings, prefix+c.line(r))
		}
	}
	return append(warnings, notes...)
}

// Problems returns a problem of a pipeline for each cause that needs attention. Its details are the lines of
// [Tally.LastingLines].
func (t Tally) Problems(pipeline, prefix string, now windows.Tick, r Remedies) (list []warning.Problem) {
	counts := slices.DeleteFunc(t.sorted(), func(c Count) bool { return c.isNote(now, r) })
	totals := map[string]int64{}
	for _, c := range counts {
		totals[c.Kind.Code()] += c.N
	}

	for _, c := range counts {
		cause := causeOf(c.Kind)
		list = warning.Merge(list, warning.Problem{
			Code: cause.code, Subject: Subject(pipeline), Severity: cause.severity,
			Message: cause.message(totals[cause.code]),
			Action:  strings.Replace(cmp.Or(r.action(c.Kind), cause.action), "PIPELINE", pipeline, 1),
			Details: []string{prefix + c.line(r)}, Events: c.N,
		})
	}
	return list
}

// Subject returns the subject of a pipeline's problems.
func Subject(pipeline string) string { return "pipeline " + pipeline }

func (c *cause) message(n int64) string {
	return strconv.FormatInt(n, 10) + " " + c.noun.of(n) + " " + c.what
}

// Without returns a settled copy of the tally that lacks the counts for which a condition holds.
func (t Tally) Without(condition func(Count) bool) Tally {
	settled := t.Settled()
	settled.Counts = slices.DeleteFunc(settled.Counts, condition)
	return settled
}

// Times returns the span that has the event times and the arrivals of the counted records. It is empty if that is
// not known.
func (c *Count) Times() windows.Span {
	if c.Oldest == 0 || c.Last == 0 {
		return windows.Span{}
	}
	return windows.Between(min(c.Oldest, c.Last), c.Last)
}

// A Correction has voided or changed some readings of a device.
type Correction struct {
	Made     windows.Tick
	Measured windows.Span
	Readings int64
}

// IsCorrected reports whether the count is of spikes, and the corrections of their devices account for all of them.
func (c *Count) IsCorrected(correctionsOf func(deviceID string) []Correction) bool {
	if c.Kind != Spike {
		return false
	}

	var total int64
	for _, s := range c.Senders {
		n := c.spikesIn(correctionsOf(s.Name))
		if n < s.N {
			return false
		}
		total += n
	}
	return total >= c.N
}

// spikesIn returns how many of the counted spikes the corrections of one device can have removed.
func (c *Count) spikesIn(corrections []Correction) (n int64) {
	// A reading without a type has the time of its arrival, and the device's clock may be ahead of that.
	times := c.Times().Widen(windows.Minute, 0)

	for _, k := range corrections {
		switch {
		case !k.Measured.Overlaps(times):
		case k.Made < c.Last: // the void of a long range must not hide the spikes that follow it
			n++
		default:
			n += k.Readings
		}
	}
	return n
}
