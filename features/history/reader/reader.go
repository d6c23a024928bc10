package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// manifestTimeout is how long a query waits for a location that does not answer.
const manifestTimeout = 15 * time.Second

// Options configure a [Reader]. At least one of Log and Store is required.
type Options struct {
	Log   *eventlog.Log   // if nil, only files are read
	Hub   string          // the hub's name
	Store *manifest.Store // if nil, only the log is read
	// HasHistory reports whether a source's files are to be read. If it is nil, any files are read.
	HasHistory func(ctx context.Context, source string) (bool, error)
	// HasMirror reports whether a topic without a history may have a mirror: see mirror.go. It may be nil.
	HasMirror func(topic string) bool

	// OnMirrorDamage is OnDamage for the files of a mirror.
	OnMirrorDamage func(topic string)

	// OnDamage is called when a query finds that a file of the history is missing or damaged, and may set the
	// error's advice. It may be nil, and may be called from several goroutines.
	OnDamage func(source string, e *history.FileError)
	// Vanished reports whether a source without a manifest has had files at the location. It may be nil.
	Vanished func(ctx context.Context, source string) (bool, error)
	// Facts returns what the hub has noted about a source, and Setback returns the period whose records the log
	// has lost in its last setback. Either may be nil.
	Facts   func(ctx context.Context, source string) (witness.Facts, error)
	Setback func() windows.Span
	// Overlay corrects the readings in the device log. It may be nil.
	Overlay history.Overlay
	// Corrections returns the owner's corrections of readings. It may be nil, and must not wait for the log.
	Corrections func() (corrections.Set, error)
	// QuickTimeout is how long a query waits for the location if the log covers the query's range. With 0,
	// such a query waits as long as any other.
	QuickTimeout time.Duration
	// CacheBytes limits the memory of cached footers; 0 is 16 MiB.
	CacheBytes int64
}

// Reader implements [history.Reader]. It is safe for concurrent use, and holds no file open between
// scans. Each running scan holds a few MiB, so the caller must limit their number.
type Reader struct {
	o       Options
	footers *footerCache
	labels  labelCache
	buffers rowfile.Buffers
}

var _ history.Reader = (*Reader)(nil)

// New returns a reader. It does no I/O.
func New(o Options) *Reader {
	return &Reader{o: o, footers: newFooterCache(cmp.Or(o.CacheBytes, 16<<20))}
}

// Open implements [history.Reader]. If the source has neither a topic nor files, the error wraps
// [eventlog.ErrNoTopic].
func (r *Reader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	q := &query{Reader: r, source: source, filter: f}
	snapshot := &history.Snapshot{Losses: q.losses, Close: func() {}}
	hasHistory, err := r.hasHistory(ctx, source)
	if err != nil {
		return nil, err
	}
	switch {
	case f.WholeLog:
	case hasHistory:
		q.pin = r.o.Store.Pin(source)
		snapshot.Close = q.pin.Release
	case r.o.HasMirror != nil && r.o.HasMirror(source):
		q.mirrorPin = r.o.Store.Pin(source)
		snapshot.Close = q.mirrorPin.Release
	}
	if err := q.fill(ctx, snapshot); err != nil {
		snapshot.Close()
		return nil, fmt.Errorf("cannot read the past of %s: %w", source, err)
	}
	sortParts(snapshot.Parts)
	return snapshot, nil
}

// hasHistory reports whether the files of a source are to be read.
func (r *Reader) hasHistory(ctx context.Context, source string) (bool, error) {
	if r.o.Store == nil || r.o.HasHistory == nil {
		return r.o.Store != nil, nil
	}
	has, err := r.o.HasHistory(ctx, source)
	return has && err == nil, err
}

