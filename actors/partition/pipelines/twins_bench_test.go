package pipelines

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// BenchmarkTwinColumns compares a query that takes its group and its limit from the twin with one that
// takes them from the payload. The sizes are a partition's share of 100,000 and of a million devices.
func BenchmarkTwinColumns(b *testing.B) {
	for _, devices := range []int{benchKeys, 10 * benchKeys} {
		for _, c := range []struct{ name, site, limit string }{
			{"payload", "site", "[limit]"},
			{"twin", "$twin.tags.site", "$twin.properties.desired.limit"},
		} {
			b.Run(fmt.Sprint(c.name, "/", devices), func(b *testing.B) {
				core := New(Options{Source: "s", FromDevices: true, SinglePartition: true, State: partitiontest.Memory{}}, 0)
				query := fmt.Sprintf("SELECT %[1]s AS site, AVG(temperature) AS mean INTO o FROM devices WHERE temperature > %s GROUP BY %[1]s, TumblingWindow(minute, 1)", c.site, c.limit)
				if _, err := core.Switch([]Definition{{Name: "p", Query: query, Early: DefaultEarly}}, 1, nil); err != nil {
					b.Fatal(err)
				}
				fillTwins(b, core, devices)
				r := partition.Record{
					Value:   []byte(`{"site":"s-00","limit":20,"temperature":21.37,"humidity":55.1,"status":"ok","seq":17}`),
					Headers: []partition.Header{{Key: device.HeaderKind, Value: []byte(device.KindTelemetry)}, {Key: device.HeaderGeneration, Value: []byte("g")}},
				}
				b.ReportAllocs()
				keys := make([][]byte, windows.TouchKeys)
				for i := range keys {
					keys[i] = []byte("device-000000")
				}
				for n := 0; b.Loop(); n++ {
					if n%len(keys) == 0 {
						for i := range keys {
							partitiontest.Put(keys[i][7:], (n+i)*7919%devices)
						}
						core.Touch(keys)
					}
					r.Key = keys[n%len(keys)]
					partitiontest.Put(r.Value[len(`{"site":"s-`):][:2], n*7919%devices%100)
					r.Offset, r.Arrival = int64(n), partitiontest.Base+windows.Tick(n)*windows.Second/benchKeys
					if err := core.Apply(&r); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

func fillTwins(b *testing.B, core *Core, devices int) {
	table, _ := core.Twins()
	for i := 0; table != nil && i < devices; i++ {
		twin := device.NewTwin()
		patch := fmt.Appendf(nil, `{"tags":{"site":"s-%02d"},"properties":{"desired":{"limit":20}}}`, i%100)
		_, err := twin.Apply(&device.TwinChange{Body: patch}, time.Unix(0, 0))
		if err == nil {
			patch, err = twin.AppendBinary(nil)
		}
		if err == nil {
			err = table.Set(fmt.Appendf(nil, "device-%06d", i), patch)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	core.TwinsHoldUntil(math.MaxInt64)
}
