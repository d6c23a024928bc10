package pipelines

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/windows"
)

// Why explains where a window stands on one partition (semantics 17).
type Why struct {
	Pipeline  string       `json:"pipeline"`
	Partition int32        `json:"partition"`
	End       windows.Tick `json:"-"`
	EndTime   string       `json:"end"`
	Closed    bool         `json:"closed"`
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

// Why explains the window that ends at end, for the timeline of a key where the
// query has one a key; end zero means the next window to close.
func (c *Core) Why(name, key string, end windows.Tick, lag int64) (Why, bool) {
	for _, p := range c.pipes {
		if p.def.Name == name {
			return p.why(key, end, lag), true
		}
	}
	return Why{}, false
}

func (p *pipeline) why(key string, end windows.Tick, lag int64) Why {
	w := Why{
		Pipeline: p.def.Name, Partition: p.core.o.Partition, Lag: lag, Suspended: p.cause,
		Late: span(p.def.Late), Disorder: span(p.def.OutOfOrder),
	}
	var over []byte
	if len(p.query.Over) > 0 {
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
	if p.op == nil {
		w.Text = "The query has no window, so each record produces its row immediately.\n"
		return w
	}
	if end == 0 {
		if clocks.Arrival == windows.Unset {
			w.Text = fmt.Sprintf("Partition %d has not read any record yet, so no window is open.\n", w.Partition)
			return w
		}
		end = p.query.Window.FirstEnd(max(mark, windows.MinTick))
	}
	last := end
	if p.query.Window.StartInclusive {
		last = end - 1
	}
	w.End, w.EndTime = end, instant(end)
	w.Closed = mark > last && mark != windows.Unset
	say("Window (%s, %s] of pipeline %q on partition %d of %s:", instant(end-p.query.Window.Size), instant(end), p.def.Name, w.Partition, p.core.o.Source)
	switch {
	case p.suspended:
		say("The pipeline is suspended: %s", p.cause)
	case w.Closed:
		say("The window has closed, because the watermark %s has passed its end.", instant(mark))
	default:
		say("The window is open. It closes when the watermark passes %s. The watermark is now %s.", instant(last), instant(mark))
		p.hold(say, &w, clocks, last, over != nil, key)
	}
	if lag > 0 {
		say("The pipeline has %d unread records in this partition. Until they are read, only records advance the watermark.", lag)
	}
	w.Text = b.String()
	return w
}

// hold says what keeps the watermark back.
func (p *pipeline) hold(say func(string, ...any), w *Why, clocks windows.Clocks, last windows.Tick, perKey bool, key string) {
	if p.core.o.Merges {
		say("The groups of this query span several source partitions, so the watermarks of all those partitions must pass that time.")
		from, least := p.silent()
		last := fmt.Sprintf("partition %d", from)
		if parts := len(p.query.Union); parts > 0 && from >= 0 {
			last = fmt.Sprintf("partition %d of %s", from/parts, p.query.Union[from%parts].Source)
		}
		switch {
		case from < 0:
			say("No partition has reported its watermark yet.")
		case least == windows.Unset:
			say("The window is waiting for %s, which has not reported its watermark yet.", last)
		default:
			say("The window is waiting for %s, whose last reported watermark is %s. That watermark advances with new records, or with the clock while the partition is idle.", last, instant(least))
		}
		return
	}
	if clocks.Arrival == windows.Unset {
		say("The pipeline has not read any record in this partition yet.")
		return
	}
	if p.query.Timestamp == nil {
		wait := last - clocks.Arrival
		w.FiresAfter = span(wait)
		say("The query has no TIMESTAMP BY, so the watermark is the arrival time, now %s. It also advances while no records arrive, so the window closes in %s.", instant(clocks.Arrival), span(max(0, wait)))
		return
	}
	holder := "this partition"
	if perKey {
		holder = fmt.Sprintf("the key %q", key)
	}
	say("The watermark of %s is the later of two times: the newest event time (%s) minus out_of_order (%s), and the arrival time (%s) minus late (%s).",
		holder, instant(clocks.Newest), span(p.def.OutOfOrder), instant(clocks.Arrival), span(p.def.Late))
	wait := last + p.def.Late - clocks.Arrival
	w.FiresAfter = span(max(0, wait))
	say("A record with an event time after %s closes the window. If no record arrives, the window closes %s after the pipeline has read all records of the partition.",
		instant(last+p.def.OutOfOrder), span(max(0, wait)))
}

func instant(t windows.Tick) string {
	if t == windows.Unset || t < windows.MinTick || t > windows.MaxTick {
		return "none"
	}
	return t.String()
}

func span(t windows.Tick) string { return t.Duration().String() }
