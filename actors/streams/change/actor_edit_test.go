package change

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

const timedActor = "actor.f(devices TIMESTAMP BY t PARTITION BY deviceId)"

// editOf returns the course of an edit that has just held a run with a query.
func editOf(t *testing.T, query string, held settings.Run) (*Editor, *settings.Course, pipeline.Definition) {
	t.Helper()
	ed := New(&catalog.Catalog{Env: catalog.Env{Log: &eventlog.Log{}, Group: &host.Group{}, Shuffles: make([]eventlog.TopicSpec, 1)}}, nil, nil)
	ed.Group.Clock = func() (at, stamp time.Time) { return at, stamp }
	d := pipeline.Default()
	d.Name, d.Query, d.Actors, d.Functions = "p", query, `{"f":"1"}`, `{"f":"old","g":"old"}`
	course := &settings.Course{Current: held}
	course.Hold(d, 2)
	return ed, course, d
}

func TestEditsInWhichAnActorWouldMissRowsAreRefused(t *testing.T) {
	ed, course, d := editOf(t, "SELECT * FROM "+timedActor, settings.Run{Edited: true, Retimed: true})
	if err := ed.editActors(course, &d); err == nil || !strings.Contains(err.Error(), "cannot change the query yet") {
		t.Errorf("after an unfinished change of times: %v", err)
	}
	ed, course, d = editOf(t, "SELECT * FROM actor.g("+timedActor+" PARTITION BY site)", settings.Run{})
	course.Current.Inherits = true
	if err := ed.editActors(course, &d); err == nil || !strings.Contains(err.Error(), "suspended") {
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
