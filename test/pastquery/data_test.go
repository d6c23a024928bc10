package pastquery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// start is 2026-01-01T00:00:00Z. All times are Unix milliseconds.
const start = 1_767_225_600_000

// event is what the model knows of one JSON object. A value is a float64, a string, or nil.
type event struct {
	device      string
	arrival, at int64
	values      map[string]any // by the name that a query uses
}

// source has the same records as events, oldest first, and as files.
type source struct {
	events []event
	files  [][]byte
	opened []*rowfile.File
}

// newSource makes n records. Their times are multiples of half a second, so many records have the
// same time, or lie exactly on the edge of a window. With messy set, some records hold several events
// or no JSON.
func newSource(t *testing.T, r *rand.Rand, n, devices int, messy bool) *source {
	t.Helper()
	rows := make([]history.Row, n)
	for i := range rows {
		d := r.IntN(devices)
		rows[i] = history.Row{Key: fmt.Appendf(nil, "d%d", d), Time: start + 500*r.Int64N(int64(n)/2+20), Partition: int32(d % 3)}
	}
	slices.SortStableFunc(rows, func(a, b history.Row) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Partition, b.Partition))
	})
	s, buffers := &source{}, make([]rowfile.Buffer, 1+r.IntN(6))
	for i := range rows {
		row := &rows[i]
		row.Offset = int64(i)
		switch kind := r.IntN(25); {
		case messy && kind == 0:
			row.Body = []byte("not JSON \xff")
		case messy && kind == 1:
			row.Body = fmt.Appendf(nil, "[%s,%s]", s.addEvent(r, row, n), s.addEvent(r, row, n))
		default:
			row.Body = s.addEvent(r, row, n)
		}
		// Each partition moves on to the next file at another time, so the files overlap in time.
		buffers[min((i+int(row.Partition)*n/20)*len(buffers)/n, len(buffers)-1)].Add(row)
	}
	var registry shred.Registry
	for i := range buffers {
		var file bytes.Buffer
		var plan shred.Plan
		if i%2 == 0 { // the other files are like those of an earlier release
			plan.Columns, registry = registry.Choose(buffers[i].Sample(), nil, shred.Use{})
		}
		summary, err := buffers[i].WriteWith(&file, plan)
		if err != nil {
			t.Fatal(err)
		}
		opened, err := rowfile.Open(fmt.Sprint(i), bytes.NewReader(file.Bytes()), summary)
		if err != nil {
			t.Fatal(err)
		}
		s.files, s.opened = append(s.files, file.Bytes()), append(s.opened, opened)
	}
	return s
}

// addEvent adds a random event of a record, and returns its JSON. Floats are multiples of a quarter,
// so their sums are exact in any order.
func (s *source) addEvent(r *rand.Rand, row *history.Row, n int) []byte {
	e := event{device: string(row.Key), arrival: row.Time, at: start + 500*(r.Int64N(int64(n)+40)-20)}
	if r.IntN(20) == 0 {
		e.at += (r.Int64N(21) - 10) * 86_400_000
	}
	e.values = map[string]any{"deviceId": e.device, "id": float64(len(s.events))}
	body := map[string]any{"id": len(s.events), "at": time.UnixMilli(e.at).UTC()}
	for _, field := range []struct {
		name  string
		value any
	}{{"n", float64(r.IntN(8))}, {"t", float64(r.IntN(200)-40) / 4}, {"site", []string{"milan", "rome", "turin"}[r.IntN(3)]}, {"gps.lat", float64(r.IntN(90))}} {
		switch r.IntN(8) {
		case 0: // missing
			continue
		case 1:
			field.value = nil
		}
		e.values[field.name] = field.value
		if outer, inner, nested := strings.Cut(field.name, "."); nested {
			body[outer] = map[string]any{inner: field.value}
		} else {
			body[field.name] = field.value
		}
	}
	if zone := zoneOf(e.device); zone != "" {
		e.values["$twin.tags.zone"] = zone
	}
	s.events = append(s.events, e)
	text, _ := json.Marshal(body)
	return text
}

// zoneOf returns a tag of a device's twin, or "" if the device has been deleted.
func zoneOf(id string) string { return []string{"north", "south", ""}[id[len(id)-1]%3] }

func twinOf(_ context.Context, sender device.Ref) ([]byte, error) {
	if zoneOf(sender.Device) == "" {
		return nil, nil
	}
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: fmt.Appendf(nil, `{"tags":{"zone":%q}}`, zoneOf(sender.Device))}, time.Unix(0, 0)); err != nil {
		return nil, err
	}
	return twin.AppendBinary(nil)
}

// sources implements history.Reader.
type sources map[string]*source

func (all sources) Open(_ context.Context, name string, f history.Filter) (*history.Snapshot, error) {
	s := &history.Snapshot{Close: func() {}}
	for _, file := range all[name].opened {
		s.Parts = append(s.Parts, file.Parts(f)...)
	}
	slices.SortStableFunc(s.Parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
	return s, nil
}

// run returns the engine's rows, each with its values in the order of the columns.
func run(t *testing.T, text string, o past.Options) (rows [][]any, stats past.Stats, err error) {
	q, err := past.Compile(text, past.CompileOptions{})
	if err != nil {
		return nil, stats, err
	}
	o.Twin, o.Row = twinOf, func(line []byte) error {
		var members map[string]any
		err := json.Unmarshal(line, &members)
		row := make([]any, len(q.Columns))
		for i, name := range q.Columns {
			row[i] = members[name]
			if at, err := time.Parse(time.RFC3339, fmt.Sprint(row[i])); err == nil {
				row[i] = float64(at.UnixMilli())
			}
		}
		rows = append(rows, row)
		return err
	}
	stats, err = q.Run(t.Context(), o)
	return rows, stats, err
}

// difference describes the first row in which two results differ, or returns "".
func difference(got, want [][]any, ordered bool) string {
	lines := func(rows [][]any) (lines []string) {
		for _, row := range rows {
			line := ""
			for _, v := range row {
				if f, ok := v.(float64); ok {
					line += fmt.Sprintf("%.13g ", f+0) // all digits of a time; adding 0 removes the sign of a zero
				} else {
					line += fmt.Sprintf("%#v ", v)
				}
			}
			lines = append(lines, line)
		}
		if !ordered {
			slices.Sort(lines)
		}
		return append(lines, "the end")
	}
	g, w := lines(got), lines(want)
	for i := range min(len(g), len(w)) {
		if g[i] != w[i] {
			return fmt.Sprintf("got %d rows, want %d; row %d is %s, want %s", len(got), len(want), i+1, g[i], w[i])
		}
	}
	return ""
}
