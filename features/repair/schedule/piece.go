package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

const (
	// quickPiece is the duration below which the next piece may be longer. Neither it nor SlowPiece counts the overhead.
	quickPiece = 4 * time.Second
	// SlowPiece is the duration after which a piece is split, so that other work gets its turn.
	SlowPiece = 20 * time.Second
	// overheadStep is how much one piece can raise the estimate of the overhead, and maxOverhead limits that estimate.
	overheadStep, maxOverhead = time.Second, time.Minute
	// maxFailures is how often in a row a request may fail.
	maxFailures = 5
)

// Piece is the work of one scan.
type Piece struct {
	Ends    windows.Span // of the windows
	Devices []string     // sorted; nil for all devices
	Request *Request     // nil if marks have caused the piece
	// These fields describe the request. More says that the request goes on after Ends.
	DryRun, PresentTwins, Force, More bool
	Repair                            tables.Repair
	Counted                           windows.Tick // see [Request.Counted]
	Edited                            windows.Tick // see [tables.Piece]
	// Overhead is the time that a smaller piece would probably take too, such as for round trips to a slow log.
	Overhead time.Duration
}

// Careful reports whether the piece must keep the rows that it would withdraw, or in which it would empty a value.
func (p Piece) Careful() bool { return p.Repair == tables.Remedy && !p.Force }

// Long reports whether the piece should be split after [SlowPiece] and its overhead. Each part of a short piece
// would read almost as much as the whole piece.
func (p Piece) Long(plan Plan) bool {
	return p.length() > 2*max(windows.Hour, plan.Reach()) && p.severalWindows(plan)
}

func (p Piece) severalWindows(plan Plan) bool { return p.Ends.Has(plan.NextEnd(p.FirstEnd(plan))) }

// FirstEnd returns the end of the piece's first window.
func (p Piece) FirstEnd(plan Plan) windows.Tick { return plan.NextEnd(p.Ends.After) }

// length returns the time from the first to the last instant of the piece's ends.
func (p Piece) length() windows.Tick { return p.Ends.Last() - p.Ends.First() }

// hasOwnResult reports whether the piece counts for a user's request. Marks and [Ledger.Rest] count as
// automatic repairs.
func (p Piece) hasOwnResult() bool { return p.Request != nil && p.Request.ID != "" }

// size limits a piece. The cost of a range is unknown in advance, so the size follows the previous pieces.
type size struct {
	length  windows.Tick // 0 is a day
	devices int          // 0 is no limit

	overhead time.Duration // see [Piece.Overhead]
	shrunk   bool          // no piece has ended since the last split
}

// endsAfter returns the ends of the largest piece that begins after a time. Such a piece has at least one window.
func (s size) endsAfter(plan Plan, after windows.Tick) windows.Span {
	return windows.Span{After: after, Until: max(after+cmp.Or(s.length, windows.Day), plan.NextEnd(after))}
}

// shrink makes the next piece smaller than p, and reports whether that is possible.
func (s *size) shrink(plan Plan, p Piece) bool {
	switch {
	case p.severalWindows(plan):
		s.length = max(p.length()/4, 1)
	case len(p.Devices) > 1 && p.Request == nil:
		*s = size{length: 1, devices: len(p.Devices) / 2}
	default:
		return false
	}

	s.overhead, s.shrunk = 0, true
	return true
}

// measure estimates the overhead from the duration of a piece.
//
// One duration cannot tell overhead from work, but the next size can. So the first piece after a split counts
// as pure overhead, and the size doubles. If that was wrong, the larger piece takes longer, and the growth ends.
// Otherwise the estimate follows the quickest pieces. It rises slowly, in case the log has become slower.
func (s *size) measure(took time.Duration) {
	limit := s.overhead + overheadStep
	if s.shrunk {
		limit = took
	}
	s.overhead, s.shrunk = min(took, limit, maxOverhead), false
}

// grow allows pieces that are twice as large as p.
func (s *size) grow(plan Plan, p Piece) {
	s.length = max(cmp.Or(s.length, windows.Day), 2*(plan.NextEnd(p.Ends.Last())-p.Ends.First()))
	s.devices = min(2*s.devices, doubts.MaxEntries)
}

func (l *Ledger) sizeOf(p Piece) *size {
	if p.Request != nil {
		return &p.Request.size
	}
	return &l.size
}

