package graph

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const hour = windows.Hour

// sum defines a pipeline that writes to a topic of its own name.
func sum(name, source, keys string) pipeline.Definition {
	d := pipeline.Default()
	d.Name = name
	d.Query = fmt.Sprintf("SELECT %s System.Timestamp() AS t, SUM(v) AS v INTO %s FROM %s", keys, name, source)
	return d
}

func chain() *Graph {
	return New([]pipeline.Definition{
		sum("total", "daily TIMESTAMP BY t GROUP BY TumblingWindow(day, 2)", ""),
		sum("daily", "hourly TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(day, 1)", "deviceId,"),
		sum("hourly", "devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(hour, 1)", "deviceId,"),
		sum("other", "devices TIMESTAMP BY at GROUP BY deviceId, TumblingWindow(hour, 1)", "deviceId,"),
	}, nil)
}

func entry(owner string, end windows.Tick, state doubts.State, accepted bool, since windows.Tick) doubts.Entry {
	return doubts.Entry{Device: "a", Ends: windows.Instant(end * hour), Doubt: doubts.Doubt{State: state, Accepted: accepted, Pipeline: owner}, Since: since}
}

// inherited describes the entries of some writers that come from another pipeline.
func inherited(writers []doubts.Writer) string {
	var texts []string
	for _, w := range writers {
		for _, e := range w.Entries.Where(func(e doubts.Entry) bool { return e.Pipeline != w.Pipeline }) {
			text := fmt.Sprintf("%s %q %d-%d of %s", e.State, e.Device, e.Ends.First()/hour, e.Ends.Last()/hour, e.Pipeline)
			if e.Accepted {
				text += ", accepted"
			}
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; ")
}

func TestDoubtsSpreadDownAChain(t *testing.T) {
	g := chain()
	rewritten := entry("daily", 24, doubts.Outdated, true, 7)
	rewritten.Cause.Code = reasons.Rewritten

	for name, c := range map[string]struct {
		own          doubts.Set
		daily, total string
	}{
		"the last hour of a day": {
			own:   doubts.Set{entry("hourly", 24, doubts.Outdated, false, 0)},
			daily: `outdated "a" 24-24 of hourly`, total: `outdated "" 48-48 of hourly`,
		},
		"the first hour of a day": {
			own:   doubts.Set{entry("hourly", 49, doubts.Pending, false, 0)},
			daily: `pending "a" 72-72 of hourly`, total: `pending "" 96-96 of hourly`,
		},
		"the middle of the chain": {own: doubts.Set{entry("daily", 24, doubts.Outdated, false, 0)}, total: `outdated "" 48-48 of daily`},
		"an accepted edit":        {own: doubts.Set{entry("hourly", 24, doubts.Outdated, true, 0)}},
		"an accepted loss": {
			own:   doubts.Set{entry("hourly", 24, doubts.Incomplete, true, 0)},
			daily: `incomplete "a" 24-24 of hourly, accepted`, total: `incomplete "" 48-48 of hourly, accepted`,
		},
		"accepted by the reader": {own: doubts.Set{entry("hourly", 24, doubts.Outdated, false, 5), entry("daily", 24, doubts.Outdated, true, 5)}},
		"written again since the reader's acceptance": {
			own:   doubts.Set{entry("hourly", 24, doubts.Outdated, false, 5), entry("daily", 24, doubts.Outdated, true, 5), rewritten},
			daily: `outdated "a" 24-24 of hourly`, total: `outdated "" 48-48 of hourly`,
		},
		"newer than the reader's acceptance": {
			own:   doubts.Set{entry("hourly", 24, doubts.Outdated, false, 6), entry("daily", 24, doubts.Outdated, true, 5)},
			daily: `outdated "a" 24-24 of hourly`, total: `outdated "" 48-48 of hourly`,
		},
	} {
		own := map[string][]doubts.Writer{}
		for _, e := range c.own {
			entries := c.own.Where(func(other doubts.Entry) bool { return other.Pipeline == e.Pipeline })
			own[e.Pipeline] = []doubts.Writer{{Layout: g.Pipeline(e.Pipeline).Outputs[0].Layout, Pipeline: e.Pipeline, Entries: entries}}
		}
		before := fmt.Sprint(own)

		all := g.Spread(own)
		for topic, want := range map[string]string{"hourly": "", "daily": c.daily, "total": c.total, "other": ""} {
			if got := inherited(all[topic]); got != want {
				t.Errorf("%s: %s inherits %s, want %s", name, topic, got, want)
			}
		}
		if fmt.Sprint(own) != before {
			t.Errorf("%s: the own entries have become %v", name, own)
		}
	}
}

func TestAChainHasEachReaderAfterItsSource(t *testing.T) {
	for name, want := range map[string][]string{"hourly": {"daily", "total"}, "daily": {"total"}, "total": nil, "missing": nil} {
		if got := chain().Chain(name); !slices.Equal(got, want) {
			t.Errorf("the chain of %s is %q, want %q", name, got, want)
		}
	}
}

func TestACircleOfPipelinesEnds(t *testing.T) {
	const rest = " TIMESTAMP BY t GROUP BY TumblingWindow(hour, 1)"
	g := New([]pipeline.Definition{sum("x", "y"+rest, ""), sum("y", "x"+rest, "")}, nil)
	all := g.Spread(map[string][]doubts.Writer{"x": {{Pipeline: "x", Entries: doubts.Set{entry("x", 1, doubts.Outdated, false, 0)}}}})

	if len(all["x"][0].Entries) == 0 || !slices.Equal(g.Chain("x"), []string{"y"}) {
		t.Errorf("the writers are %v, and the chain is %q", all, g.Chain("x"))
	}
}
