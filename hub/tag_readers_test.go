package hub

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestTheEarlierRunsOfAPipelineReadTags(t *testing.T) {
	var course settings.Course
	for i, tag := range []string{"line", "room"} {
		d := pipeline.Default()
		d.Name, d.Query = "p", "SELECT $twin.tags."+tag+" INTO o FROM devices"
		course.Hold(d, uint64(i+1))
	}
	entry, err := course.Entry("p")
	if err != nil {
		t.Fatal(err)
	}
	var runs storedRuns
	if err := json.Unmarshal(entry.Value, &runs); err != nil {
		t.Fatal(err)
	}
	if tags, err := runs.tags(new(settings.Settings)); err != nil || fmt.Sprint(tags) != "[[line] [room]]" {
		t.Errorf("the runs read %v, %v", tags, err)
	}
}
