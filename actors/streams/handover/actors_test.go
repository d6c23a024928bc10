package handover

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const timedActor = "actor.f(devices TIMESTAMP BY t PARTITION BY deviceId)"

// takeoverOf returns an edit that has just held a run with a query, and keeps that query.
func takeoverOf(t *testing.T, query string, held settings.Run) *takeover {
	t.Helper()
	st := New(&catalog.Catalog{Env: catalog.Env{Log: &eventlog.Log{}, Group: &host.Group{}, Shuffles: make([]eventlog.TopicSpec, 1)}}, nil)
	st.Group.Clock = func() (at, stamp time.Time) { return at, stamp }

	d := pipeline.Default()
	d.Name = "p"
	d.Query = query
	d.Actors = `{"f":"1"}`
	d.Functions = `{"f":"old","g":"old"}`
	compiled, err := st.catalog.Compile(&d)
	if err != nil {
		t.Fatal(err)
	}

	course := &settings.Course{Current: held}
	course.Hold(d, 2)
	return &takeover{
		Steerer: st,
		course:  course,
		old:     compiledRun{Compiled: compiled, run: &course.Previous[0], def: &d},
		next:    compiledRun{Compiled: compiled, run: &course.Current, def: &d},
	}
}

func TestTheSwitchTimeOfAnEditWithAnActor(t *testing.T) {
	const reached = 10 * windows.Second
	for name, c := range map[string]struct {
		window  string
		held    settings.Run
		retimed bool
		want    windows.Tick
		gaps    int
	}{
		"tumbling windows end first":   {window: "Tumbling(day, 1)", want: windows.Day},
		"hopping windows have a gap":   {window: "Hopping(minute, 5, 1)", want: windows.Minute, gaps: 1},
		"other times do not wait":      {window: "Tumbling(day, 1)", retimed: true, want: reached, gaps: 1},
		"moved rows stay in their run": {window: "Tumbling(second, 1)", held: settings.Run{Retimed: true, After: new(reached)}, want: reached + windows.Second},
	} {
		edit := takeoverOf(t, "SELECT COUNT(*) FROM "+timedActor+" GROUP BY "+c.window, c.held)
		edit.reached = reached
		edit.next.run.Retimed = c.retimed

		if got := edit.actorSwitchTime(0); got != c.want || len(edit.course.Gaps) != c.gaps {
			t.Errorf("%s: got %s and %v, want %s", name, got, edit.course.Gaps, c.want)
		}
	}
}
