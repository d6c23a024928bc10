package follower

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// doubtsOf returns the gaps of a course that are doubts, and have not expired.
func (f *Follower) doubtsOf(course *settings.Course) []settings.Gap {
	now := f.o.Now()
	return slices.DeleteFunc(slices.Clone(course.Gaps), func(g settings.Gap) bool { return !g.IsDoubt() || !now.Before(g.Until) })
}

// remarksOn returns what restores have done to the rows of a topic, apart from its windows.
func (f *Follower) remarksOn(topic string) []doubts.Remark {
	return append(f.lossesOf(topic), f.inheritedRemarks(topic, map[string]bool{})...)
}

// lossesOf returns the times for which restores have taken the records of a topic.
func (f *Follower) lossesOf(topic string) (list []doubts.Remark) {
	gaps := f.o.Log.Gaps(topic, 0)
	isWindowed := func(o *graph.Output) bool { return o.Windowed }
	if len(gaps) == 0 || slices.ContainsFunc(f.known.Graph().Writers(topic), isWindowed) {
		return nil
	}

	for _, g := range gaps {
		lost := windows.BetweenMillis(g.BackedUp, g.Restored)
		text := fmt.Sprintf("those from %s to %s may be missing, because the hub was restored from an earlier backup", timeText(g.BackedUp), timeText(g.Restored+999))
		list = append(list, doubts.Remark{Code: history.Gap, Written: lost, Text: text})
	}
	return list
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// inheritedRemarks returns the doubts about the pipelines that write a topic, or any topic before it in a chain.
func (f *Follower) inheritedRemarks(topic string, seen map[string]bool) (list []doubts.Remark) {
	courses, _, _ := f.o.Settings.Courses() // the pipelines report a damaged course
	if seen[topic] || len(courses) == 0 {
		return nil
	}
	seen[topic] = true

	for _, writer := range f.known.Graph().Writers(topic) {
		name := writer.Pipeline.Name
		if course := courses[name]; course != nil {
			for _, gap := range f.doubtsOf(course) {
				if slices.Contains(gap.Topics, topic) {
					list = append(list, doubts.Remark{Code: doubts.RestoredRows, Pipeline: name, Written: gap.Written, Text: gap.Text})
				}
			}
		}

		// A reader gets wrong rows from its source, but rows that the source has lost are not wrong in the reader's table.
		for _, source := range writer.Sources() {
			isPast := func(r doubts.Remark) bool { return r.Written.Last() < windows.TickOf(f.o.Now()) }
			list = append(list, slices.DeleteFunc(f.inheritedRemarks(source, seen), isPast)...)
		}
	}
	return list
}
