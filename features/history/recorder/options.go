package recorder

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/internal/commitgate"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// Source is a source that has a history.
type Source struct {
	Name string        // history.Devices, or a topic
	Keep time.Duration // 0 is no limit
	Mine bool          // this node should record the source

	// Mirror says that the source is a topic without a history, whose files only repeat the log: see mirror.go.
	Mirror bool
}

// Fault is a deliberate bug, with which a fault test shows that its checks work.
type Fault string

// The faults that can be planted.
const (
	NoFault       Fault = ""
	LoseRecord    Fault = "lose"   // each copy leaves out its first row
	RepeatRecords Fault = "repeat" // each copy writes its first row twice
)

// Options configure a [Recorder]. Log, Hub, Store and Sources are required.
type Options struct {
	Log   *eventlog.Log
	Hub   string // the hub's name
	Store *manifest.Store
	// Commits lets a backup hold back the manifests. It may be nil.
	Commits *commitgate.Gate
	// Sources returns all sources that have a history, including those that other nodes record. It is
	// called every few seconds, and from several goroutines.
	Sources func() []Source
	// Deleted returns the deletions of devices as far as this node knows them; nil means that there are none.
	Deleted func() (deletions.Set, error)
	// Declared returns the fields of all device types, or the typed columns of a topic's pipelines. It may be nil.
	Declared func(source string) []history.Field
	// Facts returns what the hub has noted about a source. It may be nil.
	Facts func(ctx context.Context, source string) (witness.Facts, error)
	// Announce is called at least once for each import, when the readers of all nodes can see its rows. imported is
	// the time of the import. Announce may be nil.
	Announce func(ctx context.Context, request string, imported int64, spans []DeviceSpan) error
	// IsWanted reports false for a request that has been abandoned: see [Recorder.Abandon]. It may be nil.
	IsWanted func(request string) bool
	// Overlay corrects the messages that were read again before the history began. It may be nil.
	Overlay history.Overlay
	// MaxBytes limits the files of all sources together; 0 is no limit.
	MaxBytes int64
	// Shared says that other nodes read the files too.
	Shared bool
	// BufferBytes limits the rows that are held in memory for one file; 0 is 16 MiB.
	BufferBytes int64
	Logger      *slog.Logger          // nil discards
	Registerer  prometheus.Registerer // nil registers nothing

	// The remaining options are for tests and benchmarks.

	// Interval is the longest time between two copies of a source; 0 is 5 minutes.
	Interval time.Duration
	// Hour and Day are the periods by which files are merged; 0 is an hour and a day.
	Hour, Day time.Duration
	// Grace is how long a replaced file stays for readers on other nodes; 0 is 15 minutes if Shared
	// is set, and no time otherwise.
	Grace time.Duration
	// Now returns the time, with a monotonic reading if the clock can be set; nil is the log's clock.
	Now   func() time.Time
	Fault Fault
	// Step is called between the durable effects of the work "copy", "merge" or "remove", so that a
	// test can stop the node there. The steps are "begin", "written" (a file is stored), "committed"
	// (the manifest is not yet published), "removed" and "end". Step may be nil, and may block.
	Step func(work, step string)

	buffers *rowfile.SpareBuffers // for all sources
}

const (
	// maxPoll is the time between two looks at the ends of the topics.
	maxPoll = 5 * time.Second
	// maxRetryDelay is the longest wait after a failure.
	maxRetryDelay = time.Minute
	// maxFanIn is how many files one merge reads. Each takes about 1 MiB of memory.
	maxFanIn = 32
	// maxFiles limits the files of one source, and so the size of its manifest.
	maxFiles = 10_000
)

func (o Options) withDefaults() Options {
	o.buffers = new(rowfile.SpareBuffers)
	o.MaxBytes = cmp.Or(o.MaxBytes, math.MaxInt64)
	// Even rows that cannot be compressed must make a file that is a small part of the limit.
	o.BufferBytes = min(cmp.Or(o.BufferBytes, 16<<20), max(o.MaxBytes/8, 16<<10))
	o.Interval, o.Hour, o.Day = cmp.Or(o.Interval, 5*time.Minute), cmp.Or(o.Hour, time.Hour), cmp.Or(o.Day, 24*time.Hour)
	if o.Shared {
		o.Grace = cmp.Or(o.Grace, 15*time.Minute)
	}
	if o.Deleted == nil {
		o.Deleted = func() (deletions.Set, error) { return deletions.Set{}, nil }
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return o
}

func (o *Options) poll() time.Duration { return min(maxPoll, o.Interval) }

// mergedBytes limits the inputs of a merge, so that deleting one file never takes much of the history.
func (o *Options) mergedBytes() int64 { return min(o.MaxBytes/16, 512<<20) }

// now returns the time for measuring intervals, and the time that compares with the timestamps of
// records, in Unix milliseconds.
func (o *Options) now() (at time.Time, stamp int64) {
	if o.Now != nil {
		at = o.Now()
		return at, at.UnixMilli()
	}
	at, stamped := o.Log.Now()
	return at, stamped.UnixMilli()
}

// floor returns the start of the period in which a time lies.
func floor(ms int64, period time.Duration) int64 { return ms - ms%period.Milliseconds() }

// dateOf returns the time by which a file is ordered and expires. That is the time of its newest row,
// unless a producer gave the row a timestamp outside the file's day. For imported rows, it is the time
// of their import.
func (o *Options) dateOf(f *manifest.File) int64 {
	if f.Imported != 0 {
		return f.Imported
	}
	if f.ByPeriod { // the rows of any day can be written at any time
		return f.MaxTime
	}
	return min(max(f.MaxTime, f.Day), f.Day+o.Day.Milliseconds()-1)
}
