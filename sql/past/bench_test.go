package past

import (
	"context"
	"fmt"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

// batches is a source whose only part is ready to be read, so that a benchmark measures the query alone.
type batches []history.Batch

func (p batches) Open(context.Context, string, history.Filter) (*history.Snapshot, error) {
	return &history.Snapshot{Parts: []history.Part{p}, Close: func() {}}, nil
}

func (p batches) Info() history.PartInfo { return history.PartInfo{MinTime: t0} }

func (p batches) Scan(_ context.Context, visit func(*history.Batch) error) error {
	for i := range p {
		if err := visit(&p[i]); err != nil {
			return err
		}
	}
	return nil
}

// BenchmarkQueries reads a row group of a day's file: 128 devices, each with 1,024 readings of 100 bytes.
func BenchmarkQueries(b *testing.B) {
	const devices, readings = 128, 1024
	part := make(batches, devices)
	for d := range part {
		key := fmt.Appendf(nil, "sensor-%05d", d)
		for i := range readings {
			n := d*readings + i
			body := fmt.Appendf(nil, `{"temperature":%.2f,"humidity":%.1f,"pressure":%d,"battery":%d,"status":"running","sequence":%d}`,
				15+float64(n*7919%2000)/100, 30+float64(n*31%500)/10, 990+n%40, n%100, 1_000_000+n)
			part[d].Append(&history.Row{Key: key, Time: t0 + int64(i)*60_000 + int64(d), Offset: int64(i*devices + d), Body: body})
		}
	}
	for _, c := range []struct{ name, query string }{
		{"hottest", "SELECT TOP 10 deviceId, MAX(temperature) AS hottest FROM devices GROUP BY deviceId ORDER BY hottest DESC"},
		{"minutes", "SELECT deviceId, AVG(temperature), System.Timestamp() FROM devices GROUP BY deviceId, TumblingWindow(minute, 1)"},
		{"rows", "SELECT deviceId, temperature FROM devices"},
		{"top", "SELECT TOP 10 deviceId, temperature FROM devices ORDER BY temperature DESC"},
		{"lag", "SELECT LAG(temperature) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) FROM devices"},
	} {
		b.Run(c.name, func(b *testing.B) {
			q, err := Compile(c.query, CompileOptions{})
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				if got := runCompiled(b.Context(), q, Options{Reader: part, Row: func([]byte) error { return nil }}); got.err != nil {
					b.Fatal(got.err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*devices*readings), "ns/row")
		})
	}
}
