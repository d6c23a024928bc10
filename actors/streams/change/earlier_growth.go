package change

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
)

// studyGrowth finds the sources that have gained partitions before a change (see package growth).
func (ed *Editor) studyGrowth(ctx context.Context, c *pending) (err error) {
	unchanged := ed.catalog.Stored(c.def.Name) == c.def && !c.how.Restart
	if unchanged {
		return nil
	}

	c.grown, err = ed.growth.GrownSources(ctx, c.def)
	return err
}

// acrossGrowth returns the next course of a verdict, or nil, after preparing it for the sources that have
// grown. stored is the zero definition for a new pipeline.
func (ed *Editor) acrossGrowth(c *pending, stored pipelines.Definition, v Verdict) *settings.Course {
	if v.Action == Keep && stored.Name != "" {
		return v.Course // another plan would lose the state
	}

	before := ed.Settings.Course(c.def.Name).Current
	reliesOnKey := func(topic string) bool { return ed.growth.ReliesOnKey(stored, topic) }

	next := v.Course
	for topic, width := range c.grown {
		course := cmp.Or(next, &settings.Course{})
		keepsRun := stored.Name != "" && v.Action == Restart && course.Current.Number == before.Number

		switch {
		case course.Current.Inherits:
			// The run must write its rows on the cores on which the suspended run has stopped.
		case v.Action == Switch && course.Widths[topic] == width:
			// The time of the growth is known, so mustRegroup has decided.
		case keepsRun && slices.ContainsFunc(ed.versionOf(stored).Sources, reliesOnKey):
			// The run has followed the growth, and its unchanged queries keep their state.
		default:
			ed.growth.StartAcross(course, c.def, topic, width)
			next = course
		}
	}
	return next
}
