package panels

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// labeler finds the periods that the times in a column stand for.
type labeler struct {
	column string
	isEnd  bool // the column has the ends of the periods, and not their starts
	// periodAt returns false for a time that is no bound of a period.
	periodAt func(windows.Tick) (windows.Span, bool)
}

// labels is the member periods of a result.
type labels struct {
	Column string `json:"column"`
	// Bounds has the start and the end in Unix milliseconds for each row or time, or nil.
	Bounds []*[2]int64 `json:"bounds"`
}

func (l *labeler) boundsAt(ms int64) *[2]int64 {
	s, ok := l.periodAt(windows.TickOfMillis(ms))
	if !ok {
		return nil
	}
	return &[2]int64{s.After.Millis(), s.Until.Millis()}
}

// lineageOf returns the lineage of a column of the result.
func (c *compiled) lineageOf(column string) sql.Lineage {
	all, place := c.written.Lineages(), slices.Index(c.Columns, column)
	if place < 0 || place >= len(all) {
		return sql.Lineage{}
	}
	return all[place]
}

// memberOf returns the member of a topic that a column copies, in lower case, or "".
func (c *compiled) memberOf(column string) string {
	if c.written.Lineages() != nil {
		return strings.ToLower(c.lineageOf(column).Member)
	}

	// With *, the columns have the names of the members, or those that PostgreSQL's dialect lists.
	for _, listed := range sql.PeriodColumns() {
		if c.job.IsPostgres() && column == listed.Name {
			return listed.Path[0]
		}
	}
	if c.written.Staged || !c.written.Outputs[0].IsLeaf() {
		return ""
	}
	return strings.ToLower(column)
}

// labelerOf returns nil unless a column has the bounds of windows, of buckets, or of the rows' periods.
func (c *compiled) labelerOf(column string) *labeler {
	if w := windowOf(c.written, column); w != nil {
		return &labeler{column, !w.labelsStart, func(t windows.Tick) (windows.Span, bool) {
			return c.periodOfWindow(w, w.endOf(t.Millis())), true
		}}
	}

	if b := c.lineageOf(column).Bucket; b != nil {
		return &labeler{column, false, func(t windows.Tick) (windows.Span, bool) {
			// Half a bucket more always lies in the next bucket, whatever the clocks do.
			end := b.Start(t + b.Width.Length()*3/2)
			return c.periods.within(windows.Span{After: t, Until: end}), b.Start(t) == t && end > t
		}}
	}

	isEnd, isBound := c.periods.bounds[c.memberOf(column)]
	if !isBound || len(c.periods.list) == 0 || c.periods.nested {
		return nil
	}
	var zone windows.Zone
	if found, ok := timezone.Find(c.job.Zone); ok {
		zone = found
	}
	return &labeler{column, isEnd, func(t windows.Tick) (windows.Span, bool) { return c.periods.at(t, isEnd, zone) }}
}

// periodOfWindow returns the period that the window with an end in Unix milliseconds stands for.
func (c *compiled) periodOfWindow(w *window, end int64) windows.Span {
	until := windows.TickOfMillis(end)
	return c.periods.within(windows.Span{After: w.Start(until), Until: until})
}

// within returns the period of the rows in a bucket if the two are equally long, and otherwise the bucket. They
// differ if the rows have another time zone, or if their weeks begin on another day.
func (p *periods) within(bucket windows.Span) windows.Span {
	if s, ok := p.around(middle(bucket)); ok && lengthOf(s) == lengthOf(bucket) && bucket.Has(middle(s)) {
		return s
	}
	return bucket
}

// tableLabeler returns the labeler of the first column with the starts of periods, or else with their ends.
func (c *compiled) tableLabeler(columns []string) (found *labeler) {
	for _, column := range columns {
		switch l := c.labelerOf(column); {
		case l == nil:
		case !l.isEnd:
			return l
		case found == nil:
			found = l
		}
	}
	return found
}
