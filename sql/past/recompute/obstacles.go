package recompute

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// obstacle is a reason not to repair some rows of an output.
type obstacle struct {
	cause
	ends   windows.Span
	device string // "": any device
	// For laterLoss: the lost records could be read only in this span.
	readable windows.Span
}

// cause is what the obstacles have in common that can be merged.
type cause struct {
	kind   obstacleKind
	reason reasons.Reason
	// For laterLoss: a live row can have counted a record that arrived long after its event time.
	countedLive bool
}

func causeOf(kind obstacleKind, code reasons.Code) cause {
	return cause{kind: kind, reason: reasons.Reason{Code: code}}
}

type obstacleKind uint8

const (
	// missingInput forbids changing a complete row, and withdrawing any row. Other rows are written as incomplete.
	missingInput obstacleKind = iota
	// laterLoss stands for lost records that arrived after the windows had closed. Any of them can have been a
	// late reading. That forbids a change only if the written row can have counted the reading, because otherwise
	// one gap would end all repairs of the time before it. Erased records count in the same way.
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

func (o *obstacle) makesIncomplete() bool {
	return o.kind == missingInput || o.kind == lostRows || o.kind == incompleteSource
}

// mayBeCountedIn reports whether a row, which may be nil, can have counted the records of a later loss.
func (o *obstacle) mayBeCountedIn(written *row) bool {
	switch {
	case written == nil:
		return false
	case tickOf(written.arrival) < o.readable.First(): // the row is older than the records
		return false
	case written.label.Repaired: // its version is a time from before the repair began to read
		return tickOf(int64(written.label.Version/1000)) <= o.readable.Last()
	case written.label.Revision > 0: // a late reading has revised the live row
		return true
	}
	return o.countedLive
}

// obstacles is a bounded set. When it is full, obstacles become wider; none is dropped.
type obstacles struct {
	all        []obstacle // for the rows that can depend on any device
	byDevice   map[string][]obstacle
	maxDevices int
}

// maxListed is the length of a list from which an obstacle is merged with any other of its cause.
const maxListed = 16

// maxErased takes the place of maxListed for an erasure, which must spare the windows between a device's readings.
const maxErased = 512

// add adds an obstacle of an output, if the obstacle concerns some of the given ends.
func (out *output) add(o obstacle, within windows.Span) {
	o.ends = out.endsIn(o.ends.Common(within))
	if o.ends.IsEmpty() {
		return
	}
	o.device = strings.Clone(o.device)

	s := &out.obstacles
	s.all = merge(s.all, o, out.grid)

	if noRoom := s.byDevice[o.device] == nil && len(s.byDevice) >= s.maxDevices; noRoom {
		o.device = ""
	}
	s.byDevice[o.device] = merge(s.byDevice[o.device], o, out.grid)
}

// endsIn narrows a span to the first and the last end of the output's windows in that span.
func (out *output) endsIn(s windows.Span) windows.Span {
	if s.IsEmpty() {
		return s
	}
	return windows.Between(out.grid.EndFrom(s.First()), out.endBefore(s.End()))
}

// endBefore returns the last end of the output's windows before a time.
func (out *output) endBefore(t windows.Tick) windows.Tick {
	return out.grid.PreviousEnd(out.grid.EndFrom(t))
}

// merge adds an obstacle to a list, or widens a listed obstacle with the same cause.
func merge(list []obstacle, o obstacle, grid *windows.Window) []obstacle {
	near := windows.Between(grid.PreviousEnd(o.ends.First()), grid.NextEnd(o.ends.Last()))
	full := len(list) >= maxListed
	if o.reason.Code == reasons.LostToDeletion {
		full = len(list) >= maxErased
	}
	at := slices.IndexFunc(list, func(known obstacle) bool {
		losesNothing := known.readable == o.readable && known.ends.Overlaps(near)
		return known.cause == o.cause && (losesNothing || full)
	})
	if at < 0 {
		return append(list, o)
	}

	known := &list[at]
	known.ends = known.ends.Join(o.ends)

	// Join would skip an empty span, but mayBeCountedIn uses each bound by itself.
	known.readable = known.readable.OuterBounds(o.readable)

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
