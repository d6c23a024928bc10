package recompute

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// obstacle is a reason not to repair some rows of an output.
type obstacle struct {
	cause
	ends   windows.Span
	device string // "": any device
	// For laterLoss: the lost records could be read only in this period, in Unix milliseconds.
	readable windows.Span
}

// cause is what the obstacles have in common that can be merged.
type cause struct {
	kind   obstacleKind
	reason string
	// For laterLoss: a live row can have counted a record that arrived long after its event time.
	countedLive bool
}

type obstacleKind uint8

const (
	// missingInput forbids any change.
	missingInput obstacleKind = iota
	// laterLoss stands for lost records that arrived after the windows had closed. Any of them can have been a
	// late reading. That forbids a change only if the written row can have counted the reading, because otherwise
	// one gap would end all repairs of the time before it.
	laterLoss
	// earlierRow forbids adding a row, which would double a row that it cannot replace.
	earlierRow
	// lostRows stands for a restore or a setback, which loses late readings together with the rows that have
	// counted them. A sink may still have those rows. So a row is written as incomplete, which fills the table
	// but replaces no complete row in the sink. If the table has a complete row, laterLoss decides.
	lostRows
	// incompleteSource passes lostRows down a chain. It also forbids changing a complete row.
	incompleteSource
)

func (o *obstacle) makesIncomplete() bool { return o.kind == lostRows || o.kind == incompleteSource }

// mayBeCountedIn reports whether the obstacle is a later loss of records that a row, which may be nil, can have counted.
func (o *obstacle) mayBeCountedIn(written *row) bool {
	switch {
	case o.kind != laterLoss || written == nil:
		return false
	case written.label.Repaired: // its version is a time from before the repair began to read
		return written.arrival >= o.readable.FromMillis() && int64(written.label.Version/1000) < o.readable.ToMillis()
	}
	return (o.countedLive || written.label.Revision > 0) && written.arrival >= o.readable.FromMillis()
}

// obstacles is a bounded set. When it is full, obstacles become wider; none is dropped.
type obstacles struct {
	all        []obstacle // for the rows that can depend on any device
	byDevice   map[string][]obstacle
	maxDevices int
}

// maxListed is the length of a list from which an obstacle is merged with any other of its cause.
const maxListed = 16

// add adds an obstacle of an output, if the obstacle concerns some of the given ends.
func (out *output) add(o obstacle, within windows.Span) {
	s, grid := &out.obstacles, out.grid
	ends := o.ends.Common(within)
	if ends.IsEmpty() || grid.EndFrom(ends.First()) > ends.Last() {
		return
	}
	o.ends, o.device = windows.Between(grid.EndFrom(ends.First()), grid.PreviousEnd(grid.EndFrom(ends.End()))), strings.Clone(o.device)
	s.all = merge(s.all, o, grid)
	if s.byDevice[o.device] == nil && len(s.byDevice) >= s.maxDevices {
		o.device = ""
	}
	s.byDevice[o.device] = merge(s.byDevice[o.device], o, grid)
}

func merge(list []obstacle, o obstacle, grid *windows.Window) []obstacle {
	near := windows.Between(grid.PreviousEnd(o.ends.First()), grid.NextEnd(o.ends.Last()))
	at := slices.IndexFunc(list, func(known obstacle) bool {
		return known.cause == o.cause && (len(list) >= maxListed || (known.readable == o.readable && known.ends.Overlaps(near)))
	})
	if at < 0 {
		return append(list, o)
	}
	known := &list[at]
	known.ends, known.readable = known.ends.Join(o.ends), known.readable.Join(o.readable)
	if known.device != o.device {
		known.device = ""
	}
	return list
}

// find returns an obstacle that applies to the rows of a device, or of any device if that is "". It returns nil
// if there is none.
func (s *obstacles) find(device string, ends windows.Span, applies func(*obstacle) bool) *obstacle {
	lists := [2][]obstacle{s.all}
	if device != "" {
		lists = [2][]obstacle{s.byDevice[""], s.byDevice[device]}
	}
	for _, list := range lists {
		for i := range list {
			if o := &list[i]; o.ends.Overlaps(ends) && applies(o) {
				return o
			}
		}
	}
	return nil
}

// noteDoubt makes obstacles of input that could not be processed.
func (r *repair) noteDoubt(d past.Doubt) {
	why := cause{reason: d.Reason}
	if d.Lasting {
		why.kind = incompleteSource
	}
	for _, out := range r.outputs {
		ends := out.query.Affected(d.Times)
		if d.Leaf == nil { // the row can be that of the last step
			ends = ends.Join(d.Times)
		} else if !slices.Contains(out.leaves, d.Leaf) {
			continue
		}
		out.add(obstacle{cause: why, ends: ends, device: d.Device}, r.ends)
	}
}