// Next returns the piece to run now, if there is one. All windows that end by closed have their live rows.
// Marks and requests take turns. The caller must end a piece before it asks for the next.
func (l *Ledger) Next(plan Plan, closed windows.Tick, now time.Time) (Piece, bool) {
	l.beginRound(plan, closed, now)

	var ready []Piece
	if l.Round.hasClosed(closed) && !l.runsRemedy() {
		p := l.Round.oldest(plan, l.size)
		p.Ends = p.Ends.Common(windows.UpTo(closed))
		ready = append(ready, p)
	}
	for _, r := range l.unheld() {
		if p, due := l.nextPiece(plan, r, closed); due {
			ready = append(ready, p)
		}
	}
	if len(ready) == 0 {
		return Piece{}, false
	}

	l.turn++
	p := l.beforePins(plan, ready[l.turn%len(ready)])
	p.Overhead = l.sizeOf(p).overhead
	return p, true
}

// Count adds rows that a piece has written or compared to the piece's report.
func (l *Ledger) Count(p Piece, rows Result) {
	total := &l.Result
	if p.hasOwnResult() {
		total = &p.Request.Result
	}

	total.Added += rows.Added
	total.Changed += rows.Changed
	total.Withdrawn += rows.Withdrawn
	total.Unchanged += rows.Unchanged
	total.Incomplete += rows.Incomplete
	total.Emptied += rows.Emptied

	// The tables know what automatic repairs have kept.
	if p.hasOwnResult() {
		for _, k := range rows.Kept {
			total.Kept = withReport(total.Kept, k)
		}
	}
}

// Settle tells the tables what a piece has found, before [Ledger.Finish]. guards are those of the piece, by topic.
func (l *Ledger) Settle(plan Plan, p Piece, guards map[string]*tables.Guard, found map[string]recompute.Findings, now time.Time) {
	if p.DryRun {
		return
	}

	answered, others := l.Round.cut(plan, p.Ends.Last(), p.Devices)
	piece := tables.Piece{Repair: p.Repair, Devices: p.Devices, Pending: doubts.Set(answered), PresentTwins: p.PresentTwins, Edited: p.Edited}

	var uncomputed doubts.Set
	for topic, f := range found {
		l.pin(p, f.Computed)
		if t := l.Table(topic); t != nil && guards[topic] != nil {
			t.Settle(piece, guards[topic], f, windows.TickOf(now))
			uncomputed = slices.Concat(uncomputed, f.Kept.Where(needsNoConsent), f.Lacking)
		}
	}

	// An automatic repair notes in the table what it cannot compute either.
	if p.Repair == tables.Remedy {
		earlier := doubts.Set(answered).Within(windows.UpTo(p.Ends.After))
		l.Round = others.with(plan, slices.Concat(earlier, doubts.Set(answered).Common(uncomputed))...)
	}
}

func needsNoConsent(kept doubts.Entry) bool { return !kept.Obstacle.NeedsForce() }

// Finish removes a piece from the pending work.
func (l *Ledger) Finish(plan Plan, p Piece, took time.Duration, now time.Time) {
	s := l.sizeOf(p)
	s.measure(took)
	if took-s.overhead < quickPiece {
		s.grow(plan, p)
	}

	if r := p.Request; r != nil {
		r.Left.After = p.Ends.Last()
		r.failures = 0
		return
	}

	_, l.Round = l.Round.cut(plan, p.Ends.Last(), p.Devices)
	l.Repairs++
	l.Newest = now
}

// Split makes Next return a part of a piece that was too large or too slow. It returns false if the piece
// has no parts.
func (l *Ledger) Split(plan Plan, p Piece) bool { return l.sizeOf(p).shrink(plan, p) }

// Fail ends a piece whose computation has failed. Marks wait for the next round and its smaller pieces, so
// that one unreadable period does not block all others. A request fails after a few attempts.
func (l *Ledger) Fail(plan Plan, p Piece, cause string) {
	if r := p.Request; r != nil {
		r.failures++
		if r.failures >= maxFailures && r.State == pipelineapi.RepairRunning {
			r.fail(cause)
		}
		return
	}

	if p.Long(plan) {
		l.Split(plan, p)
	}

	var failed Set
	failed, l.Round = l.Round.cut(plan, p.Ends.Last(), p.Devices)
	l.Pending = l.Pending.with(plan, failed...)
}
