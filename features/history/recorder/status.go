package recorder

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// Status describes the history of a source. Any node can report it, except for Trouble.
type Status struct {
	// Started is false until the source has a manifest and a topic. Begin and Through are then zero.
	Started bool
	// The history is complete from Begin, apart from its Gaps. Its files reach at least to Through.
	Begin, Through time.Time
	BeginCause     manifest.Cause
	Gaps           []manifest.Gap
	Files          int
	Rows, Bytes    int64
	Top            manifest.Sender
	// Unmerged counts the files that are not yet in the folder of a finished day.
	Unmerged int
	// ImportedFrom is the time of the oldest imported row, or zero.
	ImportedFrom time.Time
	// Unpurged counts the files that may still have rows of a device whose history was deleted.
	Unpurged int
	// Lag counts the offsets in the log that are not copied yet, and Behind estimates how long the
	// oldest of them has waited. Up to Options.Interval is normal.
	Lag    int64
	Behind time.Duration
	// Shortened means that the size limit has made the history shorter than the source's Keep.
	Shortened bool
	// Restarted is when the history began again because its files had disappeared, or zero.
	Restarted time.Time
	// Damaged has the paths or URLs of the files that a merge could not read.
	Damaged []string
	Trouble Trouble
}

// Trouble is why this node cannot record a source. The zero value means that there is none.
type Trouble struct {
	Err   error
	Since time.Time
}

// Trouble returns the current trouble of a source on this node. It does no I/O.
func (r *Recorder) Trouble(source string) Trouble {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.workers[source]
	switch {
	case w == nil:
		return Trouble{}
	case w.copy.err != nil:
		return Trouble{w.copy.err, w.copy.since}
	default:
		return Trouble{w.tidy.err, w.tidy.since}
	}
}

// Status reads the status of a source from the location and the log. With an error, it returns as
// much as it has found out, and always the Trouble.
func (r *Recorder) Status(ctx context.Context, source string) (Status, error) {
	st := Status{Trouble: r.Trouble(source)}
	m, _, err := r.o.Store.Load(ctx, source)
	if m == nil || m.Deleted || len(m.Positions) == 0 && len(m.Files) == 0 {
		return st, err
	}
	_, now := r.o.now()
	st.Started, st.Files, st.Gaps = true, len(m.Files), slices.Clone(m.Gaps)
	st.Begin, st.BeginCause, st.Through = time.UnixMilli(m.Begin.Time), m.Begin.Cause, time.UnixMilli(m.Current().Through)
	st.Rows, st.Bytes = m.Size()
	deleted, _ := r.o.Deleted() // queries report the error
	for _, f := range m.Files {
		if source == history.Devices && f.Purged < deleted.Stamp() {
			st.Unpurged++
		}
		if oldest := time.UnixMilli(f.MinTime); f.Imported != 0 && (st.ImportedFrom.IsZero() || oldest.Before(st.ImportedFrom)) {
			st.ImportedFrom = oldest
		}
	}
	st.Top = manifest.TopSender(m.Files)
	if m.Restarted > 0 {
		st.Restarted = time.UnixMilli(m.Restarted)
	}
	for _, f := range m.Files {
		if f.Damaged {
			st.Damaged = append(st.Damaged, r.o.Store.Locate(source, f.Name))
		} else if f.Name != f.DayName() {
			st.Unmerged++
		}
	}
	for _, s := range r.o.Sources() {
		if s.Name == source {
			st.Shortened = m.Begin.Cause == manifest.SizeLimit && (s.Keep == 0 || now-m.Begin.Time < s.Keep.Milliseconds())
		}
	}
	if err := r.measureLag(ctx, m, now, &st); !errors.Is(err, eventlog.ErrNoTopic) {
		return st, err
	}
	return st, nil
}

func (r *Recorder) measureLag(ctx context.Context, m *manifest.Manifest, now int64, st *Status) error {
	view, err := logsource.Look(ctx, r.o.Log, r.o.Hub, m.Source, now)
	if err != nil {
		return err
	}
	resumed, err := view.Resume(ctx, m, false)
	if err != nil {
		return err
	}
	st.Gaps = append(st.Gaps, resumed.Gaps...)
	next := resumed.Position.Next
	waiting := func(p int) int64 { return view.Gaps(int32(p)).Count(next[p], view.Ranges[p].Stable) }
	var fullest int
	for p := range view.Ranges {
		st.Lag += waiting(p)
		if waiting(p) > waiting(fullest) {
			fullest = p
		}
	}
	oldest, err := view.FirstAt(ctx, int32(fullest), next[fullest])
	if oldest.Found {
		st.Behind = time.Duration(max(now-max(oldest.Time, resumed.Position.Through), 0)) * time.Millisecond
	} else if st.Lag == 0 {
		st.Through = time.UnixMilli(now)
	}
	return err
}
