package streams

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql/pipeline"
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

// Remarks returns what a user should know about a pipeline beside its state: the warnings
// about its definition, what the pipeline has skipped or changed, and its RecordRemarks.
func (s *Status) Remarks() []string {
	list := pipeline.Texts(s.Warnings)
	if text := s.rulesText(); text != "" {
		list = append(list, text)
	}
	if text := s.slowsText(); text != "" {
		list = append(list, text)
	}
	if text := s.heldBackText(); text != "" {
		list = append(list, text)
	}
	if text := s.skippedText(); text != "" {
		list = append(list, text)
	}
	return slices.Concat(list, s.RecordRemarks(), s.Affected)
}

// minUncompared is how many records it takes to conclude that none has the values of DEDUPLICATE BY.
const minUncompared = 100

// RecordRemarks returns warnings about the records that the pipeline has read, each with a count
// since the node started to read them.
func (s *Status) RecordRemarks() (list []string) {
	var strays, others, unnamed, births, compared, uncompared int64
	for i := range s.Partitions {
		f := &s.Partitions[i].Figures
		strays, others = strays+f.KeyMismatch, others+f.OtherDevice
		unnamed, births = unnamed+f.UnknownAliases, births+f.BirthsDropped
		compared, uncompared = compared+f.Compared, uncompared+f.Uncompared
	}
	if s.Upgrade != "" {
		list = append(list, s.Upgrade)
	}
	if strays > 0 {
		list = append(list, StrayText(plural.Count(strays, "record"), strings.Join(s.Sources, ", "), s.Definition.EnsureDefaults().Key, compared > 0))
	}
	if compared == 0 && uncompared >= minUncompared {
		list = append(list, fmt.Sprintf("DEDUPLICATE BY has no effect, because all %d records have a NULL among its values; "+
			"use values that the records have, such as a counter or the reading's time", uncompared))
	}
	if unnamed > 0 {
		list = append(list, fmt.Sprintf("in %s, the name is the number of the alias, because the pipeline has no birth message that defines the alias; "+
			"restart the Sparkplug edge node or request a rebirth", plural.Count(unnamed, "metric")))
	}
	if births > 0 {
		list = append(list, fmt.Sprintf("the names of %s were dropped, because they exceeded a limit in docs/reference/sparkplug.md", plural.Count(births, "Sparkplug birth message")))
	}
	if others > 0 {
		list = append(list, fmt.Sprintf("in %s, the deviceId in the payload differs from the device that sent the message; the column deviceId is the sender, so write payload.deviceId to read the payload field",
			plural.Count(others, "record")))
	}
	return list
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

// gapWarnings returns the gaps of a course that the status still reports.
func gapWarnings(course *settings.Course, now time.Time) (list []pipeline.Warning) {
	for _, gap := range course.Gaps {
		if now.Before(gap.Until) && !gap.IsDoubt() { // the repairs report the doubts
			list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: gap.Text})
		}
	}
	return list
}

// waitingEditWarnings says when a changed query takes over, while it waits because of expired input.
func waitingEditWarnings(course *settings.Course, d *pipelines.Definition) []pipeline.Warning {
	run := &course.Current
	if run.Expired == "" || len(course.Previous) == 0 || *course.Previous[0].Definition == *d {
		return nil
	}
	remedy := "apply the pipeline with --restart"
	if d.Messages {
		remedy = "give the module another name"
	}
	return SourceWarnings([]string{fmt.Sprintf("the change takes over at %s, the first window boundary that needs no record that retention has deleted from topic %s; "+
		"the previous query writes the rows up to that time; to switch now and drop the open windows, %s", *run.After, run.Expired, remedy)})
}
