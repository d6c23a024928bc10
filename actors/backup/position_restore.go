package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// undoneTwins is only a warning, because nothing in a restored hub tells which twins have changed after the backup.
const undoneTwins = "the restore has undone any changes of twins since the backup, so repairs count a device that has moved since then in its old group, " +
	"and a sink's table can have the device in both groups; repeat those changes, and correct the rows of those devices in your database"

// restore makes step 4 of [position]. It returns the settings of the restored pipeline, and warnings about
// what the backup could not foresee.
func (at *position) restore(ctx context.Context, log *eventlog.Log, name string, now time.Time) (entries []settings.Entry, warnings []string, err error) {
	foreseen := len(at.Lost)
	replaced, err := at.findSources(ctx, log)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot restore the position of pipeline %s: %w", name, err)
	}

	for _, topic := range replaced {
		warnings = append(warnings, fmt.Sprintf("topic %s has been replaced since the backup, so pipeline %s starts at its oldest record, and repeats the rows of any copied records", topic, name))
	}
	for _, text := range at.Lost[foreseen:] {
		warnings = append(warnings, fmt.Sprintf("pipeline %s loses %s", name, text))
	}
	if at.Twins {
		warnings = append(warnings, fmt.Sprintf("pipeline %s: %s", name, undoneTwins))
	}

	at.noteMissingInput() // the backup has warned of these losses

	course := at.restoredCourse(now)
	likeNew := len(course.Current.Starts) == 0 && len(course.Gaps) == 0 && len(course.Current.Partial) == 0
	if likeNew {
		return nil, warnings, nil
	}
	e, err := course.Entry(name)
	return []settings.Entry{e}, warnings, err
}

// findSources keeps the starts in the topics that have outlasted the hub, and drops all others. It returns the
// sources that have been replaced by a topic with records.
func (at *position) findSources(ctx context.Context, log *eventlog.Log) (replaced []string, err error) {
	for _, topic := range slices.Sorted(maps.Keys(at.Course.Current.Starts)) {
		info, err := log.Topic(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			at.dropStarts(topic)
			continue
		}
		if err != nil {
			return nil, err
		}

		retained, err := log.Offsets(ctx, topic)
		if err != nil {
			return nil, err
		}
		if at.isSameTopic(info, retained) {
			at.skipDeletedRecords(topic, retained)
			continue
		}

		at.dropStarts(topic)
		if hasRecords(retained) {
			replaced = append(replaced, topic)
		}
	}
	return replaced, nil
}

// isSameTopic reports whether a topic is the one that the pipeline had read.
func (at *position) isSameTopic(info eventlog.TopicInfo, retained map[int32]eventlog.Range) bool {
	// Some logs give their topics no IDs, but the end of a topic never moves back.
	for p, start := range at.Course.Current.Starts[info.Name] {
		if start.End > retained[int32(p)].High {
			return false
		}
	}
	return hex.EncodeToString(info.ID[:]) == at.TopicIDs[info.Name]
}

// skipDeletedRecords moves the starts in a topic past the records that retention has deleted.
func (at *position) skipDeletedRecords(topic string, retained map[int32]eventlog.Range) {
	starts := at.Course.Current.Starts[topic]
	for p := range starts {
		oldest := retained[int32(p)].Start
		if starts[p].Offset >= oldest {
			continue
		}
		starts[p].Offset = oldest

		// A pipeline without state does not miss the records that it had read.
		someUnread := starts[p].End < oldest
		if someUnread || at.keepsState(topic) {
			at.loseDeletedInput(topic)
		}
	}
}

func (at *position) dropStarts(topic string) {
	delete(at.Course.Current.Starts, topic)
	delete(at.Course.Origin, topic)
}

func hasRecords(retained map[int32]eventlog.Range) bool {
	for _, r := range retained {
		if r.High > r.Start {
			return true
		}
	}
	return false
}

// noteMissingInput adapts each query to the sources that findSources has left.
func (at *position) noteMissingInput() {
	run := &at.Course.Current
	shortened := at.topicsWithDeletedInput()

	for i, q := range at.Queries {
		gone := 0
		for _, topic := range q.Sources {
			if run.Starts[topic] == nil {
				gone++
			}
		}
		lacksRecords := slices.ContainsFunc(q.Sources, func(topic string) bool { return slices.Contains(shortened, topic) })

		switch {
		case gone > 0: // the state cannot be rebuilt
			at.loseState(&q)
			at.markPartial(i)
		case lacksRecords: // the state is rebuilt in part
			at.markPartial(i)
		}

		// With only new input, the query has no rows to leave out.
		if gone == len(q.Sources) {
			run.Written[i] = windows.Unset
		}
	}
}

// restoredCourse returns the course of the restored pipeline, with a gap for each loss.
func (at *position) restoredCourse(now time.Time) *settings.Course {
	course := &at.Course
	if len(course.Current.Starts) == 0 { // the pipeline starts anew, and keeps only its marks, its doubts and a suspension
		doubts := slices.DeleteFunc(course.Gaps, func(g settings.Gap) bool { return !g.IsDoubt() })
		run := settings.Run{Partial: course.Current.Partial, Suspension: course.Current.Suspension, Former: course.Current.Former}
		course = &settings.Course{Current: run, Gaps: doubts}
	}

	now = now.UTC()
	shownUntil := now.Add(at.Lookback.Duration() + reach.GapShownFor)
	for _, lost := range at.Lost {
		text := fmt.Sprintf("the pipeline was restored from a backup at %s without %s, so its first rows may be missing or partial", now.Format(time.RFC3339), lost)
		course.Gaps = append(course.Gaps, settings.Gap{Text: text, Until: shownUntil})
	}
	if at.Twins {
		reach.AddGap(course, settings.Gap{Text: undoneTwins, Until: shownUntil})
	}
	return course
}
