package remark

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/windows"
)

// A noun is what a kind counts, in the singular and the plural.
type noun struct{ one, several string }

// of returns the form that follows a number.
func (n noun) of(count int64) string {
	if count == 1 {
		return n.one
	}
	return n.several
}

var (
	record    = noun{"record", "records"}
	value     = noun{"value", "values"}
	nonNumber = noun{"value that is not a number was", "values that are not numbers were"}
)

// A wording says what has happened and what helps in any query: see also [Remedies]. SPAN stands for
// Count.Span, and MEMBER and COLUMN for Count.Member. An alarm rule has other settings than a query, so some kinds have separate advice for rules.
type wording struct {
	noun                     noun
	what, advice, ruleAdvice string
	sampled                  bool // only some of the records are checked
}

const (
	raiseDelay = "raise the setting delay to wait for such records"

	mqttTopic   = "GetMetadataPropertyValue(devices, '[User].[topic]')"
	splitTopics = "give each topic its own field with CASE WHEN topic = … in a device type, or its own sensor with gemello mqtt sensors apply" + forThePast
	splitBatch  = "give each series its own field with CASE WHEN COLUMN = … in a device type, or its own sensor by adding --name-from MEMBER to a sensor rule" + forThePast
	forThePast  = " (only fields can be separated for the past, with gemello type reread)"
)

