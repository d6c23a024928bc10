package recompute

import (
	"errors"
	"time"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
)

// Piece names the rows that one run repairs.
type Piece struct {
	// Ends has the ends of the rows' windows. Its bounds need not be ends themselves.
	// Unless the piece is Open, the live pipeline must have closed those windows.
	Ends windows.Span
	// Devices is nil for all devices. It has no effect unless [sql.RepairPlan.PerDevice] is set.
	Devices []string

	// Requested says that a user has asked for the repair. A piece for all devices then withdraws the rows of
	// earlier windows or groupings, and grows to cover their windows. The following fields serve that case.
	Requested bool
	// Closed is the last end up to which the piece may grow; 0: the last of Ends.
	Closed windows.Tick
	// More says that the request goes on after Ends.
	More bool
	// Counted is [Outcome.Counted] of the request's previous piece, or 0. Pieces can overlap, and no row counts twice.
	Counted windows.Tick

	// Open says that a query wants the rows of windows that may be open, as they are at [Options.Now]. The piece
	// then gives only the rows of which the table has no version, and the caller writes none of them.
	Open bool

	// Skips has the windows that the piece must leave alone. Wants has those in doubt, for whose sake the piece may
	// add skipped successors of the same earlier rows. Awaits has the skipped windows that it may add in no case.
	Skips, Wants, Awaits Windows
	// DryRun says that the caller writes none of the changes.
	DryRun bool
	// Careful keeps a row that would be withdrawn, or lose a value.
	Careful bool
	// Force also replaces a row that may have counted late readings which were lost afterwards.
	Force bool
}

// Windows reports whether a set has any of some windows of a result topic. The device is "" for a row of several
// devices. Nil is the empty set.
type Windows func(topic, device string, ends windows.Span) bool

func (set Windows) has(topic, device string, ends windows.Span) bool {
	return set != nil && set(topic, device, ends)
}

// Options configure one run.
type Options struct {
	// Past has Reader, Functions, Pace and the limits.
	Past past.Options
	// Twins is nil if no sender has a twin.
	Twins history.Twins
	// FrozenAt is [past.Replay.FrozenAt].
	FrozenAt func(device string, at windows.Tick) int64
	// References has the table for each name of [Pipeline.References].
	References map[string]*sql.Table
	// Followed and Index save reading, and may be nil: see [past.Replay]. The pieces of one request share an index.
	Followed []string
	Index    *past.TimeIndex
	// Missing has the event times of the rows that the writers of some sources know to be missing, by topic. Such
	// a set takes the place of what the source has lost with an earlier topic, because a writer can put rows back.
	Missing map[string]doubts.Set
	// Unlisted are the exceptions: the topics whose set is only an addition.
	Unlisted []string
	// Now gives the new rows their version.
	Now time.Time
	// Stamp is that of the pipeline's current run. The new rows get a greater version even if Now is behind.
	Stamp uint64
	// Writers has the rowid.Label.Writer of each pipeline that exists. If it is nil, no pipeline counts as deleted.
	Writers map[uint32]bool
}

// ErrTooLarge is wrapped by the error of a piece that needs too much memory or disk. A piece with fewer
// windows or devices may succeed.
var ErrTooLarge = errors.New("the piece of the repair is too large")

// Effect says what a [Change] does to the table.
type Effect uint8

// The effects of changes.
const (
	Added Effect = iota
	Changed
	Withdrawn
)

// Change is a record that the caller must write. It is valid only during the call that receives it.
type Change struct {
	Effect     Effect
	Topic      string
	Key, Value []byte
	Headers    []logrecord.Header
	End        windows.Tick // of the row's window
	Branch     uint32       // of the row's label
}

// Outcome counts the rows of a piece.
type Outcome struct {
	Added, Changed, Withdrawn, Unchanged int64
	// Kept has one entry for each reason why rows were not repaired.
	Kept []Kept
	// Incomplete counts the added and changed rows that are marked, and Emptied the values that have become NULL.
	Incomplete, Emptied int64
	// Tables has the findings about each result topic.
	Tables map[string]Findings
	// Totals has the numeric columns of the compared rows, if the piece was requested.
	Totals []Total
	// LastEnd is the last of [Piece.Ends], or later if the piece has grown. A request continues after it.
	LastEnd windows.Tick
	// Counted is the last end that the piece has compared. It is after LastEnd if the piece overlaps the next one.
	Counted windows.Tick
	// Records is how many records of the sources were read.
	Records int64
	// Remarks counts the records and values that were not used as they were sent.
	Remarks remark.Tally
}

// Findings says what a piece has learned about the windows of one result topic. The entries have only an obstacle.
type Findings struct {
	// Computed is the time from the end before the piece's first window to the end of its last window.
	Computed windows.Span
	// Kept has the rows that stay although they may be wrong, and Lacking the windows whose input is partly gone,
	// whether or not they have rows.
	Kept, Lacking doubts.Set
	// Unreplaced is the part of Kept that has rows of other windows or groups, and the windows that were to replace them.
	Unreplaced doubts.Set
	// Marked has the rows that are incomplete after the piece, and Written those that the piece has written.
	Marked, Written doubts.Set
}

// Total is the sum of a column over the compared rows, as they were and as they are after the piece.
type Total struct {
	Topic, Column string
	Before, After float64
}

// Kept describes rows that stay as they are, or stay absent, although they may be wrong.
type Kept struct {
	// Reason names no device, so that all devices share one entry.
	Reason reasons.Reason
	// Rows is 0 if neither the table nor the remaining input has a row in the range.
	Rows int64
	Ends windows.Span
	// Device is empty unless the reason concerns only one device.
	Device string
}
