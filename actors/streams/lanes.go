package streams

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// lane makes a [pipelines.Feed] a [host.Lane].
type lane struct {
	*pipelines.Feed
	core  *pipelinesCore
	twins *twinfeed.Feed // nil: the lane has not needed twins yet
}

// Lanes implements host.LaneCore.
func (c *pipelinesCore) Lanes() []host.Lane {
	feeds := c.Feeds()
	if len(feeds) == 0 && len(c.lanes) == 0 {
		return nil
	}
	for feed, l := range c.lanes {
		if feed.Position() < 0 {
			l.close()
			delete(c.lanes, feed)
		}
	}
	if c.lanes == nil {
		c.lanes = map[*pipelines.Feed]*lane{}
	}
	list := make([]host.Lane, len(feeds))
	for i, feed := range feeds {
		if c.lanes[feed] == nil {
			c.lanes[feed] = &lane{Feed: feed, core: c}
		}
		list[i] = c.lanes[feed]
	}
	return list
}

// Apply implements host.Lane.
func (l *lane) Apply(r *partition.Record) error {
	if c := l.core; c.began.IsZero() {
		c.began = c.now()
	}
	if delay := l.core.delay; delay != nil {
		delay()
	}
	return l.Feed.Apply(r)
}

// Await implements host.Lane.
func (l *lane) Await(ctx context.Context, offset int64) (<-chan struct{}, error) {
	if wait := l.core.schemas.await(); wait != nil {
		return wait, nil
	}
	if l.twins == nil {
		l.twins = l.core.runner.Twins.NewFeed(l.core.partition)
	}
	return l.twins.Await(ctx, l.Core(), offset)
}

// Lose implements host.Lane.
func (l *lane) Lose(input host.Retained) error {
	core, from := l.Core(), l.Position()
	err := l.Feed.Lose(pipelines.Retained(input))
	l.core.skipped.lose(l.Name(), l.core.gaps().Count(from, core.Position()))
	return err
}

func (l *lane) close() {
	if l.twins != nil {
		l.twins.Close()
	}
}

// direct gives a core the duties of a plan.
func (c *pipelinesCore) direct(plan *sourcePlan) {
	if c.directed == plan {
		return
	}
	duties := map[pipelines.Run]*pipelines.Duty{}
	for i := range plan.pipelines {
		d := &plan.pipelines[i]
		if course := plan.courses[d.Name]; course != nil {
			duty := DutyOf(course, d.Run, c.source.topic, c.partition)
			duty.Watermarks = course.InheritedWatermarks(c.source.topic, c.topicID, c.partition)
			duties[pipelines.RunOf(d)] = &duty
		}
	}
	c.Direct(duties)
	c.directed = plan
}

// DutyOf returns what a course asks of one of its runs on one partition.
func DutyOf(course *settings.Course, number uint64, topic string, p int32) pipelines.Duty {
	duty := pipelines.FullDuty()
	duty.Resumes = course.Resumes
	run := &course.Current
	for i := len(course.Previous) - 1; i >= 0 && run.Number != number; i-- {
		duty.Outgoing, duty.Held = true, course.Deciding != 0 && run == &course.Current
		duty.Gives, duty.NextRetimed = pipelines.FullDuty().Gives, run.Retimed
		if start, ok := run.Start(topic, p); ok {
			duty.Gives = start.End
		}
		run = &course.Previous[i]
	}
	duty.Alone = len(course.Previous) == 0
	duty.FollowsAdjusting = slices.ContainsFunc(course.Previous, func(r settings.Run) bool { return r.Number < number && r.Definition.Repair == 0 })
	if run.After != nil {
		duty.After = *run.After
	}
	if run.Until != nil {
		duty.Until = *run.Until
	}
	if run.LimitsLeadsFrom != nil {
		duty.LimitsLeadsFrom = *run.LimitsLeadsFrom
	}
	duty.Suspension = run.Suspension
	duty.Begun, duty.Heeds, duty.Inherits, duty.Retimed = run.Begun, run.Heeds, run.Inherits, run.Retimed
	duty.Edited, duty.Backfills = run.Edited, !run.Edited && run.Starts != nil && !run.Begun
	duty.Single, duty.References = slices.Contains(run.Single, topic), pipelines.ReferenceHistory{}
	for key, times := range run.References {
		for _, t := range times {
			duty.References[key] = append(duty.References[key], pipelines.ReferenceVersion{ID: t.ID, Passed: t.Passed})
		}
	}
	if start, ok := run.Start(topic, p); ok {
		duty.Start = start.Offset
		if start.After != nil {
			duty.After = *start.After
		}
		if start.Arrival != nil {
			duty.Arrival, duty.ArrivalFrom = *start.Arrival, start.ArrivalFrom
		}
		switch {
		case run.Retimed && strings.HasSuffix(topic, "."+eventlog.TopicDeviceLog): // a rebuild must find the same waiting rows
			duty.Takes = start.End
		case run.Begun && len(course.Previous) == 0: // offsets mean nothing if the topic is created again
		case run.Edited:
			duty.Takes = start.End
		default:
			duty.HistoryEnd = start.End
		}
	}
	duty.Restored = restoredDuty(run, topic, p)
	duty.Partial = maps.Clone(run.Partial)
	duty.SkipsPartial = run.SkipsPartial
	if course.From != nil {
		duty.First = *course.From
	}
	if !course.Backfilled.IsZero() {
		duty.History = windows.TickOf(course.Backfilled)
	}
	return duty
}

func eventlogLane(l pipelines.Lane) recovery.Lane {
	return recovery.Lane{
		Used: l.Used, Born: l.Born, Behind: l.Behind, Position: l.Position, Reached: int64(l.Reached), Held: l.Held, Halted: l.Halted, Resumes: l.Resumes,
	}
}

func laneOf(l recovery.Lane) pipelines.Lane {
	return pipelines.Lane{
		Used: l.Used, Born: l.Born, Behind: l.Behind, Position: l.Position, Reached: windows.Tick(l.Reached), Held: l.Held, Halted: l.Halted, Resumes: l.Resumes,
	}
}

// restoredDuty returns what a run had done on one partition before a restore.
func restoredDuty(run *settings.Run, topic string, p int32) pipelines.Restored {
	restored := pipelines.Restored{Written: run.Written}
	if start, ok := run.Start(topic, p); ok && start.Written != nil {
		restored.End = start.End
		restored.Written = start.Written
	}
	return restored
}