var wordings = map[Kind]wording{
	Late: {noun: record, what: "arrived late, up to SPAN after the event time",
		advice: raiseDelay},
	OutOfOrder: {noun: record, what: "arrived out of order, up to SPAN behind newer records",
		advice: raiseDelay, ruleAdvice: "raise --out-of-order"},
	Backlog: {noun: record, what: "arrived from an edge gateway up to SPAN late, so a backlog may be counted in the wrong windows",
		advice: raiseDelay},
	Stray: {noun: record, what: "arrived up to SPAN behind the progress of the pipeline that writes the source",
		advice: "if that writer has repeated its rows after --restart --from, give it a new topic; if the topic has other writers, give each its own topic"},
	PastGrace: {noun: record, what: "arrived too late for any open window", advice: raiseDelay},
	Early: {noun: record, what: "arrived early, up to SPAN before the event time",
		advice: "correct the device's clock or time zone, or raise the setting early", ruleAdvice: "correct the device's clock or time zone"},
	Ahead: {noun: record, what: "came from a clock that is up to SPAN ahead",
		advice: "correct the device's clock or time zone"},
	NoTime:     {noun: record, what: "had no valid event time", advice: "correct the payload or TIMESTAMP BY, which needs a text in ISO 8601 or a datetime", ruleAdvice: "correct the payload or --timestamp-by"},
	NoKey:      {noun: record, what: "had no valid key", advice: "correct the payload or --key"},
	Unreadable: {noun: record, what: "could not be read", advice: "correct the payload or the setting format", ruleAdvice: "send JSON, or let the rule read the rows of a pipeline that decodes the payload"},
	Failed: {noun: noun{"record or row", "records or rows"}, what: "could not be processed, so values are missing from the result",
		advice: "correct the payload or the expression"},
	OtherTopic: {noun: value, sampled: true, what: "arrived on another MQTT topic than the device's previous value, so two series count as one field",
		advice:     "group or filter by " + mqttTopic + ", or " + splitTopics,
		ruleAdvice: `one series can clear the other's alarm, so set --key "CONCAT(deviceId, ' ', ` + mqttTopic + `)", or ` + splitTopics},
	SameTime: {noun: value, sampled: true, what: "had the time of another value in the same message, so two series count as one field",
		advice:     "group or filter by COLUMN, or " + splitBatch,
		ruleAdvice: `one series can clear the other's alarm, so set --key "CONCAT(deviceId, ' ', COLUMN)", or ` + splitBatch},
	StaleClear: {noun: noun{"late reading", "late readings"}, what: "met the clearing condition of an alarm with newer values, so the fault may persist",
		advice: "set --timestamp-by '$time', so that the rule goes by the time of measurement"},
	OtherDevice: {noun: record, what: "named another device than the sender", advice: "write payload.deviceId to read the payload's field",
		ruleAdvice: "set --key payload.deviceId, or make the sensors devices with gemello mqtt sensors apply --name-from deviceId"},
	NewKey: {noun: row, what: "started an actor for a new key, and keys that never repeat fill the disk",
		advice: "unless the pipeline is new, check PARTITION BY, end each key with self.state = {}, or set state_ttl"},
	Repeated: {noun: noun{"row was", "rows were"}, what: "left out because the actor had passed that time already",
		advice: "that is expected when a topic is read again after a restore, or was created again with old records; to start over without state, apply the pipeline with --restart"},
	LostMatch: {noun: row, what: "made a pattern exceed a limit, so matches may be missing from the result",
		advice: "the dead letters name all affected keys and times"},
	NotANumber: {noun: nonNumber, what: "left out",
		advice: "if that is intended, write TRY_CAST(… AS float) around the argument"},
	MixedText: {noun: nonNumber, what: "left out of MIN or MAX, except in groups without a number",
		advice: "write TRY_CAST(… AS float) around the argument to use only numbers, or CAST(… AS nvarchar(max)) to compare text"},
	Mismatch: {noun: noun{"value", "values"}, what: "had the wrong type and counted as NULL",
		advice: "correct the payload, or convert the value with TRY_CAST, or with DATEADD if it is a Unix time"},
	AsText: {noun: noun{"comparison", "comparisons"}, what: "ordered a number as text",
		advice: "write TRY_CAST(… AS float), or CAST(… AS nvarchar(max)) if that order is intended"},
	Remainder: {noun: noun{"integer division", "integer divisions"}, what: "dropped a remainder",
		advice: "to keep the fraction, divide by a float such as 10.0, or write CAST(… AS float); to drop it on purpose, write FLOOR(…)"},
	Rounded: {noun: noun{"decimal was", "decimals were"}, what: "rounded, because a float has only 15 to 17 digits",
		advice: "if all digits matter, let the producer send the value as a string or as a long"},
	OutOfRange: {noun: noun{"time was", "times were"}, what: "out of range and counted as NULL",
		advice: "that is expected if a database uses such a time for infinity; otherwise check the unit in the schema"},
	Gap: {noun: noun{"step was", "steps were"}, what: "left out because of a gap of up to SPAN between two readings", advice: "make HOLD longer than the gap"},
	Restart: {noun: noun{"drop of a counter was", "drops of a counter were"}, what: "counted as a restart from zero",
		advice: "a mere glitch has made the total too high; INCREASE now skips glitches, so repair those windows"},
	Spike: {noun: noun{"spike or dip of a counter was", "spikes or dips of a counter were"}, what: "counted in one row and taken back in a later one, so only the sum of those rows is right",
		advice: "remove the device's wrong readings with gemello history void, which corrects both rows in queries and in pipelines with the setting repair"},
	Implausible: {noun: noun{"jump of a counter was", "jumps of a counter were"}, what: "left out as implausible",
		advice: "that is expected after a glitch or for a replaced meter; otherwise raise the second argument of INCREASE"},
	ActorFailed: {noun: call, what: "failed and had no effect",
		advice: "correct the code or the payload; the dead letters name all affected keys, and a failed timer does not fire again"},
	IgnoredResult: {noun: call, what: "returned a value, which is ignored",
		advice: "to write a row, call self.emit({ … }); otherwise return nothing"},
	RoundedKey: {noun: call, what: "got a rounded self.key, because a JavaScript number has only 15 to 17 digits",
		advice: "such a key is now a BigInt, so check the rows that were written before the upgrade"},
	LeftToRepair: {noun: record, what: "came too late for the first version of a row",
		advice: "repairs correct such rows automatically"},
	PastRepair: {noun: record, what: "arrived too late for an automatic repair, up to SPAN after the event time",
		advice: "only gemello pipeline repair counts such records, unless you raise the setting repair"},
	SkippedCorrection: {noun: record, what: "corrected an earlier row of the source, but only a repair can correct this pipeline's rows",
		advice: "to include the corrections, query the source with gemello sql"},
	PresumedRevision: {noun: record, what: "had the headers kind: update and rev, and counted as a revision instead of new input",
		advice: "if the producer is not a pipeline, rename one of those headers; gemello sql --all-versions reads every record"},
}

