package recompute

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/udf"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// t0 is two days before the clocks of Europe change, and five days before a month ends.
var t0 = windows.TickOf(time.Date(2026, 3, 27, 0, 0, 0, 0, time.UTC))

func hour(h float64) windows.Tick { return t0 + windows.Tick(h*float64(windows.Hour)) }

// reading is a message whose time is both its creation time and its member at.
type reading struct {
	device      string
	at, arrival windows.Tick
	members     string
}

func (m reading) body() []byte     { return fmt.Appendf(nil, `{"at":"%s",%s}`, m.at, m.members) }
func (m reading) bag() string      { return "%24.ctime=" + m.at.String() }
func (m reading) partition() int32 { return int32(m.device[0]) % 2 }

// hourly returns a punctual reading of 1 from each device in the middle of each of some hours.
func hourly(hours int, devices ...string) (all []reading) {
	for h := range hours {
		for _, id := range devices {
			all = append(all, reading{id, hour(float64(h) + 0.5), hour(float64(h) + 0.5), `"v":1`})
		}
	}
	return all
}

func late(id string, at float64) reading { return reading{id, hour(at), hour(100), `"v":10`} }

func define(query string) pipeline.Definition {
	d := pipeline.Default()
	d.Name, d.Query = "p", query
	return d
}

// sums defines a pipeline that adds up v by device.
func sums(window string) pipeline.Definition {
	return define("SELECT deviceId, System.Timestamp() AS t, SUM(v) AS v FROM devices TIMESTAMP BY at GROUP BY deviceId, " + window)
}

// rig is a hub in memory.
type rig struct {
	t *testing.T
	historytest.Reader
	o       Options
	offset  int64
	changes []string // of the last repair
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t}
	r.Sources, r.Losses = map[string][][]history.Row{}, map[string][]history.Loss{}
	r.o = Options{Past: past.Options{Reader: &r.Reader, Functions: udf.NewEngine(), ScratchDir: t.TempDir()}, Now: hour(200).Time()}
	r.o.Twins = func([]string, [][]string) history.TwinAt {
		return func(_ context.Context, q history.TwinRequest) ([]byte, error) {
			return twinAt(q.Sender.Device, windows.TickOfMillis(q.EventTime)), nil
		}
	}
	return r
}

var northTwin, southTwin = twinWith("north"), twinWith("south")

func twinWith(site string) []byte {
	twin := device.NewTwin()
	_, err := twin.Apply(&device.TwinChange{Body: []byte(`{"tags":{"site":"` + site + `"}}`)}, time.Unix(0, 0))
	encoded, errEncoding := twin.MarshalBinary()
	if err = cmp.Or(err, errEncoding); err != nil {
		panic(err)
	}
	return encoded
}

// twinAt has a device a that moves, and a device c without a twin.
func twinAt(id string, at windows.Tick) []byte {
	switch {
	case id == "c":
		return nil
	case id == "a" && at > hour(50.25):
		return southTwin
	}
	return northTwin
}

func (r *rig) add(source string, row history.Row) {
	parts := r.Sources[source]
	if len(parts) == 0 || len(parts[len(parts)-1]) == 70 {
		parts = append(parts, nil)
	}
	r.offset++
	row.Offset = r.offset
	parts[len(parts)-1] = append(parts[len(parts)-1], row)
	r.Sources[source] = parts
}

func (r *rig) store(readings ...reading) {
	for _, m := range readings {
		properties := history.AppendProperties(nil, history.BagProperties(m.bag()))
		r.add(history.Devices, history.Row{Key: []byte(m.device), Time: m.arrival.Millis(), Partition: m.partition(), Body: m.body(), Properties: properties})
	}
}

func (r *rig) write(topic string, at windows.Tick, key, body []byte, headers map[string]string) {
	r.add(topic, history.Row{Key: slices.Clone(key), Body: slices.Clone(body), Time: at.Millis(), Properties: history.AppendProperties(nil, maps.All(headers))})
}

