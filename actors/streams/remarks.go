package streams

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Bounds of the sample that Runner.Remarks reads of a source: the newest sampleRecords
// records of each of samplePartitions partitions, for no longer than sampleTimeout.
const (
	sampleRecords    = 100
	samplePartitions = 8
	sampleTimeout    = 500 * time.Millisecond
)

// Remarks returns warnings about a pipeline that can run but is probably wrong, judged by
// the newest records of its source. There are none when the source can't be read in time.
func (rn *Runner) Remarks(ctx context.Context, d pipelines.Definition) []string {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	if ctx.Err() != nil {
		return nil
	}
	d = d.EnsureDefaults()
	if missing := rn.missingSource(ctx, &d); missing != "" {
		return []string{missing}
	}
	check, err := pipelines.NewStrayCheck(&d, rn.Schemas.Schemas(ctx, d.Registry))
	if err != nil || check == nil {
		return nil
	}
	topic := check.Source()
	offsets, err := rn.log.Offsets(ctx, topic)
	if err != nil || len(offsets) < 2 {
		return nil
	}
	seen := 0
	for p := range int32(min(len(offsets), samplePartitions)) {
		r := offsets[p]
		err := rn.log.ScanRange(ctx, topic, p, max(r.Start, r.Stable-sampleRecords), r.Stable, func(rec *eventlog.Record) error {
			seen++
			check.Look(&partition.Record{Offset: rec.Offset, Arrival: windows.TickOf(rec.Timestamp), Key: rec.Key, Value: rec.Value})
			return nil
		})
		if err != nil {
			break
		}
	}
	if check.Strays() == 0 {
		return nil
	}
	return []string{strayText(fmt.Sprintf("%d of the newest %d records", check.Strays(), seen), topic, d.Key, check.Dedups())}
}

// SourceWarnings returns the result of Runner.Remarks as warnings.
func SourceWarnings(remarks []string) (list []pipeline.Warning) {
	for _, text := range remarks {
		list = append(list, pipeline.Warning{Kind: pipeline.SourceWarning, Message: text})
	}
	return list
}

// missingSource returns a warning when the source topic does not exist, with the name that
// was probably meant, else "".
func (rn *Runner) missingSource(ctx context.Context, d *pipelines.Definition) string {
	queries, err := rn.compile(d, true)
	if err != nil {
		return ""
	}
	for _, q := range sql.Leaves(queries) {
		if q.FromDevices {
			continue
		}
		if _, err := rn.log.Topic(ctx, q.Source); !errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}
		text := fmt.Sprintf("the topic %s does not exist, so the pipeline waits until the topic is created", q.Source)
		names, err := rn.log.TopicNames(ctx)
		if err != nil {
			return text
		}
		if near := spelling.Nearest(q.Source, append(names, "devices")); near != "" {
			text += "; did you mean " + near + "?"
		}
		return text
	}
	return ""
}

// strayText is the warning about records whose key is not that of their group.
func strayText(records, topic, key string, dedups bool) string {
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
		list = append(list, strayText(plural.Count(strays, "record"), strings.Join(s.Sources, ", "), s.Definition.EnsureDefaults().Key, compared > 0))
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
