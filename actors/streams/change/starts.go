package change

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Kinds of Start.
const (
	StartPresent  = "present"  // with what devices send from now on
	StartOldest   = "oldest"   // with the oldest record of the topic
	StartPosition = "position" // where other pipelines have read the topic to
	StartGoesOn   = "continue" // the pipeline was reading the source already
	StartPast     = "past"     // where the user has asked
	StartSwitch   = "switch"   // the changed query takes over from the old one
	StartUnknown  = "unknown"  // not all cores have confirmed the pipeline yet
)

// Start says where a pipeline that was just applied begins to read one of its sources.
type Start struct {
	Source string // topic
	Kind   string
	Text   string // the same for people
}

// starts says where a pipeline that was just applied begins to read each of its sources. before
// is the definition that it replaced, with the number of its run, or nil.
func (ed *Editor) starts(ctx context.Context, s *streams.Status, before *pipelines.Definition, unconfirmed map[string]bool) (list []Start) {
	course := ed.Settings.Course(s.Definition.Name)
	for _, topic := range s.Sources {
		if ed.catalog.IsShuffle(topic) {
			continue
		}

		kind, text := ed.startInSource(ctx, s, before, &course, topic, unconfirmed[topic])
		if unconfirmed[topic] && s.State != "waiting" {
			text += `; some partitions have not confirmed the change yet, so wait until "gemello pipeline list" shows running`
		}
		list = append(list, Start{Source: topic, Kind: kind, Text: text})
	}
	return list
}

// startInSource is [Editor.starts] for one source.
func (ed *Editor) startInSource(ctx context.Context, s *streams.Status, before *pipelines.Definition, course *settings.Course, topic string, unconfirmed bool) (kind, text string) {
	name := "topic " + topic
	if topic == ed.Topics.DeviceLog {
		name = sql.DevicesSource
	}
	if s.State == "waiting" {
		return StartUnknown, fmt.Sprintf(`does not read %s yet, because the pipeline is waiting; "gemello pipeline list" shows the cause`, name)
	}

	// Without a new run, the course describes the start of an earlier apply.
	hasNewRun := before == nil || before.Run != course.Current.Number || course.Deciding != 0
	if hasNewRun {
		if kind, text = courseStart(course, ed.catalog.Plan(&s.Definition), name); kind != "" {
			return kind, text
		}
	}

	switch {
	case before != nil && ed.catalog.Reads(before, topic):
		return StartGoesOn, "continues at its current position in " + name

	case topic == ed.Topics.DeviceLog:
		// The apply has stored the end of the device log as the start.
		return StartPresent, "starts at the present: it reads the messages that devices send from now on"

	case unconfirmed:
		// Only the cores know the first offsets in a topic.
		return unknownStart(topic)
	}
	return ed.startInTopic(ctx, s, topic)
}

func unknownStart(topic string) (kind, text string) {
	return StartUnknown, fmt.Sprintf("starts at the oldest record of topic %s, or at the position of the pipelines that already read it", topic)
}

// startInTopic compares the first offsets of a pipeline with the oldest records of a topic.
func (ed *Editor) startInTopic(ctx context.Context, s *streams.Status, topic string) (kind, text string) {
	var ahead int64
	mayBeAhead := slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return p.Source == topic && p.Start > 0 })
	if mayBeAhead {
		ranges, err := ed.Log.Offsets(ctx, topic)
		if err != nil {
			return unknownStart(topic)
		}
		for i := range s.Partitions {
			if p := &s.Partitions[i]; p.Source == topic {
				ahead += ed.Log.Gaps(topic, p.Partition).Count(ranges[p.Partition].Start, p.Start)
			}
		}
	}

	if ahead == 0 {
		return StartOldest, "starts at the oldest record of topic " + topic
	}
	return StartPosition, fmt.Sprintf("starts at the position that earlier pipelines have reached in topic %s, %s after its oldest record; earlier records are not read",
		topic, plural.Count(ahead, "offset"))
}

// courseStart says where a pipeline starts to read a source if an apply has given it a new run. The
// kind is "" if the run starts as any other.
func courseStart(course *settings.Course, queries []*sql.Query, source string) (kind, text string) {
	run := &course.Current
	handover := streams.HandoverOf(course)
	hasSwitchTime := handover != nil && handover.At != windows.Unset

	switch {
	case course.Deciding != 0:
		return StartUnknown, `switches to the changed query as soon as all partitions have stopped the old one; "gemello pipeline list" shows the progress`

	case run.Starts == nil:
		// A new or restarted run has no starts in its course.
		return "", ""

	case run.Inherits:
		return StartSwitch, "takes over in " + source + " where the suspended query has stopped"

	case run.Edited && !hasSwitchTime:
		return StartSwitch, "switches to the changed query at once, because the old query has not read anything from " + source

	case run.Edited:
		return StartSwitch, fmt.Sprintf("switches at the event time %s: the old query writes the rows up to that time, and the new query computes the later rows from %s", handover.At, source)
	}
	return StartPast, backfillStart(course, queries, source)
}

// backfillStart says where a backfill starts to read a source, and whether it lacks input.
func backfillStart(course *settings.Course, queries []*sql.Query, source string) string {
	text := "starts at the oldest record of " + source
	needed := windows.MinTick
	if course.From != nil {
		text = fmt.Sprintf("starts at the requested time: it reads %s and writes the rows from %s on", source, *course.From)
		needed = reach.OldestNeeded(queries, *course.From-1)
	}

	if *course.Began > needed {
		text += fmt.Sprintf("; input from before %s is no longer available, so earlier rows may be missing or partial", *course.Began)
	}
	return text
}
