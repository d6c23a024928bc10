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
	t, _ := ed.catalog.Compile(&s.Definition) // without queries there are no sources
	for _, topic := range s.Sources {
		if ed.catalog.IsShuffle(topic) {
			continue
		}
		name := "topic " + topic
		if topic == ed.Topics.DeviceLog {
			name = sql.DevicesSource
		}
		start := Start{Source: topic}
		if before == nil || before.Run != course.Current.Number || course.Deciding != 0 {
			start.Kind, start.Text = courseStart(&course, t.Plan, name)
		}
		switch {
		case s.State == "waiting":
			start.Kind, start.Text = StartUnknown, fmt.Sprintf(`does not read %s yet, because the pipeline is waiting; "gemello pipeline list" shows the cause`, name)
		case start.Kind != "":
		case before != nil && ed.catalog.Reads(before, topic):
			start.Kind, start.Text = StartGoesOn, "continues at its current position in "+name
		case topic == ed.Topics.DeviceLog:
			start.Kind, start.Text = StartPresent, "starts at the present: it reads the messages that devices send from now on"
		case unconfirmed[topic]:
			start.Kind, start.Text = StartUnknown, fmt.Sprintf("starts at the oldest record of %s, or at the position of the pipelines that already read it", name)
		default:
			start.Kind, start.Text = ed.startInTopic(ctx, s, topic)
		}
		if unconfirmed[topic] && s.State != "waiting" {
			start.Text += `; some partitions have not confirmed the change yet, so wait until "gemello pipeline list" shows running`
		}
		list = append(list, start)
	}
	return list
}

// startInTopic compares the first offsets of a pipeline with the oldest records of a topic.
func (ed *Editor) startInTopic(ctx context.Context, s *streams.Status, topic string) (kind, text string) {
	var ahead int64
	if slices.ContainsFunc(s.Partitions, func(p streams.Partition) bool { return p.Source == topic && p.Start > 0 }) {
		ranges, err := ed.Log.Offsets(ctx, topic)
		if err != nil {
			return StartUnknown, fmt.Sprintf("starts at the oldest record of topic %s, or at the position of the pipelines that already read it", topic)
		}
		for i := range s.Partitions {
			if p := &s.Partitions[i]; p.Source == topic {
				ahead += max(0, p.Start-ranges[p.Partition].Start)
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
	switch h := streams.HandoverOf(course); {
	case course.Deciding != 0:
		return StartUnknown, `switches to the changed query as soon as all partitions have stopped the old one; "gemello pipeline list" shows the progress`
	case run.Starts == nil:
		return "", ""
	case run.Inherits:
		return StartSwitch, "takes over in " + source + " where the suspended query has stopped"
	case run.Edited && (h == nil || h.At == windows.Unset):
		return StartSwitch, "switches to the changed query at once, because the old query has not read anything from " + source
	case run.Edited:
		return StartSwitch, fmt.Sprintf("switches at the event time %s: the old query writes the rows up to that time, and the new query computes the later rows from %s", h.At, source)
	}
	text, needed := "starts at the oldest record of "+source, windows.MinTick
	if course.From != nil {
		text, needed = fmt.Sprintf("starts at the requested time: it reads %s and writes the rows from %s on", source, *course.From), reach.OldestNeeded(queries, *course.From-1)
	}
	if *course.Began > needed {
		text += fmt.Sprintf("; input from before %s is no longer available, so earlier rows may be missing or partial", *course.Began)
	}
	return StartPast, text
}
