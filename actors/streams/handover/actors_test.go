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

// editOf returns the course of an edit that has just held a run with a query.
func editOf(t *testing.T, query string, held settings.Run) (*Steerer, *settings.Course, pipeline.Definition) {
	t.Helper()
	st := New(&catalog.Catalog{Env: catalog.Env{Log: &eventlog.Log{}, Group: &host.Group{}, Shuffles: make([]eventlog.TopicSpec, 1)}}, nil)
	st.Group.Clock = func() (at, stamp time.Time) { return at, stamp }
	d := pipeline.Default()
	d.Name, d.Query, d.Actors, d.Functions = "p", query, `{"f":"1"}`, `{"f":"old","g":"old"}`
	course := &settings.Course{Current: held}
	course.Hold(d, 2)
	return st, course, d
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
		st, course, d := editOf(t, "SELECT COUNT(*) FROM "+timedActor+" GROUP BY "+c.window, c.held)
		queries, err := st.catalog.PlanFor(&d, true)
		course.Current.Retimed = c.retimed
		if got := st.actorSwitchTime(course, queries, queries, 0, reached); err != nil || got != c.want || len(course.Gaps) != c.gaps {
			t.Errorf("%s: got %s and %v, want %s: %v", name, got, course.Gaps, c.want, err)
		}
	}
}
