package host

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

var toValves = Urgency{Topics: map[string]bool{"valves": true}}

// steadyWriter writes a row to the topic that each record's value names. No row is rare.
type steadyWriter struct{ *scheduled }

func (w steadyWriter) Apply(r *partition.Record) error {
	w.position = r.Offset + 1
	w.effects.Entry(w.effects.Topic(string(r.Value)), "key", r.Value)
	return nil
}

func newSteadyWriter(source string, u Urgency) *scheduled {
	s := newScheduled(source, 0, 0)
	s.term.core = steadyWriter{s}
	s.term.group.SetUrgency(u)
	return s
}

func TestUrgentCommitsFallOnTheirTicksWhateverTheLoad(t *testing.T) {
	twins := Urgency{Topics: toValves.Topics, Twins: true}
	for name, c := range map[string]struct {
		urgency             Urgency
		kind, source, topic string
		disk, every, offset time.Duration
	}{
		"no sink":            {Urgency{}, KindPipelines, "devices", "valves", 0, testInterval, 0},
		"another topic":      {twins, KindPipelines, "devices", "report", 0, testInterval, 0},
		"the sink's topic":   {toValves, KindPipelines, "devices", "valves", 0, urgentEvery, 0},
		"a reader":           {toValves, KindPipelines, "results", "valves", 0, urgentEvery, urgentEvery / 2},
		"a slow disk":        {toValves, KindPipelines, "devices", "valves", 2 * urgentEvery, 2 * urgentEvery, 0},
		"a route":            {toValves, KindDevices, "devices", "valves", 0, urgentEvery, 0},
		"telemetry":          {toValves, KindDevices, "devices", "events", 0, testInterval, 0},
		"telemetry for twin": {twins, KindDevices, "devices", "events", 0, urgentEvery, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSteadyWriter(c.source, c.urgency)
				s.term.Kind, s.disk = c.kind, c.disk
				s.term.numbers = eventNumbers{numbering: &eventlog.Numbering{}, prepared: true} // there is no log to ask
				go func() { _ = s.term.loop(t.Context()) }()
				pause.For(t.Context(), time.Microsecond) // so that no record comes at a tick
				s.send(t, c.topic, 2*time.Millisecond, time.Second)
				at := s.committed()
				defer pause.For(t.Context(), 3*c.disk) // until the last commit has ended
				if c.offset > 0 {                      // a reader's regular commits fall between its urgent commits
					at = slices.DeleteFunc(at, func(at time.Time) bool { return at.Sub(at.Truncate(testInterval)) == 200*time.Millisecond })
				}
				offTick := slices.ContainsFunc(at, func(at time.Time) bool { return at.Sub(at.Truncate(urgentEvery)) != c.offset })
				if offTick || len(at) != int(time.Second/c.every) {
					t.Errorf("commits at %v, want one every %v", at, c.every)
				}
			})
		})
	}
}

func TestANodeLimitsItsUrgentCommitsAndPostponesTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pause.Tick(t.Context(), testInterval)
		all := newSteadyWriter("devices", toValves)
		for range urgentCommits/2 + 3 {
			s := newSteadyWriter("devices", toValves)
			s.term.group, s.commits = all.term.group, all.commits
			go func() { _ = s.term.loop(t.Context()) }()
			s.send(t, "valves", time.Microsecond, time.Microsecond)
		}
		for tick, want := range []int{urgentCommits / 2, 3, 0} {
			pause.For(t.Context(), urgentEvery)
			if got := len(all.committed()); got != want {
				t.Errorf("%d commits at tick %d, want %d", got, tick, want)
			}
		}
	})
}
