package panels

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// The limits of a time series.
const (
	maxLines     = 50
	maxPoints    = 1000
	maxNameRunes = 100
	maxStates    = 50
)

const (
	nameSeparator = " · "
	noValue       = "(none)" // the name of a group whose key is NULL
	repeatedCode  = "repeatedTime"
	textCode      = "numberAsText"
)

// lineKey identifies a line by the texts of its rows, and by the column that has its values.
type lineKey struct{ label, column string }

type point struct {
	time  int64 // Unix milliseconds
	value float64
}

// series turns rows into lines. In each row, the texts and the GROUP BY keys name the line, and every other
// number or bit is a value.
type series struct {
	timeColumn string
	window     *window  // may be nil
	labeler    *labeler // may be nil
	keys       map[string]bool
	otherTimes map[string]bool // further columns with a time, which are ignored
	lines      map[lineKey][]point
	compared   map[lineKey][]point // the points of the compared period, at the times beside which they are shown
	notes      notes

	// In a timeline of states, the values are the places in states of the texts in stateColumn.
	stateColumn string
	states      []string
	strips      strips

	moreRows, moreLines, morePoints, moreStates, repeated bool
	scanner                                               rows.Scanner
}

func newSeries(q *past.Query, timeColumn string, w *window) *series {
	c := &series{timeColumn: timeColumn, window: w, keys: map[string]bool{}, otherTimes: map[string]bool{}, lines: map[lineKey][]point{}}
	for _, column := range q.Outputs[0].OutputColumns() {
		c.keys[column.Name] = q.Outputs[0].ContentOf(column.Name) == sql.KeyContent
		c.otherTimes[column.Name] = column.Kind == windows.Datetime
	}
	return c
}

// seriesRow is a row whose columns have been told apart.
type seriesRow struct {
	time   int64
	label  string
	device string // the column deviceId, if the row has it
	// values are valid until the next row is parsed. A row without a time has none.
	values []*rows.Member
	// numeric is a text that holds a number. It may be nil.
	numeric *rows.Member
	lacks   bool // see missingColumn
}

func (c *series) parse(encoded []byte) (row seriesRow, err error) {
	members, err := split(&c.scanner, encoded)
	var labels []string
	hasTime := false
	for i := range members {
		switch m := &members[i]; {
		case string(m.Name) == c.timeColumn:
			row.time, hasTime = millisOf(&m.Value)
		case c.otherTimes[string(m.Name)]:
		case string(m.Name) == missingColumn:
			row.lacks = lacksMeters(m)
		case c.stateColumn != "" && string(m.Name) == c.stateColumn:
			row.values = append(row.values, m)
		case c.keys[string(m.Name)] && m.Kind == rows.Null:
			labels = append(labels, noValue)
		case c.keys[string(m.Name)] || m.Kind == rows.String || c.stateColumn != "" && m.Kind == rows.Number:
			labels = append(labels, string(m.Text))
			if _, ok := numberOf(&m.Value); ok && !c.keys[string(m.Name)] && c.stateColumn == "" {
				row.numeric = m
			}
			if string(m.Name) == "deviceId" {
				row.device = string(m.Text)
			}
		case c.stateColumn == "" && (m.Kind == rows.Number || m.Kind == rows.Bool):
			row.values = append(row.values, m)
		}
	}
	if !hasTime {
		return seriesRow{}, err
	}
	if c.window != nil {
		row.time = c.window.endOf(row.time)
	}
	row.label = clip(strings.Join(labels, nameSeparator))
	return row, nil
}

