package panels

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const (
	// searchTimeout limits the search for the states before a range.
	searchTimeout = 5 * time.Second
	// firstStep is how far the first step of that search goes back, and each step is stepGrowth times as long.
	firstStep, stepGrowth = time.Hour, 8
	// maxEarlier has room for more strips than a timeline shows, because some may be those of deleted devices.
	maxEarlier = 10 * maxLines

	searchCode = "earlierStates"
)

// earlierStates has the last state of each strip before the range of a timeline.
//
// The states come from the panel's own query over earlier ranges, with the same windows and the same user. So
// they mean what the states within the range mean, and a limited user gets nothing from before a device's creation.
// Nothing says which strips there are, so the search goes back in growing steps until it reaches 1970 or its
// timeout. Later runs only add the time that the start of the range has passed, until the next recheck.
type earlierStates struct {
	last map[string]earlierState // by the label of the strip
	// read has the times of the records that have been read. It begins at 0 if the search is complete.
	read windows.Span
}

type earlierState struct {
	time         int64
	text, device string
}

func (e *earlierStates) size() int {
	if e == nil {
		return 0
	}
	return len(e.last) * 4 * maxNameRunes
}

// put keeps a state unless its strip has a newer state.
func (e *earlierStates) put(label string, s earlierState) {
	if known, ok := e.last[label]; (ok && s.time >= known.time) || (!ok && len(e.last) < maxEarlier) {
		e.last[label] = s
	}
}

// findEarlier brings the earlier states of the run up to the start of a range. c only parses rows.
func (s seriesRun) findEarlier(ctx context.Context, c *series, r pastsql.Range) error {
	if e := s.state.earlier; e != nil && e.read.ToMillis() <= r.FromMillis() {
		if err := s.readEarlier(ctx, c, e, r, e.read.ToMillis(), r.FromMillis()); err != nil {
			return err
		}
		e.read = e.read.WithToMillis(r.FromMillis())
		return nil
	}
	e := &earlierStates{last: map[string]earlierState{}, read: windows.SpanOfMillis(r.FromMillis(), r.FromMillis())}
	limited, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	for step := firstStep.Milliseconds(); e.read.FromMillis() > 0; step *= stepGrowth {
		from := max(e.read.FromMillis()-step, 0)
		if c.window != nil {
			from = c.window.firstOf(from)
		}
		if s.readEarlier(limited, c, e, r, from, e.read.FromMillis()) != nil {
			break // the panel's note says how far the search has come
		}
		e.read = e.read.WithFromMillis(from)
		if hasOneStrip := len(s.query.Columns) == 2; hasOneStrip && len(e.last) > 0 {
			e.read = e.read.WithFromMillis(0)
		}
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := s.dropDeleted(ctx, e); err != nil {
		return err
	}
	s.state.earlier = e
	return nil
}

// readEarlier adds the states of [from, to). It adds nothing if the query fails, because the last row that it
// has seen need not be the last state.
func (s seriesRun) readEarlier(ctx context.Context, c *series, e *earlierStates, r pastsql.Range, from, to int64) error {
	if from == to {
		return nil
	}
	found := earlierStates{last: map[string]earlierState{}}
	r.Span = windows.SpanOfMillis(from, to)
	_, err := s.place.Run(ctx, s.query.Query, pastsql.Request{Range: r, Row: func(encoded []byte) error {
		row, err := c.parse(encoded)
		for _, m := range row.values {
			if text, ok := stateOf(&m.Value); ok {
				found.put(row.label, earlierState{row.time, text, row.device})
			}
		}
		return err
	}})
	if err != nil {
		return err
	}
	for _, label := range slices.Sorted(maps.Keys(found.last)) {
		e.put(label, found.last[label])
	}
	return nil
}

// dropDeleted removes the states of devices that no longer exist, which would otherwise last forever.
func (s seriesRun) dropDeleted(ctx context.Context, e *earlierStates) error {
	if !slices.Equal(s.query.Sources, []string{history.Devices}) { // a topic's column deviceId can name anything
		return nil
	}
	var ids []string
	for _, state := range e.last {
		if state.device != "" {
			ids = append(ids, state.device)
		}
	}
	existing, err := s.job.Existing(ctx, ids)
	if err != nil {
		return err
	}
	maps.DeleteFunc(e.last, func(_ string, state earlierState) bool { return state.device != "" && !existing[state.device] })
	return nil
}

// beginWith adds the earlier states as points just before the range. The rows of the range must have been added,
// so that the strips with changes are the first to get a place.
func (c *series) beginWith(e *earlierStates) {
	at := e.read.LastMillis()
	if c.window != nil && c.window.StartInclusive {
		at = e.read.ToMillis() // the end of the previous window
	}
	for _, label := range slices.Sorted(maps.Keys(e.last)) {
		key := lineKey{label, clip(c.stateColumn)}
		// With TIMESTAMP BY, a row of the range can have an earlier time.
		if !slices.ContainsFunc(c.lines[key], func(p point) bool { return p.time <= at }) {
			c.addPoint(key, point{at, c.placeOf(e.last[label].text)})
		}
	}
	if e.read.FromMillis() > 0 {
		c.notes.warn(warning.Coded{Code: searchCode, Message: "the search for the states before the range went back only to " +
			time.UnixMilli(e.read.FromMillis()).UTC().Format(time.RFC3339) + ", so the timeline lacks older states; to search further, let the query read fewer devices"})
	}
}