func wordingOf(k Kind) wording {
	if w, known := wordings[k]; known {
		return w
	}
	return wordings[Failed] // a newer node has counted the kind
}

// Lines explains each kind in one line that begins with a prefix. The most frequent kind comes first.
func (t Tally) Lines(prefix string) []string { return t.LinesWith(prefix, Remedies{}) }

// RuleLines is Lines with the advice for an alarm rule.
func (t Tally) RuleLines(prefix string) []string { return t.LinesWith(prefix, Remedies{rule: true}) }

// LinesWith is Lines with the advice for a query that accepts more remedies.
func (t Tally) LinesWith(prefix string, r Remedies) (lines []string) {
	for _, c := range t.sorted() {
		lines = append(lines, prefix+c.line(r))
	}
	return lines
}

// sorted returns one count for each kind, the most frequent first.
func (t Tally) sorted() []Count {
	return slices.SortedFunc(slices.Values(t.Settled().Counts), func(a, b Count) int { return cmp.Or(cmp.Compare(b.N, a.N), cmp.Compare(a.Kind, b.Kind)) })
}

func (c *Count) line(r Remedies) string {
	w := wordingOf(c.Kind)
	number := strconv.FormatInt(c.N, 10)
	if c.Rough {
		number = "about " + number
	} else if w.sampled {
		number = "at least " + number
	}
	what := strings.Replace(w.what, "SPAN", spanText(c.Span), 1) + c.sendersText()
	if c.Last != 0 {
		what += ", last at " + c.Last.Time().Format(time.RFC3339)
	}
	advice := c.withMember(r.advice(c.Kind))
	if r.rule && c.Kind == OutOfOrder && c.Span > windows.Hour { // the limit of --out-of-order
		advice = "no rule can wait that long; unless the device uploads late, correct its clock or time zone, or set max_age in its driver"
	}
	if c.Example != "" {
		what += " (" + c.Example + ")"
	}
	return fmt.Sprintf("%s %s %s; %s", number, w.noun.of(c.N), what, advice)
}

// withMember puts the member that tells two series apart into some advice.
func (c *Count) withMember(advice string) string {
	member := cmp.Or(c.Member, "MEMBER")
	column := member
	if strings.HasPrefix(strings.ToLower(member), "tags.") { // or SQL warns that these are not the twin's tags
		column = "payload." + member
	}
	return strings.NewReplacer("MEMBER", member, "COLUMN", column).Replace(advice)
}

const namedSenders = 3

// sendersText names the main senders that have each caused at least a twentieth of the events.
func (c *Count) sendersText() string {
	var names []string
	for _, s := range c.mainSenders(namedSenders) {
		if s.N*20 >= c.N {
			names = append(names, strconv.Quote(s.Name))
		}
	}

	switch {
	case len(names) == 0:
		return ""
	case c.N == 1 && c.Example != "": // the example names its own sender
		return ""
	case c.N == 1:
		return ", from " + names[0]
	}
	return ", most often from " + strings.Join(names, ", ")
}

func spanText(span windows.Tick) string {
	switch {
	case span >= 3*windows.Day: // a wrong clock can be off by more than a time.Duration holds
		return fmt.Sprintf("%d days", (span-1)/windows.Day+1)
	case span >= 10*windows.Second:
		return span.Duration().Round(time.Second).String()
	}
	return max(span.Duration().Round(time.Millisecond), time.Millisecond).String()
}