// add takes a row. It skips a row without a time.
func (c *series) add(encoded []byte) error {
	row, err := c.parse(encoded)
	// Beside a real number, a whole number in a text is probably a name, such as a device's ID.
	if m := row.numeric; m != nil && (len(row.values) == 0 || slices.Contains(m.Text, '.')) && !c.notes.has(textCode) {
		c.notes.warn(warning.Coded{Code: textCode, Message: "the column " + clip(string(m.Name)) + " has numbers as text, which name lines; to draw them, use CAST(… AS float)"})
	}
	if row.lacks && len(row.values) > 0 {
		c.notes.incomplete(c.periodAt(row.time))
	}
	for _, m := range row.values {
		if value, ok := c.valueOf(&m.Value); ok {
			c.addPoint(lineKey{row.label, clip(string(m.Name))}, point{row.time, value})
		}
	}
	if c.stateColumn != "" {
		c.noteStrip(row.label, row.device)
	}
	return err
}

// valueOf returns a number, or the place of a state.
func (c *series) valueOf(v *rows.Value) (float64, bool) {
	if c.stateColumn == "" {
		return numberOf(v)
	}
	if text, ok := stateOf(v); ok {
		return c.placeOf(text), true
	}
	return 0, false
}

// stateOf returns the text of a state, and false for NULL.
func stateOf(v *rows.Value) (string, bool) {
	if v.Kind == rows.String {
		return clip(string(v.Text)), true
	}
	return clip(string(v.JSON)), v.Kind != rows.Null
}

// placeOf returns the place of a state. A state beyond the limit is -1, and not left out, or the previous state
// would seem to last.
func (c *series) placeOf(text string) float64 {
	if !slices.Contains(c.states, text) {
		if c.moreStates = len(c.states) == maxStates; !c.moreStates {
			c.states = append(c.states, text)
		}
	}
	return float64(slices.Index(c.states, text))
}

// millisOf reads a time, or a Unix time in milliseconds or seconds.
func millisOf(v *rows.Value) (int64, bool) {
	if t, ok := v.Time(); ok {
		return t.UnixMilli(), true
	}
	if f, ok := numberOf(v); ok && f >= 1e9 && f < 1e10 { // as milliseconds, this would be in 1970
		return int64(math.Round(f * 1000)), true
	}
	return v.Int64()
}

func numberOf(v *rows.Value) (float64, bool) {
	switch {
	case v.True():
		return 1, true
	case v.Kind == rows.Bool:
		return 0, true
	}
	f, err := strconv.ParseFloat(string(v.Text), 64)
	return f, err == nil && !math.IsInf(f, 0)
}

func clip(name string) string {
	if len(name) <= maxNameRunes {
		return name
	}
	runes := []rune(name)
	return string(runes[:min(len(runes), maxNameRunes)])
}

func (c *series) addPoint(key lineKey, p point) {
	points, ok := c.lines[key]
	if !ok && len(c.lines) == maxLines {
		c.moreLines = true
		return
	}
	if points = append(points, p); len(points) > 2*maxPoints {
		points = c.tidy(points)
	}
	c.lines[key] = points
}

// tidy sorts points, and keeps the last value for each of the newest times.
func (c *series) tidy(points []point) []point {
	slices.SortStableFunc(points, func(a, b point) int { return cmp.Compare(a.time, b.time) })
	kept := points[:0]
	for i, p := range points {
		if i+1 < len(points) && points[i+1].time == p.time {
			c.repeated = true
		} else {
			kept = append(kept, p)
		}
	}
	if extra := len(kept) - maxPoints; extra > 0 {
		c.morePoints, kept = true, slices.Delete(kept, 0, extra)
	}
	return kept
}

type encodedLine struct {
	Name     string        `json:"name"`
	Values   []*float64    `json:"values"`
	Compared []*float64    `json:"compared,omitempty"`
	Unknown  []unknownSpan `json:"unknown,omitempty"`
}

func (c *series) noted() *notes { return &c.notes }

// finish puts the points in order, and notes the cuts. moreRows says that the query was stopped.
func (c *series) finish(moreRows bool) {
	for key, points := range c.lines {
		c.lines[key] = c.tidy(points)
	}
	c.moreRows = moreRows
	c.noteLimits()
}

