package streams

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

const timedActor = "actor.f(devices TIMESTAMP BY t PARTITION BY deviceId)"

// editOf returns the course of an edit that has just held a run with a query.
func editOf(t *testing.T, query string, held settings.Run) (*Runner, *settings.Course, pipeline.Definition) {
	t.Helper()
	rn := &Runner{log: &eventlog.Log{}, Options: Options{Group: &host.Group{}, Shuffles: make([]eventlog.TopicSpec, 1)}}
	rn.Group.Clock = func() (at, stamp time.Time) { return at, stamp }
	d := pipeline.Default()
	d.Name, d.Query, d.Actors, d.Functions = "p", query, `{"f":"1"}`, `{"f":"old","g":"old"}`
	course := &settings.Course{Current: held}
	course.Hold(d, 2)
	return rn, course, d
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
		rn, course, d := editOf(t, "SELECT COUNT(*) FROM "+timedActor+" GROUP BY "+c.window, c.held)
		queries, err := rn.compile(&d, true)
		course.Current.Retimed = c.retimed
		if got := rn.actorSwitchTime(course, queries, queries, 0, reached); err != nil || got != c.want || len(course.Gaps) != c.gaps {
			t.Errorf("%s: got %s and %v, want %s: %v", name, got, course.Gaps, c.want, err)
		}
	}
}

func TestEditsInWhichAnActorWouldMissRowsAreRefused(t *testing.T) {
	rn, course, d := editOf(t, "SELECT * FROM "+timedActor, settings.Run{Edited: true, Retimed: true})
	if err := rn.editActors(course, &d); err == nil || !strings.Contains(err.Error(), "cannot change the query yet") {
		t.Errorf("after an unfinished change of times: %v", err)
	}
	rn, course, d = editOf(t, "SELECT * FROM actor.g("+timedActor+" PARTITION BY site)", settings.Run{})
	course.Current.Inherits = true
	if err := rn.editActors(course, &d); err == nil || !strings.Contains(err.Error(), "suspended") {
		t.Errorf("with a suspended actor that reads an actor: %v", err)
	}
}

func TestNewCodeReachesTheRunThatWaitsForItsSwitch(t *testing.T) {
	_, course, stored := editOf(t, "SELECT * FROM "+timedActor, settings.Run{})
	d := stored
	d.Functions = `{"f":"new"}`
	if replaceCode(course, &stored, &d); course.Previous[0].Definition.Functions != d.Functions || course.Resumes != 1 {
		t.Errorf("%+v", course.Previous[0].Definition)
	}
}
