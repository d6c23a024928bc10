package streams

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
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

func handoverOf(course *settings.Course) *Handover {
	run := &course.Current
	if course.Switched.IsZero() || course.Deciding != 0 || run.After == nil || run.Inherits {
		return nil
	}
	return &Handover{*run.After, len(course.Previous) > 0}
}

// noteProgress moves a partition of a status back to the pipeline's own position, and adds the
// partition to the progress. It reports whether the pipeline is behind there.
func (s *Status) noteProgress(p *Partition, r *report, run *settings.Run) bool {
	began, behind := p.Position, false
	start, started := run.Start(p.Source, p.Partition)
	if started = started && !run.Begun && start.Offset >= 0; started {
		began, behind = start.Offset, p.Position < start.End && p.Lag > 0
	}
	if lane, ok := r.Behind[s.Definition.Name]; ok {
		p.Position, p.Lag, behind = lane.Position, p.Lag+max(0, p.Position-lane.Position), true
		if !started {
			began = lane.Began
		}
	}
	if s.CatchUp.Done += max(0, p.Position-began); behind {
		s.CatchUp.Left += p.Lag
	}
	return behind
}

// shortCatchUp is how long an apply waits for pipelines to catch up, so that it can report most edits
// as done.
const shortCatchUp = time.Second

func (rn *Runner) awaitCatchUp(ctx context.Context, defs []pipelines.Definition) {
	wait, cancel := context.WithTimeout(ctx, shortCatchUp)
	defer cancel()
	for _, d := range defs {
		for rn.Settings.Get(settings.PipelineCourse+d.Name) != nil && wait.Err() == nil && rn.pipelineStatus(wait, d, reports{}).State == StateCatchingUp {
			pause.For(wait, switchPoll)
		}
	}
}

// awaitDecisions waits until the edited pipelines among defs have a switch time, but no longer than
// switchTimeout. It returns the version of the settings that has them.
func (rn *Runner) awaitDecisions(ctx context.Context, defs []pipelines.Definition) (version uint64) {
	ctx, cancel := context.WithTimeout(ctx, switchTimeout)
	defer cancel()
	for i := range defs {
		for rn.Settings.Course(defs[i].Name).Deciding != 0 && pause.For(ctx, switchPoll) {
		}
		version = max(version, rn.Settings.Written(settings.PipelineCourse+defs[i].Name))
	}
	return version
}

// courseStart says where a pipeline starts to read a source if an apply has given it a new run. The
// kind is "" if the run starts as any other.
func courseStart(course *settings.Course, queries []*sql.Query, source string) (kind, text string) {
	run := &course.Current
	switch h := handoverOf(course); {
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
		text, needed = fmt.Sprintf("starts at the requested time: it reads %s and writes the rows from %s on", source, *course.From), oldestNeeded(queries, *course.From-1)
	}
	if *course.Began > needed {
		text += fmt.Sprintf("; input from before %s is no longer available, so earlier rows may be missing or partial", *course.Began)
	}
	return StartPast, text
}

// beginnings caches when pipelines began that read topics from an offset.
type beginnings struct {
	mu     sync.Mutex // guards byName; nothing blocks while it is held
	byName map[string]beginning
}

type beginning struct {
	written uint64 // version of the settings that has the definition
	at      windows.Tick
}

// began returns the time from which a pipeline has had all of its input, or MinTick if it has missed
// none. A window that starts earlier is partial.
func (rn *Runner) began(ctx context.Context, d *pipelines.Definition, course *settings.Course) (windows.Tick, error) {
	if course.Began != nil {
		return *course.Began, nil
	}
	b, written := &rn.beginnings, rn.Settings.Written(settings.Pipeline+d.Name)
	b.mu.Lock()
	known, ok := b.byName[d.Name]
	b.mu.Unlock()
	if ok && known.written == written {
		return known.at, nil
	}
	cores, err := rn.committedCores(ctx, func(o *pipelines.Definition) bool { return o.Name == d.Name })
	if err != nil {
		return 0, err
	}
	began, complete := windows.MinTick, rn.coversInputs(cores, d)
	applied := rn.Settings.ChangedAt(settings.PipelineStart + d.Name)
	for _, core := range cores {
		switch entries := core.entries(d.Name); {
		case rn.isShuffle(core.topic):
		case core.topic == rn.topics.DeviceLog && !applied.IsZero():
			began = max(began, windows.TickOf(applied))
		case len(entries) == 0:
			complete = false
		default:
			missed, err := rn.lastMissed(ctx, &core, slices.MinFunc(entries, func(a, b *recovery.PipelineClock) int { return int(a.From - b.From) }).From)
			if err != nil {
				return 0, err
			}
			began = max(began, missed)
		}
	}
	if complete {
		b.mu.Lock()
		defer b.mu.Unlock()
		if b.byName == nil || len(b.byName) >= maxTimes {
			b.byName = map[string]beginning{}
		}
		b.byName[d.Name] = beginning{written, began}
	}
	return began, nil
}

