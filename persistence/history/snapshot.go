package history

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Devices is the name of the source that has the telemetry of all devices. Any other source is a topic.
const Devices = "devices"

// Filter selects rows and columns.
type Filter struct {
	// From and To limit the arrival time, in Unix milliseconds. From is included and To is not.
	From, To int64
	// Keys are the device IDs or record keys to read, in ascending order. Nil means all.
	Keys []string
	// Columns are those that the caller needs. A batch may have more.
	Columns Columns
	// SampledProperties says that the caller needs the properties of only some rows. The log then leaves them out
	// of most rows of a large part, because converting them takes longer than a simple query.
	SampledProperties bool
	// Measured, unless it is zero, says that the caller wants only the readings with these times of
	// measurement. The reader may then skip files, but the caller must still select the readings.
	Measured windows.Span
	// OnlyImported leaves out the rows that came through the log. The snapshot then has only its parts.
	OnlyImported bool
	// WarnsOnlyOfLosses leaves out the warning [BeginsLater] if the source has never had older records.
	WarnsOnlyOfLosses bool
	// OnlyLog leaves out the rows that queries read from files.
	OnlyLog bool
	// WholeLog reads as if the history were off, so the log also gives the rows that files have.
	WholeLog bool
	// Paged says that the caller also accepts batches with a [Page], which the files with columns for fields
	// then give. Fields are the paths of the payload's members that the caller reads from a page.
	Paged  bool
	Fields [][]string
	// Table, unless it is zero, selects the rows of windows in a topic.
	Table TableFilter
	// Present is nil unless the filter has a Table, and the caller also wants the rows of open windows.
	Present *Present
	// Moment, unless it is nil, takes the place of the time of [Reader.Open].
	Moment *Moment
}

// Arrived returns the arrival times that the filter selects.
func (f Filter) Arrived() windows.Span { return windows.SpanOfMillis(f.From, f.To) }

// Reader reads the past of a source.
type Reader interface {
	// Open returns the rows that match the filter and are committed at the time of the call. The
	// caller must close the snapshot.
	Open(ctx context.Context, source string, f Filter) (*Snapshot, error)
}

// Snapshot is a fixed set of rows. Each row is in exactly one part, whatever is written or merged
// while the snapshot is open.
type Snapshot struct {
	// Parts are in ascending order of [PartInfo.MinTime]. Their time ranges may overlap.
	Parts []Part
	// Warnings say which parts of the requested range the snapshot does not cover.
	Warnings []warning.Coded
	// Findings returns the warnings about the rows that the scans have read. It may be nil.
	Findings func() []warning.Coded
	// Imports describes the imports of the rows. The caller must not change it.
	Imports Imports
	// Labeled says that a filter with a Table has met rows with a label, even if it selects none of them.
	Labeled bool
	// Open is zero unless the filter has a Present.
	Open OpenWindows
	// Doubts has the doubtful windows of a result topic. Only the readers of users set it.
	Doubts doubts.Table
	// Losses returns what the source has lost of the filter's keys. It may leave out the losses that end before
	// the filter's range. Call it after the scans and before Close, because retention goes on during a scan.
	// It is nil for a source that is not stored, such as the table of twins.
	Losses func(ctx context.Context) ([]Loss, error)
	// Close releases the files of the snapshot. It is never nil.
	Close func()
}

// Part is a file, a piece of a file, or a range of one partition of the log. Several goroutines may
// scan parts at the same time, and a part may be scanned more than once.
type Part interface {
	Info() PartInfo
	// Scan calls visit with the rows that match the filter, and stops at the first error. The rows of
	// one key are in the order of their arrival. If a file is missing or damaged, the error is a
	// [*FileError].
	Scan(ctx context.Context, visit func(*Batch) error) error
}

// PartInfo describes a part before it is read.
type PartInfo struct {
	// No row of the part arrived before MinTime or after MaxTime.
	MinTime, MaxTime int64
	// Rows is at least the number of rows that match. It serves to report progress.
	Rows int64
	// Measured has the times of measurement of a device's messages. It is zero if they are unknown.
	Measured windows.Span
	// File is the name of the part's file, or empty if the part is not in a file. Paged says that it gives pages.
	File  string
	Paged bool

	// The following fields are set only for a filter with a Table. InLog is also set for the device log.

	// Labels covers at least the rows that a scan gives.
	Labels newest.Summary

	// Periods and Current are zero unless the part is a whole file that is filed by its windows.
	Periods Periods
	Current Currency
	// InLog says that the part is a range of one partition, and that its batches have offsets.
	InLog bool
	// Open says that the part has the rows of open windows, of which no other part has a version.
	Open bool
	// Imported is when the rows were imported, or 0 if they came through the log.
	Imported int64
}

// Arrived returns the times at which the part's rows can have arrived.
func (p PartInfo) Arrived() windows.Span { return windows.BetweenMillis(p.MinTime, p.MaxTime) }

// The codes of warnings.
const (
	// BeginsLater means that the range begins before the oldest data that the hub has.
	BeginsLater = "beginsLater"
	// Gap means that the log deleted records before they were copied to the history.
	Gap = "gap"
	// HeldBack means that an open transaction hides the newest records of the source, or of its input.
	HeldBack = "heldBack"
	// OpenRows means that a table lacks the rows of some open windows, although its pipeline has the setting so_far.
	OpenRows = "openRows"
	// OtherGrouping means that a topic's rows are tied to a tag which does not define the group of the limited user.
	OtherGrouping = "otherGrouping"
	// SkippedFile means that a missing or damaged file was skipped at the user's request.
	SkippedFile = "skippedFile"
	// UnfitValues means that a query has read the last good value of a field whose newest reading is unfit.
	UnfitValues = "unfitValues"
	// StaleValues means that a query has read a latest value that is older than its field's stale_after.
	StaleValues = "staleValues"
)

// FileError reports that a file of the history is missing or damaged.
type FileError struct {
	Name string // the file's path or URL
	Err  error
	// Advice says how to get the file back or to do without it. It may be empty, and has no path.
	Advice string
}

func (e *FileError) Error() string {
	return fmt.Sprintf("cannot read the history file %s: %v", e.Name, e.Err)
}

func (e *FileError) Unwrap() error { return e.Err }
