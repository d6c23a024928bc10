package past

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// The defaults of Options.MaxMemory and Options.MaxDisk.
const (
	DefaultMaxMemory = 256 << 20
	DefaultMaxDisk   = 4 << 30
)

// The codes of warnings, besides those of package history.
const (
	// BadRecords means that some records, rows or values were not used as they were sent.
	BadRecords = "badRecords"
	// QueryWarning means that the query's text is valid but probably has a mistake.
	QueryWarning = "query"
)

// Options configure one run of a query.
type Options struct {
	Reader history.Reader
	// From and To limit the arrival time, in Unix milliseconds. From is included and To is not, except as edges.go says.
	From, To int64
	// Measured makes $time take the place of the arrival time, in the range and as the time of events.
	Measured bool
	// ByArrival makes the rows of windows in a topic go by their arrival time too, instead of their window's
	// time. It has no effect with Measured.
	ByArrival bool
	// FromCondition says that From was taken from a condition of the query. That condition then decides about the
	// records at From.
	FromCondition bool
	// AllVersions reads topics as plain records, including the rows that are replaced or withdrawn.
	AllVersions bool
	// Limit, if it is positive, limits the rows as TOP does. See Stats.Truncated.
	Limit int64
	// SkipDamaged turns a [*history.FileError] into a warning.
	SkipDamaged bool

	// Workers is how many parts are scanned at once; 0: GOMAXPROCS. A small MaxMemory allows fewer.
	Workers int
	// MaxMemory is in bytes; 0: DefaultMaxMemory. It does not include the buffers of [history.Part.Scan].
	MaxMemory int64
	// ScratchDir is created when the query first sorts on disk; "": the system's temporary folder.
	ScratchDir string
	// MaxDisk is in bytes; 0: DefaultMaxDisk.
	MaxDisk int64

	// Twin returns the binary [device.Twin] of a sender, or nil if the sender has no twin. Several
	// goroutines call it at once. If Twin is nil, no sender has a twin.
	Twin func(ctx context.Context, sender device.Ref) ([]byte, error)
	// Tags is like Twin, but also returns what is left of a deleted sender's twin. If it is nil, Twin stands in.
	Tags func(ctx context.Context, sender device.Ref) ([]byte, error)
	// Declared returns the fields of the device types, or the columns of the pipelines that write a topic. Those are
	// spelled right, so they cause no warning in a range without values. It may be nil.
	Declared func(source string) []sql.Column
	// OtherTypes returns the device types that have no field which the query reads, unless no type has one. The failures
	// of their drivers cause no warning. It may be nil.
	OtherTypes func(reads func(field string) bool) []string
	// Functions runs the JavaScript functions of [CompileOptions].
	Functions execution.FunctionEngine
	// Logger gets the stack of a panic; nil discards it.
	Logger *slog.Logger

	// Pace is called after each batch and after about a millisecond of other work, by several goroutines
	// at once. It may block to give the CPU to others, and an error ends the query. It may be nil.
	Pace func(ctx context.Context) error

	// The following functions are called by the goroutine that calls Run.

	// Row receives each row as a JSON object, which is valid only during the call. An error ends the query.
	Row func(row []byte) error
	// Values, unless it is nil, receives each row instead of Row. The query must not have a Star.
	Values func(row []windows.Value) error
	// Warn receives the warnings about the text and the range before the first row, and those about
	// skipped files, fields without a value and bad records later. It may be nil.
	Warn func(warning.Coded)
	// Progress is called after each part, and ten times a second while Run waits for a part. It may be nil.
	Progress func(Progress)

	now         windows.Tick // see Query.now
	replay      *replay      // nil unless a [Pipeline] runs
	explanation *explanation // nil without EXPLAIN
}

func (o *Options) setDefaults() {
	o.MaxMemory, o.MaxDisk = cmp.Or(o.MaxMemory, DefaultMaxMemory), cmp.Or(o.MaxDisk, DefaultMaxDisk)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
}

// Progress says how many records a query has read. Total is an upper estimate. When a query succeeds,
// the last report has Read equal to Total.
type Progress struct{ Read, Total int64 }

// Stats describe a run, even one that has failed.
type Stats struct {
	Records      int64 // that were read
	Rows         int64 // that were emitted
	BadRecords   int64 // events and rows that could not be processed
	SpilledBytes int64 // the greatest size of the scratch file
	Truncated    bool  // Options.Limit has cut off rows
	ByWindow     bool  // the range has selected the rows of a topic by their windows

	// SoFar covers the periods of the open windows whose rows have passed WHERE. It is empty if there are none.
	SoFar windows.Span
	// Doubts has the periods of the doubtful windows about which the query has warned.
	Doubts []doubts.Period
}

// MemoryError reports that a query needs more memory than it may use.
type MemoryError struct {
	Limit  int64  // in bytes
	Needs  string // what takes the memory
	Advice string
}

func (e *MemoryError) Error() string {
	return fmt.Sprintf("the query needs too much memory for %s (its limit is %s in all); %s", e.Needs, sizeText(e.Limit), e.Advice)
}

// DiskError reports that a query needs more disk space for sorting than it may use.
type DiskError struct {
	Limit int64 // in bytes
}

func (e *DiskError) Error() string {
	return fmt.Sprintf("the query needs more than its limit of %s of disk space for sorting; choose a shorter time range, add a condition to WHERE, select fewer columns, or add TOP", sizeText(e.Limit))
}

func sizeText(bytes int64) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

// shares divides the memory of a query. No share depends on the number of workers, so that number has no
// effect on when partial results are cut off, and therefore none on the last digits of sums.
type shares struct {
	state   int64 // groups and the rows that operators keep
	blocks  int64 // sorted blocks that need not go to disk
	twins   int64
	births  int64 // of Sparkplug
	buffer  int   // of one worker, and of each sorter of the run's own goroutine
	workers int   // together they have a quarter of the memory
	large   int   // workers that may parse a large event at once
}

const (
	// workerBytes is the least that a worker is reckoned to need, with the buffers that decode payloads.
	workerBytes = 4 << 20
	// largeEvent is the size from which an event counts as large. Parsed, an event can take 30 times its
	// size, which is largeEventBytes for the largest event.
	largeEvent      = 64 << 10
	largeEventBytes = 32 << 20
)

func sharesOf(o *Options) shares {
	m := o.MaxMemory
	buffer := min(max(m/32, 4<<10), 8<<20)
	return shares{
		state: m / 2, blocks: m / 16, twins: m / 16, births: m / 16, buffer: int(buffer),
		workers: min(cmp.Or(max(o.Workers, 0), runtime.GOMAXPROCS(0)), int(max(m/4/max(buffer, workerBytes), 1))),
		large:   int(max(m/4/largeEventBytes, 1)),
	}
}