// noteLoss makes obstacles of records that a source has lost.
func (r *repair) noteLoss(source string, loss history.Loss) {
	if loss.Device != "" && !r.wants(loss.Device) {
		return
	}
	loss.Arrived = loss.Arrived.WithToMillis(min(loss.Arrived.ToMillis(), windows.MaxTick.Millis()))
	for _, out := range r.outputs {
		senders, limited := sql.Senders(out.query.Parts())
		if source == history.Devices && loss.Device != "" && limited && !slices.Contains(senders, loss.Device) {
			continue
		}
		for _, leaf := range out.leaves {
			if leaf.Source == source {
				r.noteLossOfLeaf(out, leaf, loss)
			}
		}
	}
}

func (r *repair) noteLossOfLeaf(out *output, leaf *sql.Query, loss history.Loss) {
	if _, refillable := r.o.Refills[leaf.Source]; refillable && loss.Reason == history.LostWithTopic {
		r.noteHole(out, Hole{leaf.Source, windows.MinTick, tickOf(loss.Arrived.ToMillis()) + r.definition.Early, loss.Arrived.ToMillis()})
		return
	}
	d, o := &r.definition, obstacle{cause: cause{reason: string(loss.Reason)}, device: loss.Device}
	add := func(late, early windows.Tick) {
		events := loss.EventTimes(leaf.TimedByMeasurement(), late.Millis(), early.Millis())
		o.ends = out.query.Affected(windows.Between(tickOf(events.FromMillis()), tickOf(events.ToMillis())-1))
		out.add(o, r.ends)
	}
	if leaf.Timestamp == nil {
		add(0, 0)
		return
	}
	uncertain := out.query.Affected(windows.Between(tickOf(loss.Arrived.FromMillis())-d.Repair, tickOf(loss.Arrived.FromMillis())))
	tookRows := loss.GoneBy != 0 && loss.Device == "" && d.Repair > 0
	if tookRows {
		o.reason += "; repaired rows before that time lack any late readings among the lost records, so added rows are marked as incomplete"
	}
	add(d.Late, d.Early)
	if tookRows && uncertain.Overlaps(r.ends) {
		r.gapsAfter = append(r.gapsAfter, o)
		out.add(obstacle{cause: cause{kind: lostRows, reason: string(loss.Reason)}, ends: uncertain}, r.ends)
	}
	// The reader of a chain waits for its writer, however long that takes.
	o.kind, o.countedLive = laterLoss, !leaf.FromDevices || d.OnLate == "accept"
	o.reason = string(loss.Reason) + ", and the rows may have counted late readings among the lost records"
	o.readable = windows.SpanOfMillis(loss.Arrived.FromMillis(), cmp.Or(loss.GoneBy, math.MaxInt64))
	add(windows.MaxSpan, 0)
}

// tickOf converts Unix milliseconds, which may lie beyond the range of datetimes.
func tickOf(ms int64) windows.Tick {
	return windows.TickOfMillis(min(max(ms, windows.MinTick.Millis()), windows.MaxTick.Millis()))
}

// keep reports rows that an obstacle has kept from being repaired.
func (r *repair) keep(o *obstacle, ends windows.Span, rows int64) {
	at := slices.IndexFunc(r.outcome.Kept, func(k Kept) bool { return k.Reason == o.reason })
	if at < 0 {
		r.outcome.Kept = append(r.outcome.Kept, Kept{Reason: o.reason, Rows: rows, FirstEnd: ends.First(), LastEnd: ends.Last(), Device: o.device})
		return
	}
	k := &r.outcome.Kept[at]
	k.Rows, k.FirstEnd, k.LastEnd = k.Rows+rows, min(k.FirstEnd, ends.First()), max(k.LastEnd, ends.Last())
	if k.Device != o.device {
		k.Device = ""
	}
}

// reportUnmet also reports the missing input of windows that have no rows, because that input could have made some.
func (r *repair) reportUnmet() {
	if r.outcome.Added+r.outcome.Changed+r.outcome.Withdrawn > 0 {
		for _, o := range r.gapsAfter {
			r.keep(&o, o.ends, 0)
		}
	}
	for _, out := range r.outputs {
		for _, o := range out.obstacles.all {
			if o.kind == missingInput {
				r.keep(&o, o.ends, 0)
			}
		}
		for _, o := range slices.Concat(slices.Collect(maps.Values(out.obstacles.byDevice))...) {
			if strings.HasPrefix(o.reason, NeedsReread) {
				r.outcome.Outdated = append(r.outcome.Outdated, Kept{Device: o.device, FirstEnd: o.ends.First(), LastEnd: o.ends.Last()})
			}
		}
	}
}
