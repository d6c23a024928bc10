package historyapi

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
)

// minChartPoints is the points of the two intervals that even the shortest range may touch.
const minChartPoints = 4

// endOfName follows each name of a path. Valid UTF-8 never contains this byte.
const endOfName = "\xff"

// quotedReading matches a JSON string with a decimal number. A leading zero or a long run of digits points
// to an ID, which is not worth a chart. The console's live charts have the same rule.
var quotedReading = regexp.MustCompile(`^"-?(?:0|[1-9]\d{0,9})(?:\.\d+)?"$`)

// chartReducer thins out the numeric fields of messages. It divides the range into intervals, and
// keeps the lowest and the highest reading of each field in each interval. Averaging or sampling would
// hide a single spike, which is often what the user is looking for.
//
// The intervals are counted from 1970 and not from the start of the range, so that a chart keeps its
// shape while its range moves with the present. The limits of fields and paths are those of the latest
// values. With maxChartPoints, they bound the memory at about 5 MiB, however many messages there are.
type chartReducer struct {
	step      int64 // the length of an interval, in milliseconds
	first     int64 // the number of the first interval
	intervals int
	fields    []*chartField // in the order of their first appearance
	byPath    map[string]*chartField
	truncated bool // a numeric field was left out

	decoder payload.Decoder
	readers [latest.MaxDepth]jsontext.MemberReader // one for each level of nesting
	path    []byte                                 // of the current member
	found   []foundNumber                          // in the current event
	paths   []byte                                 // the paths of found, one after the other
}

type foundNumber struct {
	pathEnd int // in chartReducer.paths
	value   float64
}

type chartField struct {
	path      string
	intervals []extremes
}

// extremes are the lowest and the highest reading of an interval. Of equal readings, the lowest is the
// first and the highest is the last, so that the line of a constant field spans the interval.
type extremes struct {
	low, high chartPoint
	used      bool
}

// chartPoint is a time in Unix milliseconds and a value.
type chartPoint [2]float64

type chartFieldJSON struct {
	Names  []string     `json:"names"`
	Points []chartPoint `json:"points"`
}

// newChartReducer returns a reducer that keeps at most the given number of points for each field.
func newChartReducer(r pastsql.Range, points int) *chartReducer {
	intervals := points / 2
	whole := int64(intervals - 1) // the range may begin and end within an interval
	step := max((r.ToMillis()-r.FromMillis()+whole-1)/whole, 1)
	return &chartReducer{step: step, first: r.FromMillis() / step, intervals: intervals, byPath: map[string]*chartField{}}
}

// add takes a message or a reading whose time is within the range, in any order. Its events are those that
// a pipeline reads from it. Anything that is not a JSON object is ignored.
func (c *chartReducer) add(time int64, body []byte) {
	c.decoder.Reset(body)
	batch, err := c.decoder.Decode(&payload.Format{})
	if err != nil {
		return
	}
	for _, event := range batch.Events {
		c.path, c.found, c.paths = c.path[:0], c.found[:0], c.paths[:0]
		if c.findNumbers(event.JSON, 0) != nil {
			continue
		}
		begin := 0
		for _, n := range c.found {
			c.put(c.paths[begin:n.pathEnd], time, n.value)
			begin = n.pathEnd
		}
	}
}

// findNumbers adds the numbers in an object to c.found. They do not count yet, because the rest of the
// event may be invalid.
func (c *chartReducer) findNumbers(object []byte, depth int) error {
	parent := len(c.path)
	return c.readers[depth].Read(object, func(name, value, _ []byte) {
		if value[0] == '"' && quotedReading.Match(value) {
			value = value[1 : len(value)-1]
		}
		isNumber := value[0] == '-' || value[0] >= '0' && value[0] <= '9'
		if !isNumber && value[0] != '{' {
			return
		}
		if parent+len(name) >= latest.MaxPath || len(c.found) == 4*latest.MaxFields || !isNumber && depth+1 == latest.MaxDepth {
			c.truncated = true
			return
		}
		c.path = append(append(c.path[:parent], strings.ToValidUTF8(string(name), "\uFFFD")...), endOfName...)
		if !isNumber {
			_ = c.findNumbers(value, depth+1) // the outer reader has validated the object
		} else if n, err := strconv.ParseFloat(string(value), 64); err == nil { // JSON has no infinite number
			c.paths = append(c.paths, c.path...)
			c.found = append(c.found, foundNumber{len(c.paths), n})
		}
	})
}

func (c *chartReducer) put(path []byte, time int64, value float64) {
	f := c.byPath[string(path)]
	if f == nil {
		if len(c.fields) == latest.MaxFields {
			c.truncated = true
			return
		}
		f = &chartField{string(path), make([]extremes, c.intervals)}
		c.fields, c.byPath[f.path] = append(c.fields, f), f
	}
	e, p := &f.intervals[time/c.step-c.first], chartPoint{float64(time), value}
	if !e.used || value < e.low[1] || value == e.low[1] && p[0] < e.low[0] {
		e.low = p
	}
	if !e.used || value > e.high[1] || value == e.high[1] && p[0] >= e.high[0] {
		e.high = p
	}
	e.used = true
}

// result returns the fields with their points in the order of time.
func (c *chartReducer) result() []chartFieldJSON {
	fields := make([]chartFieldJSON, 0, len(c.fields))
	for _, f := range c.fields {
		var points []chartPoint
		for _, e := range f.intervals {
			switch {
			case !e.used:
			case e.high[0] < e.low[0]:
				points = append(points, e.high, e.low)
			default:
				points = append(points, e.low, e.high)
			}
		}
		names := strings.Split(strings.TrimSuffix(f.path, endOfName), endOfName)
		fields = append(fields, chartFieldJSON{names, slices.Compact(points)})
	}
	return fields
}
