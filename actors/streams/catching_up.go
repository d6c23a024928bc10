package streams

import (
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/offsetgap"
	"github.com/gemello/gemello/windows"
)

// States of a pipeline that is on its way to running.
const (
	StateCatchingUp = "catching-up" // it reads records that other pipelines have passed
	StateSwitching  = "switching"   // it was edited, and the switch time is not known yet
)

// CatchUp is the progress of a pipeline that is behind, in offsets of all its partitions.
type CatchUp struct{ Done, Left int64 }

// Percent returns the share that is done, which is below 100 while anything is left.
func (c CatchUp) Percent() int {
	if c.Done+c.Left == 0 {
		return 0
	}
	return int(c.Done * 100 / (c.Done + c.Left))
}

// Handover says when a changed query takes over or took over.
type Handover struct {
	At      windows.Tick // the old query writes the rows up to this time; Unset: it has written none
	Pending bool         // the old query may have such rows left
}

// HandoverOf returns the switch of the newest edit in a course, or nil if there is no single switch time.
func HandoverOf(course *settings.Course) *Handover {
	run := &course.Current
	decided := !course.Switched.IsZero() && course.Deciding == 0 && run.After != nil
	if !decided || run.Inherits {
		return nil
	}
	return &Handover{*run.After, len(course.Previous) > 0}
}

// noteProgress moves a partition of a status back to the pipeline's own position, and adds the
// partition to the progress. It reports whether the pipeline is behind there.
func (s *Status) noteProgress(p *Partition, r *report, run *settings.Run, gaps offsetgap.List) bool {
	began, behind := p.Position, false
	start, started := run.Start(p.Source, p.Partition)
	if started = started && !run.Begun && start.Offset >= 0; started {
		began, behind = start.Offset, p.Position < start.End && p.Lag > 0
	}
	if lane, ok := r.Behind[s.Definition.Name]; ok {
		p.Position, p.Lag, behind = lane.Position, p.Lag+gaps.Count(lane.Position, p.Position), true
		if !started {
			began = lane.Began
		}
	}
	if s.CatchUp.Done += gaps.Count(began, p.Position); behind {
		s.CatchUp.Left += p.Lag
	}
	return behind
}
