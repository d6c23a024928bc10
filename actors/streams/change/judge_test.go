package change

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
)

const (
	hourlySum  = "SELECT SUM(v) AS n INTO o FROM devices GROUP BY deviceId, Tumbling(hour, 1)"
	hourlyMax  = "SELECT MAX(v) AS n INTO o FROM devices GROUP BY deviceId, Tumbling(hour, 1)"
	topicSum   = "SELECT SUM(v) AS n INTO o FROM other GROUP BY deviceId, Tumbling(hour, 1)"
	timedActor = "actor.f(devices TIMESTAMP BY t PARTITION BY deviceId)"
	actorRows  = "SELECT * INTO o FROM " + timedActor
	twoActors  = "SELECT * INTO o FROM actor.g(" + timedActor + " PARTITION BY site)"

	droppedWindows = "the open windows of changed queries are dropped"
	actorsStay     = "the actors keep their state"
	oldRun, newRun = 3, 7
)

func compiled(t *testing.T, query string) Version {
	t.Helper()
	if query == "" {
		return Version{}
	}

	d := pipeline.Default()
	d.Name = "p"
	d.Query = query
	if strings.Contains(query, "actor.") {
		d.Actors = `{"f":"1"}`
		d.Functions = `{"f":"old","g":"old"}`
	}

	plan, err := pipelines.Compile(&d, true)
	if err != nil {
		t.Fatal(err)
	}
	leaf := plan[0].First()
	return Version{Definition: d, Plan: plan, Sources: []string{leaf.Source}, FromDevices: leaf.FromDevices, Runnable: true}
}

func withPrevious(n int) func(*Facts) {
	return func(f *Facts) {
		f.Course.Previous = slices.Repeat([]settings.Run{{Definition: new(f.Stored.Definition)}}, n)
	}
}

func grewAgo(ago time.Duration) func(*Facts) {
	return func(f *Facts) {
		f.ReliesOnMovedKeys = true
		f.Course.Grew = f.Now.Add(-ago)
	}
}

// outline is what the cases compare of the next course. It is zero if the course stays.
type outline struct {
	run, resumes                uint64
	previous, gaps, partial     int
	inherits, retimed, regroups bool
}

func outlineOf(c *settings.Course) outline {
	if c == nil {
		return outline{}
	}
	run := &c.Current
	return outline{
		run: run.Number, resumes: c.Resumes, previous: len(c.Previous), gaps: len(c.Gaps), partial: len(run.Partial),
		inherits: run.Inherits, retimed: run.Retimed, regroups: run.Regroups,
	}
}

