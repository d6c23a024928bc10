package streams

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
)

func TestOnlyAPipelineThatSlowsOthersIsMarked(t *testing.T) {
	type figures = []partition.PipelineFigures
	light := partition.PipelineFigures{Name: "b", In: 50, Work: 50, Out: 50}
	for name, c := range map[string]struct {
		list   figures
		behind bool
		want   int
	}{
		"a slow function":            {figures{{In: 50, Work: 4e6}, light}, false, 99},
		"many rows in a backlog":     {figures{{In: 50, Out: 1e5}, light}, true, 99},
		"a function that keeps up":   {figures{{In: 50, Work: 1e5}, light}, false, 0},
		"an ordinary backlog":        {figures{{In: 1e6, Work: 1e6, Out: 1e6}, light}, true, 0},
		"alone on the topic":         {figures{{In: 50, Work: 4e6}}, true, 0},
		"beside a suspended one":     {figures{{In: 50, Work: 4e6}, {Name: "b", Suspended: true}}, true, 0},
		"beside an equally slow one": {figures{{In: 50, Work: 2e6}, {Name: "b", In: 50, Work: 2e6}}, true, 0},
	} {
		var m loadMeter
		start := time.Unix(1, 0)
		m.observe(start, nil, c.behind)
		m.observe(start.Add(loadPeriod), c.list, c.behind)
		if m.mark(c.list); c.list[0].SlowsOthers != c.want || len(m.slow) > 1 {
			t.Errorf("%s: marked %v, want %d%% for the first pipeline", name, m.slow, c.want)
		}
		if m.observe(start.Add(loadPeriod+slowFor), c.list, false); len(m.slow) > 0 {
			t.Errorf("%s: still marked when idle", name)
		}
	}
}

func TestALongStepOfHoldIsNamedWhileItLasts(t *testing.T) {
	start := time.Unix(1, 0)
	for lasted, named := range map[time.Duration]bool{loadPeriod / 2: false, loadPeriod: true} {
		m, list := loadMeter{since: start}, []partition.PipelineFigures{{Name: "a", Holds: true}}
		m.observeStep(start, "a", true)
		m.observe(start.Add(lasted), list, true)
		m.observeStep(start.Add(lasted), "a", true)
		m.mark(list)
		s := Status{Partitions: []Partition{{Figures: list[0]}}}
		if text := s.slowsText(); strings.Contains(text, "shorten HOLD") != named {
			t.Errorf("after %v: %s", lasted, text)
		}
	}
}
