package follower

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows/doubts"
)

// doubtsOf returns the gaps of a course that are doubts, and have not expired.
func (f *Follower) doubtsOf(course *settings.Course) []settings.Gap {
	now := f.o.Now()
	return slices.DeleteFunc(slices.Clone(course.Gaps), func(g settings.Gap) bool { return !g.IsDoubt() || !now.Before(g.Until) })
}

// remarksOn returns what restores have done to the rows of a topic that belong to no windows.
func (f *Follower) remarksOn(topic string) (list []doubts.Remark) {
	courses, _, _ := f.o.Settings.Courses() // the pipelines report a damaged course
	for _, name := range slices.Sorted(maps.Keys(courses)) {
		for _, gap := range f.doubtsOf(courses[name]) {
			if slices.Contains(gap.Topics, topic) {
				list = append(list, doubts.Remark{Pipeline: name, Written: gap.Written, Text: gap.Text})
			}
		}
	}
	return list
}
