package topicapi

import (
	"slices"
	"testing"
)

func TestOnlyTheNotesAboutPipelinesAreHidden(t *testing.T) {
	var d Detail
	d.NotePipeline("hourly", "the retention is too short")
	d.Notes = append(d.Notes, "The topic can grow.")
	d.NotePipeline("daily", "the retention is too short")
	slices.Sort(d.Notes) // the order must not matter

	d.hidePipelineNotes()
	if !slices.Equal(d.Notes, []string{"The topic can grow."}) {
		t.Errorf("the notes are %q", d.Notes)
	}
}
