package pipelines

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

func TestASlightAdjustmentCountsOnlyIfItChangesAWindow(t *testing.T) {
	const from = " FROM devices TIMESTAMP BY t"
	const count = "SELECT COUNT(*) AS n" + from + " GROUP BY "
	cases := []struct {
		query string
		want  int64
	}{
		{"SELECT t" + from, 0},
		{count + "deviceId, TumblingWindow(hour, 1)", 0},
		{count + "deviceId, TumblingWindow(day, 1, 'Europe/Rome')", 0},
		{count + "deviceId, TumblingWindow(minute, 1)", 2},
		{count + "deviceId, TumblingWindow(minute, 1) WINDOW BOUNDS START", 1},
		{count + "deviceId, TumblingWindow(minute, 1) HOLD Duration(hour, 1)", 2},
		{count + "HoppingWindow(minute, 60, 1)", 2},
		{count + "SlidingWindow(minute, 1)", 0},
		{count + "SlidingWindow(millisecond, 200)", 3},
		{"WITH a AS (" + count + "deviceId, TumblingWindow(hour, 1)) SELECT SUM(n) AS n FROM a GROUP BY System.Timestamp()", 0},
	}
	var defs []Definition
	for i, c := range cases {
		defs = append(defs, Definition{Name: fmt.Sprint("p", i), Query: c.query, Late: DefaultLate, Early: DefaultEarly})
	}
	core := New(Options{FromDevices: true, Partitions: 1, SinglePartition: true}, 0)
	if _, err := core.Switch(defs, 1, nil); err != nil {
		t.Fatal(err)
	}
	const edge = 20_000*windows.Day + windows.Minute
	for i, ms := range []windows.Tick{100, 50, 0, -50} {
		value := fmt.Appendf(nil, `{"t":"%s"}`, edge+ms*windows.Millisecond)
		if err := core.Apply(&partition.Record{Offset: int64(i), Arrival: edge + windows.Second, Key: []byte("d"), Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	for i, c := range cases {
		var got int64
		for _, kind := range core.Remarks(edge)[defs[i].Name].Counts {
			got += kind.N
		}
		if got != c.want {
			t.Errorf("%s: %d records are affected, want %d", c.query, got, c.want)
		}
	}
}