func TestJudge(t *testing.T) {
	held := outline{run: newRun, previous: 1, resumes: 1}
	suspended := Condition{Suspended: true}
	expired := Condition{ExpiredIn: "partition 2"}
	suspendedAndExpired := Condition{Suspended: true, ExpiredIn: "partition 2"}

	cases := map[string]struct {
		stored, next string
		how          How
		condition    Condition
		adjust       func(*Facts)

		action     Action
		course     outline
		cost, loss string
		refusal    string
		temporary  bool // the refusal ends by itself, and is no reason for a restart
	}{
		"a new pipeline needs no course": {next: hourlySum, action: Keep},
		"an unchanged pipeline stays":    {stored: hourlySum, next: hourlySum, action: Keep},
		"a comment is no edit":           {stored: hourlySum, next: hourlySum + " -- kWh", action: Keep},
		"an edit recomputes the open windows": {
			stored: hourlySum, next: hourlyMax,
			action: Switch, course: held, cost: pipelinefile.Recomputes,
		},
		"an edit replaces an edit without a switch time": {
			stored: hourlySum, next: hourlyMax, adjust: func(f *Facts) { f.Course.Hold(f.Stored.Definition, 5) },
			action: Switch, course: outline{run: 5, previous: 1}, cost: pipelinefile.Recomputes,
		},
		"another session gap moves rows": {
			stored: "SELECT COUNT(*) AS n INTO o FROM s GROUP BY id, SessionWindow(second, 9, 60)",
			next:   "SELECT COUNT(*) AS n INTO o FROM s GROUP BY id, SessionWindow(second, 3, 60)",
			action: Switch, course: held, loss: reach.MovedRowsWarning,
		},

		"a new pipeline starts in the past": {next: hourlySum, how: How{FromStart: true}, action: Restart, course: outline{run: newRun}},
		"a stored pipeline does not":        {stored: hourlySum, next: hourlySum, how: How{FromStart: true}, refusal: "exists already"},
		"a repeated backfill changes nothing": {
			stored: hourlySum, next: hourlySum, how: How{FromStart: true}, adjust: func(f *Facts) { f.Course.Backfilled = f.Now },
			action: Keep,
		},
		"a restart goes back to the past": {
			stored: hourlySum, next: hourlySum, how: How{FromStart: true, Restart: true},
			action: Restart, course: outline{run: newRun}, loss: droppedWindows,
		},

		"a restart keeps an unchanged query": {stored: hourlySum, next: hourlySum, how: How{Restart: true}, action: Keep},
		"a restart drops a changed query with its gaps": {
			stored: hourlySum, next: hourlyMax, how: How{Restart: true}, adjust: func(f *Facts) { f.Course.Gaps = make([]settings.Gap, 1) },
			action: Restart, course: outline{run: oldRun}, loss: droppedWindows,
		},
		"a restart ends a catch-up": {
			stored: hourlySum, next: hourlySum, how: How{Restart: true}, condition: Condition{Behind: true},
			action: Restart, course: outline{run: newRun}, loss: droppedWindows,
		},
		"another source restarts": {
			stored: hourlySum, next: topicSum,
			action: Restart, course: outline{run: oldRun}, loss: droppedWindows,
		},
		"a pipeline without its source loses nothing": {
			stored: hourlySum, next: hourlyMax, condition: Condition{Waiting: true, NoSource: true},
			action: Restart, course: outline{run: oldRun},
		},

		"the new run inherits from a suspended run, and does not regroup": {
			stored: hourlySum, next: hourlyMax, condition: suspended, adjust: grewAgo(time.Minute),
			action: Switch, course: outline{run: newRun, previous: 1, resumes: 1, inherits: true}, cost: pipelinefile.Recomputes,
		},
		"the groups of a suspended run cannot move": {
			stored: hourlySum, next: hourlyMax, condition: suspended, adjust: func(f *Facts) { f.Next.ShufflePartitions = 2 },
			refusal: "cannot change shuffle_partitions",
		},
		"an edit soon after a growth regroups": {
			stored: hourlySum, next: hourlyMax, adjust: grewAgo(time.Hour),
			action: Switch, course: outline{run: newRun, previous: 1, resumes: 1, regroups: true}, cost: pipelinefile.Recomputes,
		},
		"an edit long after a growth does not": {
			stored: hourlySum, next: hourlyMax, adjust: grewAgo(72 * time.Hour),
			action: Switch, course: held, cost: pipelinefile.Recomputes,
		},

		"the old run finishes windows whose input has expired": {
			stored: hourlySum, next: hourlyMax, condition: expired,
			action: Switch, course: held, cost: pipelinefile.Finishes,
		},
		"a suspended run cannot finish them": {
			stored: hourlySum, next: hourlyMax, condition: suspendedAndExpired,
			refusal: "from partition 2; resume the pipeline first",
		},
		"a configuration file drops them, and marks their rows": {
			stored: hourlySum, next: hourlyMax, how: How{lenient: true}, condition: suspendedAndExpired,
			action: Restart, course: outline{run: newRun, gaps: 1, partial: 1}, loss: droppedWindows,
		},
		"too many waiting runs are refused": {
			stored: hourlySum, next: hourlyMax, adjust: withPrevious(maxPrevious),
			refusal: "8 earlier versions",
		},
		"a configuration file drops too many waiting runs": {
			stored: hourlySum, next: hourlyMax, how: How{lenient: true}, adjust: withPrevious(maxPrevious),
			action: Restart, course: outline{run: newRun, gaps: 1, partial: 1}, loss: droppedWindows,
		},

		"new code resumes an actor": {
			stored: actorRows, next: actorRows, adjust: func(f *Facts) { f.Next.Functions = `{"f":"new"}` },
			action: Keep, course: outline{run: oldRun, resumes: 1}, cost: actorsStay,
		},
		"another time column retimes an actor": {
			stored: actorRows, next: strings.Replace(actorRows, "BY t", "BY u", 1),
			action: Switch, course: outline{run: newRun, previous: 1, resumes: 1, retimed: true}, cost: actorsStay,
		},
		"an edit waits for an unfinished change of times": {
			stored: actorRows, next: actorRows + " WHERE v > 0", adjust: func(f *Facts) { f.Course.Current = settings.Run{Edited: true, Retimed: true} },
			refusal: "cannot change the query yet", temporary: true,
		},
		"a suspended actor that reads an actor would miss rows": {
			stored: twoActors, next: twoActors + " WHERE v > 0", condition: suspended,
			refusal: "an actor would miss rows",
		},
		"an actor cannot wait for expired input": {
			stored: actorRows, next: actorRows + " WHERE v > 0", condition: expired,
			refusal: "just after its windows have ended",
		},
	}

	now := time.Date(2026, time.March, 20, 12, 30, 0, 0, time.UTC)
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			f := Facts{
				How: c.how, Stored: compiled(t, c.stored), Next: compiled(t, c.next), Condition: c.condition,
				Course: settings.Course{Current: settings.Run{Number: oldRun}}, NewRun: newRun,
				Partitions: 8, Now: now, Stamp: now,
			}
			if c.adjust != nil {
				c.adjust(&f)
			}

			v, err := Judge(f)
			if c.refusal != "" {
				if !errors.Is(err, pipelines.ErrDefinition) || !strings.Contains(err.Error(), c.refusal) {
					t.Fatalf("got %v, want a refusal with %q", err, c.refusal)
				}
				if faults := sql.SplitErrors(err); len(faults) != 1 && !c.temporary {
					t.Errorf("the refusal splits into several faults: %q", faults)
				}
				if _, restartHelps := errors.AsType[*restartError](err); restartHelps == c.temporary {
					t.Errorf("the refusal asks for a restart: %v", restartHelps)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}

			if got := outlineOf(v.Course); v.Action != c.action || got != c.course {
				t.Errorf("got the action %d with %+v, want %d with %+v", v.Action, got, c.action, c.course)
			}
			if strings.Join(v.Costs, "|") != c.cost || strings.Join(v.Losses, "|") != c.loss {
				t.Errorf("got the costs %q and the losses %q, want %q and %q", v.Costs, v.Losses, c.cost, c.loss)
			}
		})
	}
}

func TestNewCodeReachesTheRunThatWaitsForItsSwitch(t *testing.T) {
	f := Facts{Stored: compiled(t, actorRows), Next: compiled(t, actorRows)}
	f.Course.Hold(f.Stored.Definition, newRun)
	f.Next.Functions = `{"f":"new"}`

	v, err := Judge(f)
	if err != nil {
		t.Fatal(err)
	}
	if got := v.Course.Previous[0].Definition.Functions; got != f.Next.Functions || v.Course.Resumes != 1 {
		t.Errorf("the held run has the code %s after %d resumes", got, v.Course.Resumes)
	}
	if got := f.Course.Previous[0].Definition.Functions; got != f.Stored.Functions {
		t.Errorf("Judge has changed the code in its facts to %s", got)
	}
}
