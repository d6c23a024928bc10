package streams

import (
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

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

// The stored key must keep matching the plan, or a replay would give records other times.
func TestOnlyAddedPartitionsInheritAStoredWatermark(t *testing.T) {
	queries, err := pipelines.Compile(&pipelines.Definition{Name: "p", Early: windows.Minute, Query: "SELECT v INTO o FROM s TIMESTAMP BY t"}, true)
	if err != nil {
		t.Fatal(err)
	}
	course, err := settings.ParseCourse("p", []byte(`{"version":1,"added":[{"topic":"s","topicId":"01","partitions":3,"first":2,"watermarks":{"\"t\" \"t\" 1":7}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	plan := queries[0].TimePlan()
	for p, want := range []windows.Tick{0, 0, 7, 0} {
		if got := course.InheritedWatermarks("s", "01", int32(p))[plan]; got != want {
			t.Errorf("partition %d inherits %d for the plan %q, want %d", p, got, plan, want)
		}
	}
	if got := course.InheritedWatermarks("s", "02", 2); got != nil {
		t.Errorf("a topic that was created again inherits %v", got)
	}
}