// lastMissed returns the timestamp of the record before an offset, or MinTick if the log has none.
func (rn *Runner) lastMissed(ctx context.Context, core *committedCore, offset int64) (windows.Tick, error) {
	const span = 64 // offsets, of which some hold the ends of transactions
	r, err := rn.log.LastMatch(ctx, core.topic, core.partition, max(0, offset-span), offset, func(*eventlog.Record) bool { return true })
	if err != nil || r == nil {
		return windows.MinTick, err
	}
	return windows.TickOf(r.Timestamp), nil
}

// Began returns the time from which a pipeline has had all of its input, or Unset if it has missed
// none or the log does not tell.
func (rn *Runner) Began(ctx context.Context, d *pipelines.Definition) windows.Tick {
	course := rn.Settings.Course(d.Name)
	if began, err := rn.began(ctx, d, &course); err == nil && began > windows.MinTick {
		return began
	}
	return windows.Unset
}

// explainCourse adds to the explanation of a window what the start or an edit of the pipeline means for it.
func (rn *Runner) explainCourse(ctx context.Context, w *pipelines.Why, s *Status, q *sql.Query) {
	if w.EndTime == "" {
		return
	}
	course := rn.Settings.Course(w.Pipeline)
	t, _ := rn.topicsOf(&s.Definition) // q is one of its queries
	skipped := course.Current.Partial[slices.IndexFunc(t.plans[0], func(other *sql.Query) bool { return other.Hash() == q.Hash() })]
	hold, holds := q.Operator.(sql.Hold)
	switch began := rn.Began(ctx, &s.Definition); {
	case course.From != nil && w.End < *course.From:
		w.Text += fmt.Sprintf("The window has no row, because the pipeline was started with the rows from %s on.\n", *course.From)
	case course.Current.SkipsPartial && skipped.Has(w.End):
		w.Partial = true
		w.Text += "The pipeline leaves this window out, because it was started in the past, and the log has only partial input for the window. " +
			"To compute the row from the history, run \"gemello pipeline repair\".\n"
	case q.Window == nil:
	case q.FixedWindow() == nil && w.End-q.Lookback() < began: // where a session began is not known any more
		w.Text += fmt.Sprintf("The window is partial if it began before the pipeline did: it lacks the records from before %s.\n", began)
	case q.FixedWindow() != nil && q.Window.Start(w.End)-(q.Lookback()-q.Reach()) < began:
		w.Partial = true
		w.Text += fmt.Sprintf("The window is partial: it began before the pipeline did, so it lacks the records from before %s. "+
			"To include them, run \"gemello pipeline repair\", or apply the pipeline with --restart and --from.\n", began)
	case holds && q.Window.Start(w.End)-hold.Valid < began:
		w.Text += fmt.Sprintf("HOLD cannot carry readings from before %s into the window, because the pipeline began then.\n", began)
	}
	if h := s.Handover; h != nil && w.End <= h.At {
		w.Text += fmt.Sprintf("The previous query writes this window, because the pipeline was changed with the switch time %s.\n", h.At)
	}
	if s.State == StateCatchingUp {
		w.Text += fmt.Sprintf("The pipeline is catching up: %d%% is done, and %s are left.\n", s.CatchUp.Percent(), plural.Count(s.CatchUp.Left, "offset"))
	}
}
