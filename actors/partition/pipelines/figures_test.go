package pipelines

import (
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// TestWatermarkOfAQuietPartitionGoesOn: who looks at a pipeline takes a time that stands
// still for one that is stuck.
func TestWatermarkOfAQuietPartitionGoesOn(t *testing.T) {
	r := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	r.plans([]Definition{
		{Name: "event", Query: "SELECT k, COUNT(*) AS n INTO o FROM s TIMESTAMP BY t GROUP BY k, TumblingWindow(second, 10)", Late: 5 * windows.Second, Early: DefaultEarly, Key: "k"},
		{Name: "arrival", Query: "SELECT k, COUNT(*) AS n INTO o FROM s GROUP BY k, TumblingWindow(second, 10)", Early: DefaultEarly, Key: "k"},
	}, nil)
	want := func(when string, arrival, event windows.Tick) {
		t.Helper()
		var f partition.Figures
		r.core.Report(&f)
		if len(f.Pipelines) != 2 || f.Pipelines[0].Watermark != arrival || f.Pipelines[1].Watermark != event {
			t.Errorf("%s: %+v, want watermarks %v and %v", when, f.Pipelines, arrival, event)
		}
	}
	want("nothing was read", windows.Unset, windows.Unset)
	r.tick(partitiontest.Base)
	want("an empty partition", partitiontest.Base, partitiontest.Base-5*windows.Second)
	r.tick(partitiontest.Base + windows.Hour)
	want("an hour later", partitiontest.Base+windows.Hour, partitiontest.Base+windows.Hour-5*windows.Second)
	r.apply(partition.Record{Offset: 0, Arrival: partitiontest.Base, Key: []byte("a"), Value: []byte(`{"k":"a","t":"` + partitiontest.Base.String() + `"}`)})
	want("an old record", partitiontest.Base, partitiontest.Base)
	r.tick(partitiontest.Base + windows.Second)
	want("its window is open", partitiontest.Base+windows.Second, partitiontest.Base)
	if len(r.core.Effects().Journal) != 1 {
		t.Errorf("journal %v, want the plans alone: no tick closed a window", r.core.Effects().Journal)
	}
}

func TestTheClocksOfASuspendedPipelineStandStill(t *testing.T) {
	c := New(Options{Source: "s", Partitions: 1}, 0)
	defs := []Definition{{Name: "runs", Query: "SELECT a INTO o FROM s", Early: DefaultEarly}, {Name: "stands", Query: "SELECT a INTO gone FROM s", Early: DefaultEarly}}
	if _, err := c.Switch(defs, 1, map[string]string{"stands": "its topic is gone"}); err != nil {
		t.Fatal(err)
	}
	if err := c.Tick(windows.Hour, windows.Hour); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]windows.Tick{"runs": windows.Hour, "stands": windows.Unset} {
		if got, _ := c.Time(name, windows.Hour); got.Figures.Watermark != want {
			t.Errorf("%s: the watermark is %s, want %s", name, got.Figures.Watermark, want)
		}
	}
}