func (c *series) encode() []byte {
	times := []int64{}
	for _, key := range c.allKeys() {
		for _, p := range slices.Concat(c.lines[key], c.compared[key]) {
			times = append(times, p.time)
		}
	}
	slices.Sort(times)
	if times = slices.Compact(times); len(times) > maxPoints {
		c.morePoints, times = true, times[len(times)-maxPoints:]
		c.noteLimits()
	}
	result := struct {
		Times     []int64       `json:"times"`
		Series    []encodedLine `json:"series"`
		BucketMs  int64         `json:"bucketMs,omitempty"`
		Starts    []int64       `json:"starts,omitempty"`
		Periods   *labels       `json:"periods,omitempty"`
		States    []string      `json:"states,omitempty"`
		EndsEarly bool          `json:"endsEarly,omitempty"`
		notes
	}{Times: times, States: c.states, EndsEarly: c.moreRows, Series: c.linesAt(times), notes: c.notes}
	if c.window != nil {
		result.BucketMs = c.window.Size.Millis()
	}
	if c.window != nil && !c.window.Regular() { // days and months differ in length
		for _, end := range times {
			result.Starts = append(result.Starts, c.window.Start(windows.TickOfMillis(end)).Millis())
		}
	}
	if c.labeler != nil {
		result.Periods = &labels{Column: c.timeColumn, Bounds: make([]*[2]int64, len(times))}
		for i, at := range times {
			result.Periods.Bounds[i] = c.labeler.boundsAt(at)
		}
	}
	return rest.Marshal(result)
}

func sortedKeys(lines map[lineKey][]point) []lineKey {
	return slices.SortedFunc(maps.Keys(lines), func(a, b lineKey) int {
		return cmp.Or(cmp.Compare(a.label, b.label), cmp.Compare(a.column, b.column))
	})
}

// allKeys returns the lines of both periods in order.
func (c *series) allKeys() []lineKey {
	all := maps.Clone(c.lines)
	maps.Copy(all, c.compared)
	return sortedKeys(all)
}

func (c *series) linesAt(times []int64) []encodedLine {
	keys := c.allKeys()
	severalColumns := slices.ContainsFunc(keys, func(k lineKey) bool { return k.column != keys[0].column })
	lines := make([]encodedLine, len(keys))
	for i, key := range keys {
		lines[i] = encodedLine{Name: cmp.Or(key.label, key.column), Values: valuesAt(times, c.lines[key]), Unknown: c.strips[key.label].unknown}
		if severalColumns && key.label != "" {
			lines[i].Name += nameSeparator + key.column
		}
		if c.notes.Compared != nil {
			lines[i].Compared = valuesAt(times, c.compared[key])
		}
	}
	return lines
}

func valuesAt(times []int64, points []point) []*float64 {
	values := make([]*float64, len(times))
	for i := range points {
		if at, ok := slices.BinarySearch(times, points[i].time); ok {
			values[at] = &points[i].value
		}
	}
	return values
}

func (c *series) noteLimits() {
	if c.moreRows {
		c.notes.cut("the chart ends early, because the query has more than %d rows; group by fewer columns and by TumblingWindow(second, @bucket)", maxSeriesRows)
	}
	if c.moreLines {
		c.notes.cut("the chart shows only the first %d series; group by a column with fewer values, or add a condition", maxLines)
	}
	if c.moreStates {
		c.notes.cut("the timeline shows only the first %d different states; to chart a measurement, use a time series", maxStates)
	}
	if c.morePoints {
		c.notes.cut("the chart shows only the last %d points; group by TumblingWindow(second, @bucket) to cover the whole range", maxPoints)
	}
	if c.repeated && !c.notes.has(repeatedCode) {
		c.notes.warn(warning.Coded{Code: repeatedCode, Message: "a series has several rows with the same time, and shows the last of them; select the column that tells the rows apart"})
	}
}

// size returns about how many bytes the lines take.
func (c *series) size() (bytes int) {
	for key, points := range c.lines {
		bytes += len(key.label) + len(key.column) + 16*cap(points)
	}
	return bytes
}
