package pipelines

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Why explains where a window stands on one partition (semantics 17).
type Why struct {
	Pipeline  string       `json:"pipeline"`
	Partition int32        `json:"partition"`
	End       windows.Tick `json:"-"`
	EndTime   string       `json:"end"`
	Closed    bool         `json:"closed"`
	Partial   bool         `json:"partial,omitempty"` // the window began before the pipeline did
	Suspended string       `json:"suspended,omitempty"`
	Watermark string       `json:"watermark,omitempty"`
	Mark      windows.Tick `json:"-"`                     // the watermark
	Newest    string       `json:"newestEvent,omitempty"` // newest time after the policies
	Arrival   string       `json:"arrival,omitempty"`     // arrival clock
	Late      string       `json:"late"`
	Disorder  string       `json:"outOfOrder"`
	// FiresAfter is how far the arrival clock has to go until the window closes if
	// nothing more arrives; without records it goes on when the partition is caught up.
	FiresAfter string `json:"firesAfter,omitempty"`
	// Pending says that the key has an open session or sliding window, or a row that waits in a
	// left join. End is then the time of that row, unless the question named a time that has passed.
	Pending bool `json:"pending,omitempty"`
	// Row is where the row of the key lies, of a window that has closed.
	Row  *RowPlace `json:"row,omitempty"`
	Lag  int64     `json:"lag"`
	Text string    `json:"text"`
}

// RowPlace is a row on a result topic.
type RowPlace struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Records   int64  `json:"records,omitempty"` // in the window, where the row says so
}

// Subject names the node of a pipeline that an explanation is about.
type Subject struct {
	Query int // among the queries of the definition
	Place int // in Query.Nodes
}

// SubjectOf returns the node of the i-th query whose rows come last: a window, left join or pattern, or
// else analytic functions. It reports false if the query has none of these.
func SubjectOf(queries []*sql.Query, i int) (subject Subject, node *sql.Query, ok bool) {
	greatest := sql.NoWait
	for place, q := range slices.Backward(queries[i].Nodes()) {
		if q.Window != nil && q.Part() > 0 {
			continue // the first part of a union stands for the window of all parts
		}
		if kind := q.Waiting().Kind; kind > greatest {
			greatest, subject, node = kind, Subject{i, place}, q
		}
	}
	return subject, node, node != nil
}

// Why explains the window that ends at end, for the timeline of a key where the
// query has one a key; end zero means the next window to close. It is about the first node of the
// pipeline on this core.
func (c *Core) Why(name, key string, end windows.Tick, lag int64) (Why, bool) {
	for _, p := range c.current() {
		if p.def.Name == name {
			return p.why(p.nodes[0], key, end, lag), true
		}
	}
	return Why{}, false
}

// WhyOf is Why for the given node. It reports false if this core does not emit that node's rows.
func (c *Core) WhyOf(name string, of Subject, key string, end windows.Tick, lag int64) (Why, bool) {
	for _, p := range c.current() {
		if p.def.Name != name || p.selectAt != of.Query {
			continue
		}
		for _, n := range p.nodes {
			if n.place == of.Place && (n.next != nil || !p.segment.partials) {
				return p.why(n, key, end, lag), true
			}
		}
	}
	return Why{}, false
}

func (p *pipeline) why(n *node, key string, end windows.Tick, lag int64) Why {
	cause, _ := p.suspension()
	w := Why{
		Pipeline: p.def.Name, Partition: p.core.o.Partition, Lag: lag, Suspended: cause,
		Late: span(p.def.Late), Disorder: span(p.def.OutOfOrder),
	}
	var over []byte
	if len(p.query.Over) > 0 && n.query.IsLeaf() { // later nodes go by the partition's watermark
		over = windows.AppendTuple(nil, windows.StringOf(key))
	}
	mark := p.timeline.Watermark(over)
	clocks := p.timeline.Clocks()
	if over == nil {
		mark, clocks.Arrival = p.shown()
	}
	w.Mark = mark
	w.Watermark, w.Newest, w.Arrival = instant(mark), instant(clocks.Newest), instant(clocks.Arrival)
	var b strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	explainer, explains := n.stage.(stage.Explainer)
	_, scheduled := n.stage.(stage.Scheduled)
	switch {
	case p.core.midStep() && n.stage != nil: // the stage may be in the middle of a change
		say("Partition %d is still writing the rows that the watermark %s has released. Ask again when it has finished.", w.Partition, instant(mark))
	case explains:
		p.whyPending(say, &w, n, explainer, clocks, key, end)
	case scheduled:
		p.whyWindow(say, &w, n.query, clocks, over != nil, key, end)
	case p.graph:
		say("The query has no window and no left join. Its rows come when the watermark passes the time of their records. The watermark of partition %d is now %s.", w.Partition, instant(mark))
	default:
		say("The query has no window, so each record produces its row immediately.")
		lag = 0 // no row waits for the watermark
	}
	if slices.ContainsFunc(n.query.Leaves(), func(q *sql.Query) bool { return q.Dedup != nil && q.Dedup.Deferred && q.Timestamp != nil }) {
		say("DEDUPLICATE BY compares the records of all partitions, so the watermark is the arrival time minus late (%s).", w.Late)
	}
	if p.figures.Duplicates > 0 {
		say("DEDUPLICATE BY has dropped %d of the records in partition %d.", p.figures.Duplicates, w.Partition)
	}
	if lag > 0 {
		say("The pipeline has %d unread records in this partition. Until they are read, only records advance the watermark.", lag)
	}
	w.Text = b.String()
	return w
}

