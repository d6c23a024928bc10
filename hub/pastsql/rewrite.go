package pastsql

import (
	"context"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Rewriter replaces the readings of stored messages. It also works while the history is off.
type Rewriter interface {
	// Attach may be called once, while the features open. The node that may call Rewrite runs job, and cancels its
	// context when another node takes over. The job must not return earlier.
	Attach(job func(context.Context), overlay history.Overlay)
	// Rewrite works through a period in pieces, newest first. A query sees each message once meanwhile, and
	// pipelines with the setting repair follow. After an error, the caller continues with the part of the
	// period before the last piece that was done.
	Rewrite(ctx context.Context, r Rewrite) error
	// Corrected returns the readings of a row under the owner's corrections, which a rewrite must keep. The row may
	// have a driver's readings, or corrected ones.
	Corrected(row *history.Row) ([]byte, error)
	// Erased returns the devices whose history has been deleted since a stamp, and the stamp for the next call.
	Erased(stamp int64) (devices []string, next int64)
	// RepairAdvice names the commands for the pipelines that do not follow by themselves. changed is the union
	// of [Piece.Changed].
	RepairAdvice(changed windows.Span) []string
	// NoteRemovals makes the rows outdated that have counted values which a piece removes. The caller must do so
	// in [Rewrite.Prepare], so that no automatic repair sees the new readings first.
	NoteRemovals(ctx context.Context, removals []Removal) error
	// Changed returns the union of [Piece.Changed] for all rewrites so far. The log keeps the old readings.
	Changed(ctx context.Context) (windows.Span, error)
}

// Removal says that readings lose their values of a field.
type Removal struct {
	Field  string
	Device string       // empty for any device
	Times  windows.Span // covers the arrival and each time of measurement
}

// Rewrite describes a call of [Rewriter.Rewrite]. One goroutine calls its functions, all of which are required.
type Rewrite struct {
	Devices []string     // in ascending order; nil means all
	Arrived windows.Span // must have ended
	DryRun  bool         // change nothing, and do not call Prepare
	// Read gets each row of a piece once, in any order, apart from deleted rows. It also gets the rows of an
	// earlier device with the same ID.
	Read history.Reread
	// Prepare is called when all rows of a piece have been read, and before its files are replaced. When it
	// returns, the [history.Overlay] must cover the piece.
	Prepare func(Piece) error
	// Done is called when queries see the piece's new readings, and the repairs have been started.
	Done func(Piece) error
}

// Piece is the part of a [Rewrite] that is committed at once. The pieces cover the whole period without a gap.
type Piece struct {
	Arrived windows.Span
	// Changed has the old and the new times of the changed readings. It is zero if there are none.
	Changed windows.Span
	// Damaged has the names of the files that could not be read. Their rows keep their readings.
	Damaged []string
	// Rows and RowsLeft estimate the rows of all devices in this piece and in the pieces that follow.
	Rows, RowsLeft int64
}
