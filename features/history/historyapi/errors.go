package historyapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
)

// explain gives an error of a read the status and the advice that the client needs. ctx is the context
// of the read. It returns nil for nil.
func explain(ctx context.Context, err error) error {
	file, unreadable := errors.AsType[*history.FileError](err)
	_, invalid := errors.AsType[*syntax.Error](err)
	_, overMemory := errors.AsType[*past.MemoryError](err)
	_, overDisk := errors.AsType[*past.DiskError](err)
	down := outage.Current(ctx)
	switch f := rest.Classify(err); {
	case err == nil:
		return nil
	case running.Stopped(ctx) != nil:
		return running.Stopped(ctx)
	case ctx.Err() != nil: // any other client that is still there is told that its sign-in has ended
		return fmt.Errorf("the request was canceled because the node is stopping; try again later%.0w", device.ErrUnavailable)
	case unreadable && (errors.Is(err, rowfile.ErrDamaged) || errors.Is(err, fs.ErrNotExist)):
		advice := cmp.Or(file.Advice, "see 'gemello problems'")
		return fmt.Errorf("%w; %s; meanwhile, read the other files with --skip-damaged (in the API, skipDamaged)%.0w", err, advice, rest.ErrDamaged)
	case unreadable:
		return fmt.Errorf("%w; check the history's location with gemello status, and try again%.0w", err, device.ErrUnavailable)
	case invalid:
		return fmt.Errorf("%w: %w", rest.ErrSQL, err)
	case overMemory:
		return fmt.Errorf("%w%.0w", err, rest.ErrQueryLimit)
	case overDisk:
		return fmt.Errorf("%w; the limit depends on the node's free disk space%.0w", err, rest.ErrQueryLimit)
	case errors.Is(err, disk.ErrFull), disk.IsFull(err):
		return fmt.Errorf("%w; free some disk space on the node, or choose a shorter range%.0w", err, rest.ErrQueryLimit)
	case errors.Is(err, eventlog.ErrNoTopic):
		return fmt.Errorf("%w: %w", device.ErrNoObject, err)
	case down != nil && f.Status >= http.StatusInternalServerError:
		return down
	case f.Hide && f.Status == http.StatusInternalServerError: // for example, the log is down
		return fmt.Errorf("cannot read the history: %w%.0w", err, device.ErrUnavailable)
	}
	return err
}
