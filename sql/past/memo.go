package past

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// shortRange is the longest range for which a memo is not worth its additional snapshots.
const shortRange = 10 * time.Minute

// Memo lets a query that runs again and again, over a range that moves forward, read only what is new.
// It belongs to one query text with its variables, its limit and its reader, and to one run at a time.
// A run that fails leaves a valid memo, with the work that the run has finished.
//
// # Steps
//
//  1. The run opens its whole range as usual, which gives it the warnings and the bounds of the parts.
//  2. The range is divided into periods of arrival: see [sectionsOf]. For each period, the memo keeps the sorted
//     runs that the workers have made of the period's messages, such as partial aggregates.
//  3. A kept period takes the place of its parts. Only the other periods are read.
//
// The rest of the query then works as always. The rows are those of a run without a memo, because they do
// not depend on how the messages are divided into parts. Only the last digits of a sum of floats can
// differ, as they can after a merge of files.
//
// # Changes of the past
//
//   - A period ends before Settled, so no new message arrives in it. A late upload is a new message.
//   - A period that consists of whole parts is read again when their number of rows changes.
//   - Any other period is dropped when its parts are gone, when the snapshot's warnings change, as they do
//     when messages expire, and after [Memo.Doubt].
//   - The owner must drop the memo after an import or a deletion, or when the reader shows other devices.
//   - Topics are always read, because their producers can date records back.
//
// Why not keep the result of each part: the start of a moving range cuts through a day's file, which would
// be read each time, and the parts of the log have no lasting identity.
type Memo struct {
	// MaxBytes limits [Memo.Size]. The periods that do not fit are read in each run.
	MaxBytes int
	// Settled is the arrival time before which all messages are readable, in Unix milliseconds. Set it
	// before each run.
	Settled int64

	periods  []*period
	warnings []warning.Coded     // of the previous run's snapshot
	seen     map[syntax.Pos]bool // seenFields.at, of all runs that have added to the periods
	doubted  bool
	complete bool
}

// Size returns about how many bytes the memo takes.
func (m *Memo) Size() (bytes int) {
	for _, p := range m.periods {
		bytes += p.bytes
	}
	return bytes
}

// Complete reports whether the last run has used the memo, and had room for all of its periods.
func (m *Memo) Complete() bool { return m.complete }

// Doubt makes the next run read the periods again whose changes the memo could have missed.
func (m *Memo) Doubt() { m.doubted = true }

// Refresh is like [Query.Run], but takes what it can from a memo, and adds to the memo. m may be nil.
func (q *Query) Refresh(ctx context.Context, o Options, m *Memo) (Stats, error) {
	if m == nil {
		return q.Run(ctx, o)
	}
	if m.complete = q.suitsMemo() && o.To-o.From > shortRange.Milliseconds(); !m.complete {
		m.periods = nil
		return q.Run(ctx, o)
	}
	f := &refresh{memo: m, periodOf: map[*part]*period{}}
	defer f.close()
	return q.runWith(ctx, o, f)
}

// suitsMemo reports whether what a worker makes of a message depends on that message alone.
func (q *Query) suitsMemo() bool {
	callsFunctions := slices.ContainsFunc(q.Outputs, func(out *sql.Query) bool { return len(out.UserFunctions()) > 0 })
	return slices.Contains(q.Sources, history.Devices) && q.readsBefore(history.Devices) == 0 &&
		!q.Staged && !q.ReadsClock && !q.ReadsTwin && !callsFunctions && len(q.references) == 0 && q.payload.IsJSON()
}

// refresh is the use of a memo in one run.
type refresh struct {
	memo *Memo
	// The filter and the warnings of the snapshot of the devices for the whole range.
	filter   history.Filter
	warnings []warning.Coded

	run       *run    // nil until plan is called
	whole     []*part // of that snapshot, in order
	parts     []*part // that the run processes
	periodOf  map[*part]*period
	snapshots []*history.Snapshot
	bytes     int // of the memo's periods, and of those that are being read
}

// opened notes a snapshot that the run has opened for its whole range. f may be nil.
func (f *refresh) opened(source string, filter history.Filter, s *history.Snapshot) {
	if f != nil && source == history.Devices {
		f.filter, f.warnings = filter, s.Warnings
	}
}

// close must be called after the run's workers have ended.
func (f *refresh) close() {
	for _, s := range f.snapshots {
		s.Close()
	}
	if f.run != nil {
		f.memo.seen = maps.Clone(f.run.seen.at)
	}
}