// whyWindow explains a tumbling or hopping window.
func (p *pipeline) whyWindow(say func(string, ...any), w *Why, q *sql.Query, clocks windows.Clocks, perKey bool, key string, end windows.Tick) {
	window, after := q.Window, windows.Tick(0)
	if window.StartInclusive {
		after = 1
	}
	switch {
	case end == 0 && w.Mark == windows.Unset && clocks.Newest != windows.Unset: // its writer has no watermark yet
		end = window.FirstEnd(clocks.Newest)
	case end == 0 && clocks.Arrival == windows.Unset:
		say("Partition %d has not read any record yet, so no window is open.", w.Partition)
		return
	case end == 0:
		end = window.FirstEnd(max(w.Mark, windows.MinTick))
	case window.EndFrom(end) != end:
		next := window.EndFrom(end)
		previous := window.PreviousEnd(next)
		say("No window%s ends at %s. The nearest windows end at %s and at %s. The later window is explained below.", idText(q), instant(end), instant(previous), instant(next))
		end = next
	}
	last := end - after
	w.End, w.EndTime = end, instant(end)
	w.Closed = w.Mark > last && w.Mark != windows.Unset
	say("Window (%s, %s]%s of pipeline %q on partition %d of %s:", instant(window.Start(end)), instant(end), idText(q), p.def.Name, w.Partition, p.core.o.Source)
	switch {
	case w.Suspended != "":
		say("The pipeline is suspended: %s", w.Suspended)
	case w.Closed:
		say("The window has closed, because the watermark %s has passed its end.", instant(w.Mark))
	default:
		say("The window is open. It closes when the watermark passes %s. The watermark is now %s.", instant(last), instant(w.Mark))
		p.hold(say, w, clocks, last, perKey, key)
	}
}

// idText names the id that a window has in Windows(…), if it has one.
func idText(q *sql.Query) string {
	if id, named := q.WindowID(); named {
		return fmt.Sprintf(" with the id %q", id)
	}
	return ""
}

// hold says what keeps the watermark back.
func (p *pipeline) hold(say func(string, ...any), w *Why, clocks windows.Clocks, last windows.Tick, perKey bool, key string) {
	// A left join has no window to speak of, so the texts for operators speak of the row.
	what, closes, closesIt := "window", "closes", "closes the window"
	if w.Pending {
		what, closes, closesIt = "row", "is due", "makes the row due"
	}
	if p.core.o.Merges {
		if w.Pending {
			say("The rows of a key come from several source partitions, so the watermarks of all those partitions must pass that time.")
		} else {
			say("The groups of this query span several source partitions, so the watermarks of all those partitions must pass that time.")
		}
		from, least := p.silent()
		last := fmt.Sprintf("partition %d", from)
		switch parts := p.parts(); {
		case from < 0:
		case len(p.query.Union) > 0:
			last = fmt.Sprintf("partition %d of %s", from/parts, p.query.Union[from%parts].Source)
		case len(p.query.Inputs) > 0:
			sender := p.query.Inputs[from%parts].Query
			if last = fmt.Sprintf("partition %d of %s", from/parts, sender.Source); sender.Shuffles() {
				last = fmt.Sprintf("partition %d of %s", from/parts, p.core.o.Source)
			}
		}
		switch {
		case from < 0:
			say("No partition has reported its watermark yet.")
		case least == windows.Unset:
			say("The %s is waiting for %s, which has not reported its watermark yet.", what, last)
		default:
			say("The %s is waiting for %s, whose last reported watermark is %s. That watermark advances with new records, or with the clock while the partition is idle.", what, last, instant(least))
		}
		return
	}
	if p.chained() {
		say("The watermark follows the progress of the pipeline that writes %s.", p.core.o.Source)
		return
	}
	if clocks.Arrival == windows.Unset {
		say("The pipeline has not read any record in this partition yet.")
		return
	}
	if p.query.Timestamp == nil {
		wait := last - clocks.Arrival
		w.FiresAfter = span(wait)
		say("The query has no TIMESTAMP BY, so the watermark is the arrival time, now %s. It also advances while no records arrive, so the %s %s in %s.", instant(clocks.Arrival), what, closes, span(max(0, wait)))
		return
	}
	wait := last + p.def.Late - clocks.Arrival
	w.FiresAfter = span(max(0, wait))
	if len(p.query.Over) > 0 && p.timeMode() == windows.ByEventPerKey && !perKey {
		say("With TIMESTAMP BY … OVER, this %s waits for all keys, so the watermark is the arrival time (%s) minus late (%s). The %s %s in %s, even if newer records arrive.",
			what, instant(clocks.Arrival), w.Late, what, closes, w.FiresAfter)
		return
	}
	holder := "this partition"
	if perKey {
		holder = fmt.Sprintf("the key %q", key)
	}
	say("The watermark of %s is the later of two times: the newest event time (%s) minus out_of_order (%s), and the arrival time (%s) minus late (%s).",
		holder, instant(clocks.Newest), span(p.def.OutOfOrder), instant(clocks.Arrival), span(p.def.Late))
	if p.limitsLeads() && clocks.Newest > clocks.Watermark+p.def.OutOfOrder {
		say("The newest event time was ahead of its arrival. Such a time counts only as the arrival time, and not at all if it is more than %s ahead.", span(windows.MaxLead))
	}
	say("A record with an event time after %s %s. If no record arrives, the %s %s %s after the pipeline has read all records of the partition.",
		instant(last+p.def.OutOfOrder), closesIt, what, closes, span(max(0, wait)))
}

func instant(t windows.Tick) string {
	if t == windows.Unset || t < windows.MinTick || t > windows.MaxTick {
		return "none"
	}
	return t.String()
}

func span(t windows.Tick) string { return t.Duration().String() }
