package panels

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// unknownSpan is a time in which a strip's last reading was stale or unfit, in Unix milliseconds.
type unknownSpan struct {
	From int64 `json:"from"`
	To   int64 `json:"to,omitempty"` // 0 if the span has not ended
}

// strips has what a timeline knows of its strips besides their states, by their labels.
type strips map[string]strip

type strip struct {
	device  string // empty unless the query has the column deviceId
	unknown []unknownSpan
}

// noteStrip notes the device of a strip.
func (c *series) noteStrip(label, deviceID string) {
	if c.strips == nil {
		c.strips = strips{}
	}
	if _, known := c.strips[label]; !known && len(c.strips) < maxLines+maxEarlier {
		c.strips[label] = strip{device: deviceID}
	}
}

// findUnknown ends each state of a timeline when its reading turns stale or unfit, so that a dead leak sensor is
// not drawn as dry. The series must have the rows of the range, and not yet the earlier states.
func (s seriesRun) findUnknown(ctx context.Context, c *series, r pastsql.Range) error {
	field := s.query.stateField(c.stateColumn)
	if field == "" || s.job.Freshness == nil {
		return nil
	}

	earlier := s.state.earlier.last
	for label, state := range earlier {
		c.noteStrip(label, state.device)
	}
	present, err := s.job.statesOf(ctx, field, c.strips)
	if err != nil {
		return err
	}

	// A strip that names no device can have readings of any type.
	var longest time.Duration
	for _, t := range s.job.Freshness().Types {
		longest = max(longest, t.Limits[strings.ToLower(field)])
	}

	lost := map[latest.Quality]uint64{}
	for label, one := range c.strips {
		var times []int64
		if state, ok := earlier[label]; ok {
			times = append(times, state.time)
		}
		for _, p := range c.lines[lineKey{label, clip(c.stateColumn)}] {
			times = append(times, p.time)
		}
		if len(times) == 0 {
			continue
		}
		slices.Sort(times)

		state, isKnown := present[one.device]
		lasts := state.StaleAfter
		switch {
		case s.query.Outputs[0].HasOperator(): // such as LAG, which can leave out the readings that change nothing
			lasts = 0
		case !isKnown:
			lasts = longest
		}

		one.unknown = c.gaps(times, lasts, r.FromMillis())
		if from, why := c.lostSince(times[len(times)-1], lasts, state); why != "" && from < r.ToMillis() {
			one.unknown = append(one.unknown, unknownSpan{From: max(from, r.FromMillis())})
			lost[why]++
		}
		c.strips[label] = one
	}

	c.notes.warnOfValues([]string{field}, lost[latest.Unfit], lost[latest.Stale])
	return nil
}

// startOf returns when the state of a point begins.
func (c *series) startOf(at int64) int64 {
	if c.window == nil {
		return at
	}
	return c.window.Start(windows.TickOfMillis(at)).Millis()
}

// gaps returns the spans since a time in which one of some points was stale before the next point came.
func (c *series) gaps(times []int64, staleAfter time.Duration, since int64) (spans []unknownSpan) {
	for i := 1; i < len(times) && staleAfter > 0; i++ {
		if from, to := max(times[i-1]+staleAfter.Milliseconds(), since), c.startOf(times[i]); from < to {
			spans = append(spans, unknownSpan{from, to})
		}
	}
	return spans
}

// lostSince returns from when and why the last point of a strip is unknown, or no quality if the point lasts.
// present is the state of the field now. It is more exact than the end of a window, and also knows unfit readings.
func (c *series) lostSince(last int64, lasts time.Duration, present latest.State) (from int64, why latest.Quality) {
	if lasts > 0 {
		from, why = last+lasts.Milliseconds(), latest.Stale
	}

	since := present.Time.Add(present.StaleAfter)
	if present.Quality == latest.Unfit {
		since = present.UnfitSince
	}
	if present.Quality != "" && (why == "" || since.UnixMilli() < from) {
		from, why = max(since.UnixMilli(), c.startOf(last)+1), present.Quality
	}
	return from, why
}

// stateField returns the field of the devices' messages that a timeline shows, or "" if there is no single field.
func (c *compiled) stateField(column string) string {
	if !slices.Equal(c.Sources, []string{history.Devices}) || len(c.Outputs) != 1 {
		return ""
	}
	plan := c.Outputs[0]
	if field := plan.DeviceFieldOf(column); field != "" {
		return field
	}

	var fields []string
	for _, leaf := range plan.Leaves() {
		for _, f := range leaf.PayloadFields() {
			name := f.Path[0]
			if len(plan.Args) == 1 && strings.EqualFold(strings.Trim(plan.Args[0].String(), "[]"), name) { // as of LASTVALUE
				return name
			}
			if !strings.EqualFold(name, leaf.TimeColumn) && !slices.Contains(fields, name) {
				fields = append(fields, name)
			}
		}
	}
	if len(fields) != 1 {
		return ""
	}
	return fields[0]
}

// statesOf returns the present state of a field for those devices of some strips that the viewer may see.
func (j *Job) statesOf(ctx context.Context, field string, all strips) (map[string]latest.State, error) {
	var ids []query.Value
	for _, one := range all {
		if one.device != "" {
			ids = append(ids, query.OfString(one.device))
		}
	}

	view := ingroup.NewView(j.Group.Group, func(deviceID string) (bool, error) { return j.Groups.Has(ctx, j.Group.Group, deviceID) })
	states := map[string]latest.State{}
	for chunk := range slices.Chunk(ids, idsPerLookup) {
		q, err := query.Parse("SELECT deviceId, latest." + query.LatestPath([]string{field}) + " AS v FROM devices WHERE deviceId IN ['']")
		if err != nil {
			return states, nil //nolint:nilerr // a field that no device query can name has no latest value
		}
		in, _ := q.Where.(*query.In)
		in.List, q.Present = chunk, true

		if q, err = view.Restrict(q); err != nil {
			return nil, err
		}
		if err := j.addStates(ctx, q, states); err != nil {
			return nil, err
		}
	}
	return states, nil
}

func (j *Job) addStates(ctx context.Context, q *query.Query, to map[string]latest.State) error {
	for next := new(query.Cursor); next != nil; {
		page, err := j.Fleet.Query(ctx, q, *next, idsPerLookup+1)
		if err != nil {
			return err
		}

		for _, row := range page.Rows {
			var found struct {
				DeviceID string
				Present  struct {
					V *struct {
						Time, UnfitSince time.Time
						State            latest.Quality
						StaleAfter       int64
					}
				} `json:"$present"`
			}
			if err := json.Unmarshal(row, &found); err != nil {
				return err
			}
			if v := found.Present.V; v != nil {
				to[found.DeviceID] = latest.State{Time: v.Time, Quality: v.State, UnfitSince: v.UnfitSince, StaleAfter: time.Duration(v.StaleAfter) * time.Second}
			}
		}
		next = page.Next
	}
	return nil
}
