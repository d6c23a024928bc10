package pipelines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

func TestWhyNamesThePartitionThatGroupsOfSeveralWaitFor(t *testing.T) {
	c := New(Options{Source: "shuffle", Merges: true}, 0)
	d := Definition{Name: "p", Query: sites + "GROUP BY site, TumblingWindow(second, 10)", Late: windows.Hour, Early: windows.Hour}
	if _, err := c.Switch([]Definition{d}, 1, nil); err != nil {
		t.Fatal(err)
	}
	end := partitiontest.Base + 100*windows.Second
	says := func(what string) {
		t.Helper()
		if w, ok := c.Why("p", "", end, 0); !ok || w.Closed || !strings.Contains(w.Text, what) {
			t.Errorf("%s\nshould say %q", w.Text, what)
		}
	}
	hear := func(from int32, at windows.Tick) {
		t.Helper()
		s := shuffled{kind: shuffleWatermark, pipeline: c.pipes[0].tag, settings: 1, from: from, of: 2, time: at}
		if err := c.Apply(&partition.Record{Offset: c.Position(), Value: s.append(nil)}); err != nil {
			t.Fatal(err)
		}
	}
	says("No partition has reported its watermark yet")
	hear(0, end-20*windows.Second)
	says("waiting for partition 1, which has not reported its watermark yet")
	hear(1, end-30*windows.Second)
	says("waiting for partition 1, whose last reported watermark is " + (end - 30*windows.Second).String())
	hear(1, end)
	says("waiting for partition 0")
}

func TestWhyNamesTheNearestWindowsIfNoneEndsAtTheTime(t *testing.T) {
	at := func(second windows.Tick) windows.Tick { return partitiontest.Base + second*windows.Second }
	for window, nearest := range map[string][2]windows.Tick{
		"TumblingWindow(second, 10)":            {at(10), at(20)},
		"HoppingWindow(second, 60, 5)":          {at(15), at(20)},
		"TumblingWindow(day, 1, 'Europe/Rome')": {at(2800 - 24*3600), at(2800)}, // Base is 23:13:20 in Rome
	} {
		c := New(Options{Source: "s", SinglePartition: true, State: partitiontest.Memory{}}, 0)
		if _, err := c.Switch([]Definition{{Name: "p", Query: sites + "GROUP BY site, " + window, Early: windows.Hour}}, 1, nil); err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("No window ends at %s. The nearest windows end at %s and at %s.", at(17), nearest[0], nearest[1])
		if w, _ := c.Why("p", "", at(17), 0); !strings.HasPrefix(w.Text, want) || w.End != nearest[1] {
			t.Errorf("%s: got %swant %s", window, w.Text, want)
		}
		if w, _ := c.Why("p", "", nearest[0], 0); !strings.HasPrefix(w.Text, "Window (") {
			t.Errorf("%s, at the end of a window: got %s", window, w.Text)
		}
	}
}

func TestWhyExplainsTheRequestedWindowWithHold(t *testing.T) {
	const query = "SELECT INCREASE(v) INTO o FROM s TIMESTAMP BY t OVER deviceId GROUP BY deviceId, Tumbling(second, 10) HOLD Duration(minute, 1)"
	g := newRig(t, Options{Source: "s", SinglePartition: true}, 0)
	g.plans([]Definition{clockDefinition("p", query)}, nil)
	g.sendClocks(1, 4, "good")
	nodes := g.core.pipes[0].nodes
	w, _ := g.core.WhyOf("p", Subject{Place: nodes[len(nodes)-1].place}, "good", partitiontest.Base+27*windows.Second, 0)
	for _, want := range []string{"No window ends at", "even if newer records arrive", "HOLD keeps that record valid"} {
		if !strings.Contains(w.Text, want) || w.End != partitiontest.Base+30*windows.Second {
			t.Errorf("%s\nshould say %q", w.Text, want)
		}
	}
}