func sortParts(parts []history.Part) {
	slices.SortStableFunc(parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
}

// query is what the parts of a snapshot share.
type query struct {
	*Reader
	source string
	filter history.Filter
	pin    *manifest.Pin // nil if the source has no history

	mirrorPin *manifest.Pin      // takes the place of pin if the source has a mirror
	mirror    *manifest.Manifest // nil unless the files of a mirror are read; manifest is then nil

	corrected corrections.Set

	manifest   *manifest.Manifest // nil if no files are read
	unreadable error              // why the manifest could not be loaded
	timedOut   bool               // the location did not answer in time
	vanished   bool               // the source has had files that are not at the location
	view       *logsource.View    // nil if the log is not read
	resumed    logsource.Resumed
	labeledLog bool         // a survey of the log has met a row with a label
	fromLog    windows.Span // in which the log is read in place of the files
	failures   failures
}

// locateOnce finds the manifest and the ends of the log, or takes those of the filter's moment.
func (q *query) locateOnce(ctx context.Context) error {
	moment := q.filter.Moment
	if first, ok := moment.State(q.source).(*query); ok {
		q.manifest, q.view, q.resumed, q.corrected = first.manifest, first.view, first.resumed, first.corrected
		q.mirror = first.mirror
		return nil
	}

	// The corrections come first, so that the manifest has the files of each correction that counts as filed.
	if err := q.loadCorrections(); err != nil {
		return err
	}
	err := q.locate(ctx, cmp.Or(q.o.QuickTimeout, manifestTimeout))
	if q.timedOut && q.o.QuickTimeout > 0 && (err != nil || !q.logCovers(ctx)) {
		err = q.locate(ctx, manifestTimeout-q.o.QuickTimeout)
	}
	if err != nil || moment == nil || q.unreadable != nil {
		return err
	}
	release := func() {}
	if m := q.listing(); m != nil {
		pin := q.o.Store.Pin(q.source)
		pin.Narrow(m.Files)
		release = pin.Release
	}
	moment.Keep(q.source, q, release)
	return nil
}

func (q *query) fill(ctx context.Context, s *history.Snapshot) error {
	err := q.locateOnce(ctx)
	if err != nil {
		return err
	}
	var files []manifest.File
	if q.manifest != nil {
		files, q.vanished = filesFor(q.manifest, q.filter), q.manifest.Restarted > 0
		s.Imports = q.manifest.Imports
	} else if q.pin != nil && q.unreadable == nil && q.o.Vanished != nil {
		q.vanished, _ = q.o.Vanished(ctx, q.source) // the answer only changes the text of a warning
	}
	if q.mirror != nil {
		files = filesFor(q.mirror, q.filter)
	}
	if pin := cmp.Or(q.pin, q.mirrorPin); pin != nil {
		pin.Narrow(files)
	}
	if q.filter.OnlyImported {
		s.Parts = q.importedParts(ctx, files)
		return cmp.Or(q.unreadable, ctx.Err())
	}
	var begin manifest.Begin
	if s.Parts, begin, err = q.copiedParts(ctx); err != nil {
		return err
	}
	s.Parts = append(s.Parts, q.importedParts(ctx, files)...)
	if q.mirror != nil {
		s.Parts = q.fileParts(ctx, files, q.filter)
	}
	if q.view != nil {
		parts, logBegin, err := q.logParts(ctx, nil)
		if err != nil {
			return err
		}
		if s.Parts = append(s.Parts, parts...); q.manifest == nil {
			begin = logBegin
		}
		for _, p := range s.Parts {
			if begin.Cause == manifest.NothingOlder && !q.view.Devices { // a producer may have dated records back
				begin.Time = min(begin.Time, p.Info().MinTime)
			}
		}
	}
	s.Labeled = !q.filter.Table.IsZero() && (q.filter.Table.IsTable || q.hasLabels(s.Parts))
	switch {
	case q.unreadable == nil && s.Labeled:
		s.Warnings = q.tableWarnings(q.sinceExpiry(ctx, begin))
	case q.unreadable == nil && !q.filter.Table.IsZero(): // such as a result topic that has no row at present
		s.Warnings = q.warnings(q.sinceExpiry(ctx, begin))
	case q.unreadable == nil:
		s.Warnings = q.warningsWithImports(begin)
	case q.filter.From < begin.Time:
		// The log answers a recent range alone. Any other range needs the files.
		info := history.PartInfo{MinTime: q.filter.From, MaxTime: min(begin.Time, q.filter.To) - 1}
		info.Labels.Unlabeled = 1 // a reader of tables would skip a part without records
		s.Parts = append(s.Parts, failedPart{info, q.unreadable})
	case q.timedOut:
		s.Warnings = []warning.Coded{{Code: history.Gap, Message: "the history's location does not answer, so the query read only the log; records that only the history has are missing"}}
	}
	return ctx.Err()
}

// logCovers reports whether the log is known to reach back to the start of the range.
func (q *query) logCovers(ctx context.Context) bool {
	begin, _, err := q.view.Begin(ctx, q.partitions())
	return err == nil && q.filter.From >= begin.Time
}

// locate loads the manifest, and then looks at the log. In the other order, the manifest could have
// records beyond the ends that were seen.
func (q *query) locate(ctx context.Context, timeout time.Duration) error {
	for try := 0; ; try++ {
		if q.pin != nil {
			limited, cancel := context.WithTimeout(ctx, timeout)
			q.manifest, q.unreadable = q.loadManifest(limited)
			q.timedOut = q.unreadable != nil && limited.Err() != nil
			cancel()
		}
		q.findMirror(ctx)
		q.view, q.resumed = nil, logsource.Resumed{}
		if q.manifest != nil {
			q.resumed.Begin = q.manifest.Begin
		}
		if q.o.Log == nil {
			return q.unreadable
		}
		_, now := q.o.Log.Now()
		view, err := logsource.Look(ctx, q.o.Log, q.o.Hub, q.source, now.UnixMilli())
		if errors.Is(err, eventlog.ErrNoTopic) && (q.manifest != nil || q.unreadable != nil) {
			return q.unreadable
		}
		if err != nil {
			return err
		}

		q.view = view
		if q.manifest == nil {
			return q.checkMirror(ctx)
		}
		// If the log has passed the manifest, a newer manifest may have the missing records.
		if q.resumed, err = view.Resume(ctx, q.manifest, false); err != nil || q.resumed.Lost == 0 || try == 2 {
			return err
		}
	}
}

// loadManifest returns nil if the source's history has not begun.
func (q *query) loadManifest(ctx context.Context) (*manifest.Manifest, error) {
	ctx, cancel := context.WithTimeout(ctx, manifestTimeout)
	defer cancel()
	m, _, err := q.o.Store.Load(ctx, q.source)
	if m == nil && err == nil {
		return nil, q.o.Store.CheckEmpty(ctx, q.source, "")
	}
	if m == nil || len(m.Positions) == 0 && len(m.Files) == 0 {
		return nil, err
	}
	return m, nil
}

func filesFor(m *manifest.Manifest, filter history.Filter) (files []manifest.File) {
	if m.Source != history.Devices { // in a topic, $time can be a member of the payload
		filter.Measured = windows.Span{}
	}
	for _, f := range m.Files {
		if !filter.OnlyLog && mayHave(&f, filter) {
			files = append(files, f)
		}
	}
	return files
}

// noBegin is a begin that lies before every range.
var noBegin = manifest.Begin{Time: math.MinInt64}

// failedPart stands for rows that cannot be read.
type failedPart struct {
	info history.PartInfo
	err  error
}

func (p failedPart) Info() history.PartInfo { return p.info }

func (p failedPart) Scan(context.Context, func(*history.Batch) error) error { return p.err }