// live writes the rows that the cores of two partitions make of some readings. Each edit may change the labels.
func (r *rig) live(d pipeline.Definition, readings []reading, edits ...func(*rowid.Label)) {
	r.t.Helper()
	var records []trial.Record
	for _, m := range readings {
		headers := []partition.Header{{Key: device.HeaderBag, Value: []byte(m.bag())}}
		records = append(records, trial.Record{Arrival: m.arrival, Partition: m.partition(), Key: []byte(m.device), Payload: m.body(), Headers: headers})
	}
	result, err := trial.Run(trial.Options{
		Definition: d, Partitions: 2, Inputs: map[string][]trial.Record{history.Devices: records}, Functions: r.o.Past.Functions,
		Twin: func(m *trial.Record) []byte { return twinAt(string(m.Key), m.Arrival) },
	})
	if err != nil {
		r.t.Fatal(err)
	}
	for topic, rows := range result.Outputs {
		for _, row := range rows {
			label, err := rowid.Parse(row.Label, row.Key)
			if err != nil {
				r.t.Fatal(err)
			}
			for _, edit := range edits {
				edit(&label)
			}
			headers := map[string]string{rowid.Header: string(label.Append(nil, row.Key))}
			if label.Incomplete {
				headers[device.HeaderIncomplete] = "true"
			}
			r.write(topic, label.End+d.Late, row.Key, row.Value, headers)
		}
	}
}

// started returns a rig in which a pipeline has had some readings.
func started(t *testing.T, d pipeline.Definition, readings []reading, edits ...func(*rowid.Label)) *rig {
	r := newRig(t)
	r.store(readings...)
	r.live(d, readings, edits...)
	return r
}

func (r *rig) compile(d pipeline.Definition) *Pipeline {
	r.t.Helper()
	p, err := Compile(d, CompileOptions{})
	if err != nil {
		r.t.Fatal(err)
	}
	return p
}

func (r *rig) commit(c Change) error {
	headers := map[string]string{}
	for _, h := range c.Headers {
		headers[h.Key] = string(h.Value)
	}
	r.write(c.Topic, windows.TickOf(r.o.Now), c.Key, c.Value, headers)
	r.changes = append(r.changes, fmt.Sprintf("%s %s %s", headers["kind"], headers["rev"], c.Value))
	return nil
}

func (r *rig) run(p *Pipeline, piece Piece) Outcome {
	r.t.Helper()
	r.changes = nil
	outcome, err := p.Run(r.t.Context(), piece, r.o, r.commit)
	if err != nil || r.Snapshots.Load() != 0 {
		r.t.Fatalf("the repair has left %d snapshots open, and has the error %v", r.Snapshots.Load(), err)
	}
	return outcome
}

// expect runs a piece, and checks its counts and the hours of what it has kept.
func (r *rig) expect(d pipeline.Definition, piece Piece, want string) Outcome {
	r.t.Helper()
	o := r.run(r.compile(d), piece)
	got := fmt.Sprintf("+%d ~%d -%d =%d", o.Added, o.Changed, o.Withdrawn, o.Unchanged)
	for _, k := range o.Kept {
		got += strings.TrimRight(fmt.Sprintf(", kept %d in %d..%d %s", k.Rows, (k.Ends.First()-t0)/windows.Hour, (k.Ends.Last()-t0)/windows.Hour, k.Device), " ")
	}
	if got != want {
		r.t.Errorf("got %s, want %s\n%+v\n%s", got, want, o.Kept, strings.Join(r.changes, "\n"))
	}
	return o
}

func hours(first, last float64, devices ...string) Piece {
	return Piece{Ends: windows.Between(hour(first), hour(last)), Devices: devices}
}

func requested(first, last float64) Piece {
	return Piece{Ends: windows.Between(hour(first), hour(last)), Requested: true, Closed: hour(200)}
}

// table returns the newest rows of all topics, with their keys and the labels without versions.
func (r *rig) table() []string {
	r.t.Helper()
	rows, versions := map[string]string{}, map[string]uint64{}
	for topic, parts := range r.Sources {
		for _, row := range slices.Concat(parts...) {
			label, err := rowid.Parse([]byte(maps.Collect(history.EachProperty(row.Properties))[rowid.Header]), row.Key)
			if err != nil {
				continue
			}
			id := topic + string(label.AppendIdentity(nil))
			if previous, known := versions[id]; known && label.Version <= previous {
				r.t.Fatalf("the version of %s does not rise", row.Body)
			}
			versions[id], label.Version, label.Repaired = label.Version, 0, false
			rows[id] = fmt.Sprintf("%s %s %s %s", topic, row.Key, row.Body, label.Append(nil, row.Key))
			if label.Withdrawn {
				delete(rows, id)
			}
		}
	}
	return slices.Sorted(maps.Values(rows))
}

func (r *rig) expectTable(when string, want []string) {
	r.t.Helper()
	without := func(rows, others []string) string {
		rows = slices.DeleteFunc(slices.Clone(rows), func(row string) bool { return slices.Contains(others, row) })
		return strings.Join(rows[:min(len(rows), 4)], "\n")
	}
	if got := r.table(); len(want) == 0 || !slices.Equal(got, want) {
		r.t.Fatalf("%s, the table has\n%s\ninstead of\n%s", when, without(got, want), without(want, got))
	}
}
