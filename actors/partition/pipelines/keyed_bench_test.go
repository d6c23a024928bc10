package pipelines

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// BenchmarkKindsOfWindows compares the windows over the input of BenchmarkApply. It includes saving
// the state, of which sliding windows have much more.
func BenchmarkKindsOfWindows(b *testing.B) {
	const query = `SELECT deviceId, COUNT(*) AS n, AVG(temperature) AS mean, MIN(temperature) AS lo, MAX(temperature) AS hi, System.Timestamp() AS windowEnd
		INTO o FROM s TIMESTAMP BY DATEADD(millisecond, ts, '1970-01-01T00:00:00Z') GROUP BY deviceId, `
	for _, c := range []struct{ name, window string }{
		{"tumbling", "TumblingWindow(second, 10)"},
		{"session", "SessionWindow(second, 5, 10)"},
		{"sliding", "SlidingWindow(second, 10)"},
		{"sliding-alarm", "SlidingWindow(second, 10) HAVING MAX(temperature) > 90"},
		{"sliding-long", "SlidingWindow(second, 60) HAVING MAX(temperature) > 90"},
	} {
		b.Run(c.name, func(b *testing.B) {
			state := partitiontest.Memory{}
			core := New(Options{Source: "s", State: state, DeadLetter: "dead", Late: "late"}, 0)
			def := Definition{Name: "p", Query: query + c.window, Late: DefaultLate, OutOfOrder: windows.Second, Early: DefaultEarly}
			if _, err := core.Switch([]Definition{def}, 1, nil); err != nil {
				b.Fatal(err)
			}
			start := partitiontest.Base / windows.Millisecond
			payload := fmt.Appendf(nil, `{"deviceId":"device-000001","ts":%d,"temperature":21.37,"humidity":55.1,"status":"ok","seq":17}`, start)
			id, ts := payload[len(`{"deviceId":"device-`):][:6], payload[len(`{"deviceId":"device-000001","ts":`):][:13]
			r := partition.Record{Key: []byte("device-000001"), Value: payload}
			effects, n := &partition.Effects{}, 0
			step := func() {
				partitiontest.Put(id, n*7919%benchKeys)
				copy(r.Key[7:], id)
				partitiontest.Put(ts, int(start)+n*1000/benchKeys)
				r.Offset, r.Arrival = int64(n), partitiontest.Base+windows.Tick(n)*windows.Second/benchKeys
				if err := core.Apply(&r); err != nil {
					b.Fatal(err)
				}
				if n++; n%8192 == 0 {
					effects = core.Take(effects)
					effects.Reset()
				}
				if n%200_000 == 0 {
					if err := core.Save(discard{}); err != nil {
						b.Fatal(err)
					}
				}
			}
			for n < 70*benchKeys {
				step()
			}
			b.ReportAllocs()
			for b.Loop() {
				step()
			}
		})
	}
}

// discard is a batch that keeps nothing.
type discard struct{}

func (discard) Set(_, _ []byte)         {}
func (discard) Delete([]byte)           {}
func (discard) DeleteRange(_, _ []byte) {}
