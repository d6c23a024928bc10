package rewrite

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// retryInterval is how often a rewriter looks for repairs that were not started, or for room for new files.
const retryInterval = 5 * time.Second

// Rewriter carries out rewrites on the leader of the history. It is safe for concurrent use. A piece takes these steps:
//
//  1. The rows of the piece's period are read again, and the files that change are written under new names.
//  2. The times of the changed readings are stored as [witness.Facts.Unannounced].
//  3. The caller extends its overlay for the log, and the recorder commits the files.
//  4. The repairs are started, and the stored times are cleared. If a crash or a cancellation leaves those times
//     behind, the leader repairs them for all devices, because a repeated piece would find nothing changed.
//
// Progress is an arrival time, and not a list of files, because merges between two pieces mix finished and
// unfinished rows.
type Rewriter struct {
	Recorder *recorder.Recorder // nil if the history is off
	Reader   history.Reader     // hides deleted rows, and applies the overlay
	Facts    witness.Store
	// Announce starts the repairs for changed readings, and ends the cached results of queries.
	Announce func(context.Context, []recorder.DeviceSpan) error
	// Pace leaves the CPU to the node's other work for a moment.
	Pace func(context.Context) error

	working sync.Mutex // held during a piece
}

// Rewrite implements [pastsql.Rewriter].
func (w *Rewriter) Rewrite(ctx context.Context, r pastsql.Rewrite) error {
	if w.Recorder != nil {
		if err := w.Recorder.FlushHistories(ctx); err != nil {
			return err
		}
	}
	for !r.Arrived.IsEmpty() {
		done, err := w.nextPiece(ctx, r)
		switch {
		case errors.Is(err, recorder.ErrCrowded) && pause.For(ctx, retryInterval):
			continue
		case errors.Is(err, recorder.ErrNoRoom):
			return fmt.Errorf("%w%.0w", err, rest.ErrConflict)
		case err != nil:
			return err
		}
		if err := r.Done(done); err != nil {
			return err
		}
		r.Arrived.Until = done.Arrived.After
	}
	return nil
}

// Refile replaces readings in the files alone, because queries and repairs have followed already.
func (w *Rewriter) Refile(ctx context.Context, devices []string, arrived windows.Span, read history.Reread) error {
	// A copy that began before the change may have rows without it, so those must be in the files first.
	if err := w.Recorder.FlushHistories(ctx); err != nil {
		return err
	}

	p := &piece{reread: read, pace: func() error { return w.Pace(ctx) }, devices: map[string]windows.Span{}}
	r := recorder.Replacement{Devices: devices, Arrived: arrived, Read: p.read, Prepare: func([]string) error { return nil }}
	for {
		err := w.Recorder.Replace(ctx, r)
		if !errors.Is(err, recorder.ErrCrowded) || !pause.For(ctx, retryInterval) {
			return err
		}
	}
}

// nextPiece rewrites the newest piece of a period.
func (w *Rewriter) nextPiece(ctx context.Context, r pastsql.Rewrite) (pastsql.Piece, error) {
	w.working.Lock()
	defer w.working.Unlock()
	extents, err := w.extents(ctx, r)
	if err != nil {
		return pastsql.Piece{}, err
	}
	if err := w.announceLeftover(ctx); err != nil {
		return pastsql.Piece{}, err
	}
	p := &piece{Piece: newestPiece(extents, r.Arrived), reread: r.Read, pace: func() error { return w.Pace(ctx) }, devices: map[string]windows.Span{}}
	prepare := func(damaged []string) error {
		p.Damaged = damaged
		if err := w.readLog(ctx, r.Devices, p); err != nil || r.DryRun {
			return err
		}
		err := w.Facts.Change(ctx, history.Devices, func(f *witness.Facts) {
			f.Rewritten.Extend(p.Changed)
			f.Unannounced.Extend(p.Changed)
		})
		if err != nil {
			return err
		}
		return r.Prepare(p.Piece)
	}
	if w.Recorder == nil {
		err = prepare(nil)
	} else {
		err = w.Recorder.Replace(ctx, recorder.Replacement{Devices: r.Devices, Arrived: p.Arrived, DryRun: r.DryRun, Read: p.read, Prepare: prepare})
	}
	if err != nil || r.DryRun {
		return p.Piece, err
	}
	return p.Piece, w.announce(ctx, p.Changed, p.spans())
}

// logParts returns the parts that queries read from the log. Such parts need no open snapshot.
func (w *Rewriter) logParts(ctx context.Context, devices []string, arrived windows.Span) ([]history.Part, error) {
	s, err := w.Reader.Open(ctx, history.Devices, history.Filter{From: arrived.FromMillis(), To: arrived.ToMillis(), Keys: devices, Columns: history.AllColumns, OnlyLog: true})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return s.Parts, nil
}

// extents describes the files and the parts of the log that a rewrite still has to read.
func (w *Rewriter) extents(ctx context.Context, r pastsql.Rewrite) (all []history.PartInfo, _ error) {
	parts, err := w.logParts(ctx, r.Devices, r.Arrived)
	for _, part := range parts {
		all = append(all, part.Info())
	}
	if err != nil || w.Recorder == nil {
		return all, err
	}
	files, err := w.Recorder.Files()
	for i := range files {
		if f := &files[i]; f.Arrived().Overlaps(r.Arrived) {
			all = append(all, history.PartInfo{MinTime: f.MinTime, Rows: f.Rows})
		}
	}
	return all, err
}

// readLog reads the rows that no file has. Their new readings are not stored, because the overlay repeats them.
func (w *Rewriter) readLog(ctx context.Context, devices []string, p *piece) error {
	parts, err := w.logParts(ctx, devices, p.Arrived)
	for i := 0; i < len(parts) && err == nil; i++ {
		err = parts[i].Scan(ctx, p.readBatch)
	}
	return err
}

// Run starts the repairs that an interrupted piece has left behind, until ctx ends. Only the leader calls Run.
func (w *Rewriter) Run(ctx context.Context) {
	for pause.Tick(ctx, retryInterval) {
		if w.working.TryLock() {
			_ = w.announceLeftover(ctx) // the log has its own health component, and the next round tries again
			w.working.Unlock()
		}
	}
}

func (w *Rewriter) announceLeftover(ctx context.Context) error {
	facts, err := w.Facts.Known(history.Devices)
	if err != nil {
		return err
	}
	return w.announce(ctx, facts.Unannounced.Span(), []recorder.DeviceSpan{{Span: facts.Unannounced.Span()}})
}

func (w *Rewriter) announce(ctx context.Context, changed windows.Span, spans []recorder.DeviceSpan) error {
	if changed.IsZero() {
		return nil
	}
	if err := w.Announce(ctx, spans); err != nil {
		return fmt.Errorf("cannot start the repairs for the new readings: %w", err)
	}
	return w.Facts.Change(ctx, history.Devices, func(f *witness.Facts) {
		if f.Unannounced.Span() == changed { // otherwise another leader has added times
			f.Unannounced = history.Period{}
		}
	})
}

// Changed implements [pastsql.Rewriter].
func (w *Rewriter) Changed(ctx context.Context) (windows.Span, error) {
	facts, err := w.Facts.Load(ctx, history.Devices)
	return facts.Rewritten.Span(), err
}
