package streams

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows/remark"
)

// SourceWarnings returns remarks about the sources of a pipeline as warnings.
func SourceWarnings(remarks []string) (list []pipeline.Warning) {
	for _, text := range remarks {
		list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: text})
	}
	return list
}

// StrayText is the warning about records whose key is not that of their group.
func StrayText(records, topic, key string, dedups bool) string {
	effect, routed := "one group can produce several rows per window", ""
	if dedups {
		effect = "DEDUPLICATE BY misses copies in other partitions, and " + effect
	}
	if strings.EqualFold(key, "deviceId") { // a route puts the sender in the key, but not in the payload
		routed = "if a route writes the records and their payload has no deviceId, that column is NULL for all devices, " +
			"so use GetMetadataPropertyValue(SOURCE, 'IoTHub.ConnectionDeviceId') instead; otherwise "
	}
	return fmt.Sprintf("%s of topic %s have no key, or a key that differs from their %s field, so %s; "+
		"%sset key to none for this pipeline, or produce the records with %s as their key", records, topic, key, effect, routed, key)
}

// Remarks returns what a user should know about a pipeline beside its state: the warnings about its definition and
// its records, and then the notes, which need no attention.
func (s *Status) Remarks() []string {
	others := []string{s.slowsText(), s.heldBackText(), s.skippedText()}
	list := slices.Concat(pipeline.Texts(s.Warnings), others, s.RecordRemarks(), s.Affected(), []string{s.waitingEdit})
	return slices.DeleteFunc(list, func(text string) bool { return text == "" })
}

// minUncompared is how many records it takes to conclude that none has the values of DEDUPLICATE BY.
const minUncompared = 100

// RecordRemarks returns warnings about the records that the pipeline has read, each with a count
// since the node started to read them.
func (s *Status) RecordRemarks() (list []string) {
	for _, p := range s.figureProblems() {
		list = append(list, p.Details...)
	}
	return list
}

// figureProblems returns the problems that follow from the figures of the partitions.
func (s *Status) figureProblems() (list []warning.Problem) {
	var strays, others, unnamed, births, compared, uncompared int64
	for i := range s.Partitions {
		f := &s.Partitions[i].Figures
		strays, others = strays+f.KeyMismatch, others+f.OtherDevice
		unnamed, births = unnamed+f.UnknownAliases, births+f.BirthsDropped
		compared, uncompared = compared+f.Compared, uncompared+f.Uncompared
	}

	if strays > 0 {
		key := s.Definition.EnsureDefaults().Key
		list = append(list, warning.Problem{
			Code: "keyMismatch", Severity: warning.Major, Events: strays,
			Message: plural.Count(strays, "record") + " had no key or a wrong key, so a group can get several rows",
			Action:  fmt.Sprintf("set key to none for this pipeline, or produce the records with %s as their key", key),
			Details: []string{StrayText(plural.Count(strays, "record"), strings.Join(s.Sources, ", "), key, compared > 0)},
		})
	}
	if compared == 0 && uncompared >= minUncompared {
		list = append(list, problemOf("deduplicationUnused", uncompared,
			fmt.Sprintf("DEDUPLICATE BY has no effect, because all %d records have a NULL among its values", uncompared),
			"use values that the records have, such as a counter or the reading's time"))
	}
	if unnamed > 0 {
		list = append(list, problemOf("birthMissing", unnamed,
			fmt.Sprintf("in %s, the name is the number of the alias, because no birth message defines the alias", plural.Count(unnamed, "metric")),
			"restart the Sparkplug edge node or request a rebirth"))
	}
	if births > 0 {
		list = append(list, problemOf("birthDropped", births,
			fmt.Sprintf("the names of %s were dropped, because they exceeded a limit", plural.Count(births, "Sparkplug birth message")),
			"keep the births within the limits in docs/reference/sparkplug.md"))
	}
	if others > 0 {
		list = append(list, problemOf("otherDeviceId", others,
			fmt.Sprintf("in %s, the deviceId in the payload differs from the device that sent the message", plural.Count(others, "record")),
			"the column deviceId is the sender, so write payload.deviceId to read the payload field"))
	}
	return list
}

// problemOf returns a minor problem whose remark has no more to say than its message and its action.
func problemOf(code string, events int64, message, action string) warning.Problem {
	return warning.Problem{Code: code, Severity: warning.Minor, Events: events, Message: message, Action: action, Details: []string{message + "; " + action}}
}

// logWarnings logs the warnings about the definition of each pipeline once: when this node first
// sees the pipeline, at startup or later, and again when its definition changes.
func (rn *Runner) logWarnings(defs []pipelines.Definition, list []catalog.Prepared) {
	logged := map[pipelines.Definition]bool{}
	for i, d := range defs {
		if len(list[i].Warnings) == 0 {
			continue
		}
		logged[d] = true
		if rn.warned[d] {
			continue
		}
		for _, w := range list[i].Warnings {
			rn.Group.Logger.Warn("a pipeline may not do what you intended", "pipeline", d.Name, "warning", w.String())
		}
	}
	rn.warned = logged
}

// waitingEditNote says when a changed query takes over, while it waits because of expired input. It is only a note,
// because the previous query writes all rows until then.
func waitingEditNote(course *settings.Course, d *pipelines.Definition) string {
	run := &course.Current
	if run.Expired == "" || len(course.Previous) == 0 || *course.Previous[0].Definition == *d {
		return ""
	}
	remedy := "apply the pipeline with --restart"
	if d.Messages {
		remedy = "give the module another name"
	}
	return remark.Note + fmt.Sprintf("the change takes over at %s, the first window boundary that needs no record that retention may have deleted from topic %s; "+
		"the previous query writes the rows up to that time; to switch now and drop the open windows, %s", *run.After, run.Expired, remedy)
}
