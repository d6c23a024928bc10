package historyapi

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// paceRows is how many rows take about a millisecond to encode.
const paceRows = 512

// A read of one device yields the CPU only after this many rows or parts, which take about 10 ms.
// That is the time slice of Go's scheduler, so a short read behaves like any other request.
const yieldRows, yieldParts = 32 * paceRows, 16

// devicePast is a snapshot of the messages of one device, which can be read several times.
type devicePast struct {
	h        *handler
	request  *deviceRequest
	snapshot *history.Snapshot
	skipped  []warning.Coded // one for each file that was skipped so far
}

// openDevice takes a snapshot with the given columns, and with those that select and order the
// messages. The caller must close it.
func (h *handler) openDevice(ctx context.Context, r *deviceRequest, columns history.Columns) (*devicePast, error) {
	f := history.Filter{From: r.FromMillis(), To: r.ToMillis()}
	if r.Measured {
		f = past.MeasuredFilter(r.Millis())
	}
	f.Keys, f.WarnsOnlyOfLosses = []string{r.Device}, true
	f.Columns |= columns | history.Module | history.Time | history.Partition | history.Offset
	s, err := h.openVisible(ctx, r, f)
	if err != nil {
		return nil, err
	} else if h.Stale != nil {
		s.Warnings = append(s.Warnings, h.Stale(f, s)...)
	}
	return &devicePast{h: h, request: r, snapshot: s}, nil
}

func (p *devicePast) close() { p.snapshot.Close() }

// each visits the requested messages in the order of their arrival, as a [selection] leaves them. It returns
// a not-found error if there are none and the device does not exist. So that this error can still have its
// status, progress is not called before the first message.
func (p *devicePast) each(ctx context.Context, visit func(*selected) error, progress func(done float64) error) error {
	count, done, chosen := 0, 0.0, selection{Range: p.request.Range}
	o := reader.OrderedOptions{Skip: p.skip, Progress: func(finished, total int) {
		done = float64(finished) / float64(total)
		if finished%yieldParts == 0 {
			_ = p.h.Budget.Pace(ctx) // if ctx has ended, the next scan fails
		}
	}}
	err := reader.Ordered(ctx, p.snapshot, o, func(row *history.Row) error {
		if p.request.Module != "" && string(row.Module) != p.request.Module {
			return nil
		}
		if count++; count%paceRows == 0 {
			if err := progress(done); err != nil {
				return err
			}
		}
		if count%yieldRows == 0 {
			if err := p.h.Budget.Pace(ctx); err != nil {
				return err
			}
		}
		if m := chosen.of(row); m != nil {
			return visit(m)
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil: // a scan that was canceled can look like a damaged file, and be skipped
		return ctx.Err()
	case count == 0 && len(p.skipped) == 0:
		return p.h.checkKnown(ctx, p.request)
	}
	return nil
}

// skip reports whether the user has asked to go on after a damaged file, and notes the file.
func (p *devicePast) skip(damaged *history.FileError) bool {
	w := warning.Coded{Code: history.SkippedFile, Message: "a file was skipped, so messages may be missing: " + damaged.Error()}
	if p.request.skipDamaged && !slices.Contains(p.skipped, w) {
		p.skipped = append(p.skipped, w)
	}
	return p.request.skipDamaged
}

// warnings returns the warnings of the snapshot, and those about the files that were skipped so far.
func (p *devicePast) warnings() []warning.Coded {
	return slices.Concat(p.snapshot.Warnings, p.skipped)
}
