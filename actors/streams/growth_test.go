package streams

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

func TestRegroupingEndsWhenNoWindowHasMovedKeys(t *testing.T) {
	d := pipelines.Definition{Name: "p", Early: windows.Minute, Query: "SELECT COUNT(*) AS n INTO o FROM s GROUP BY deviceId, Tumbling(hour, 1)"}
	queries, err := pipelines.Compile(&d, true)
	if err != nil {
		t.Fatal(err)
	}
	grown := time.Date(2026, 1, 1, 0, 55, 0, 0, time.UTC)
	course := settings.Course{Current: settings.Run{Number: 1, Regroups: true}, Switched: grown}
	now := grown
	for course.Deciding == 0 && now.Day() == 1 {
		now = now.Add(time.Minute)
		cp := &eventlog.Checkpoint{Pipelines: []eventlog.PipelineClock{{ID: "p@1", Watermark: int64(windows.TickOf(now))}}}
		endRegrouping(&course, &d, queries, []committedCore{{Checkpoint: cp}}, now, 2)
	}
	// Keys may move until 01:05, so the window up to 02:00 is the last that needs the shuffle.
	if now.Sub(grown) != 65*time.Minute || course.Current.Regroups || !course.Runs(d)[0].Regroup {
		t.Errorf("at %s, the course is %+v", now, course)
	}
}

func TestACourseStoresWhatARecomputationNeeds(t *testing.T) {
	e, err := settings.Course{
		Current: settings.Run{Regroups: true, Single: []string{"s"}, References: map[string][]settings.ReferenceTime{"p/r": {{ID: 6}, {ID: 7, Passed: 15}}}},
		Widths:  map[string]settings.Width{"s": {TopicID: "01", Partitions: 2}}, KeysMoved: new(windows.Tick(20)),
		Gaps: []settings.Gap{{Text: "gap", Until: time.Unix(0, 0).UTC()}},
	}.Entry("p")
	const want = `{"version":1,"current":{"references":{"p/r":[{"id":6},{"id":7,"passed":15}]},"single":["s"],"regroups":true},` +
		`"widths":{"s":{"topicId":"01","partitions":2}},"keysMoved":20,"gaps":[{"text":"gap","until":"1970-01-01T00:00:00Z"}]}`
	if err != nil || string(e.Value) != want {
		t.Errorf("%s, %v", e.Value, err)
	}
}
