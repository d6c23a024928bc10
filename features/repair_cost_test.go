package features

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub/figures"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// filesAndLog reads the devices from files, and topics from a log.
type filesAndLog struct{ files, log history.Reader }

func (r filesAndLog) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if source == history.Devices {
		return r.files.Open(ctx, source, f)
	}
	return r.log.Open(ctx, source, f)
}

// BenchmarkRepairOfOneDeviceDay compares the CPU time of filling 30 days of 10,000 meters with that of repairing the second day of
// one meter. Fixed costs weigh the most with few readings, so a meter sends only every two hours.
func BenchmarkRepairOfOneDeviceDay(b *testing.B) {
	const meters, days = 10_000, 30
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	ctx, start := b.Context(), windows.TickOf(time.Now().Truncate(24*time.Hour))-(days+1)*windows.Day
	store := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: b.TempDir()}), "id")
	must(recorder.Import(ctx, recorder.Options{Store: store, MaxBytes: 1 << 40}, history.Devices, func(yield func(*history.Row) bool) {
		var row history.Row
		for i := range days * 12 * meters {
			at := start + windows.Tick(i+1)*(2*windows.Hour/meters)
			row.Key, row.Body = fmt.Appendf(row.Key[:0], "meter-%d", i%meters), fmt.Appendf(row.Body[:0], `{"at":"%s","energy":%d.5}`, at, i/meters)
			row.Time, row.Offset = at.Millis(), int64(i)
			if !yield(&row) {
				return
			}
		}
	}))
	for _, column := range []string{"$time", "at"} {
		b.Run(column, func(b *testing.B) {
			log, _ := logtest.Start(b, logtest.Options{})
			must(log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "output", Partitions: 1, Retention: -1}))
			d := pipeline.Default()
			d.Name, d.Query = "daily", "SELECT deviceId, System.Timestamp() AS t, INCREASE(energy) AS kWh FROM devices TIMESTAMP BY "+column+
				" GROUP BY deviceId, TumblingWindow(day, 1) HOLD Duration(day, 1)"
			p, err := recompute.Compile(d, recompute.CompileOptions{})
			must(err)
			sources := filesAndLog{reader.New(reader.Options{Store: store}), reader.New(reader.Options{Log: log, Hub: "hub"})}
			var rows []eventlog.Record
			cpuOf := func(piece recompute.Piece) time.Duration {
				before, _ := figures.ProcessCPU()
				_, err := p.Run(ctx, piece, recompute.Options{Past: past.Options{Reader: sources, Workers: 1}, Now: time.Now()}, func(c recompute.Change) error {
					row := eventlog.Record{Topic: c.Topic, Key: slices.Clone(c.Key), Value: slices.Clone(c.Value)}
					for _, h := range c.Headers {
						row.Headers = append(row.Headers, eventlog.Header{Key: h.Key, Value: slices.Clone(h.Value)})
					}
					rows = append(rows, row)
					return nil
				})
				must(err)
				after, _ := figures.ProcessCPU()
				return after - before
			}
			whole := cpuOf(recompute.Piece{FirstEnd: start, LastEnd: start + days*windows.Day, Requested: true})
			if len(rows) != days*meters {
				b.Fatalf("the range has %d rows", len(rows))
			}
			term, err := log.NewTerm(ctx, "repairs", eventlog.TermOptions{})
			must(err)
			defer term.Close()
			// Adding a row costs more than changing a row, so the repaired meter lacks its rows.
			for some := range slices.Chunk(slices.DeleteFunc(rows, func(r eventlog.Record) bool { return string(r.Key) == "meter-5000" }), 5000) {
				must(term.Commit(ctx, some))
			}
			piece := recompute.Piece{Devices: []string{"meter-5000"}}
			piece.FirstEnd, piece.LastEnd = p.Plan.Affected(start+windows.Day+1, start+2*windows.Day)
			rows = nil
			first, later := cpuOf(piece), time.Duration(0) // the first read of the log summarizes its labels
			for b.Loop() {
				later += cpuOf(piece)
			}
			b.ReportMetric(whole.Seconds()*1000, "whole-cpu-ms")
			b.ReportMetric(first.Seconds()*1000, "first-cpu-ms")
			b.ReportMetric(later.Seconds()*1000/float64(b.N), "cpu-ms/op")
		})
	}
}
