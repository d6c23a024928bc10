package settings

import (
	"bytes"
	"encoding/json"

	"github.com/gemello/gemello/sql/pipeline"
)

// storedDefinition is a definition as the settings hold it.
type storedDefinition struct {
	pipeline.Definition
	// Rules is a version of the SQL rules. Without it, a node of 0.7 would give the query the oldest meaning that the hub
	// has had. Of this release, only the migration reads it. Stop writing it when no cluster can roll from 0.7.
	Rules int `json:"rules"`
}

func storedForm(d pipeline.Definition) *storedDefinition { return &storedDefinition{d, 7} }

// PipelineEntry returns the setting that stores a definition.
func PipelineEntry(d pipeline.Definition) (Entry, error) {
	v, err := json.Marshal(storedForm(d))
	return Entry{Key: Pipeline + d.Name, Value: v}, err
}

// ParsePipeline parses a stored definition.
func (s *Settings) ParsePipeline(value []byte, d *pipeline.Definition) error {
	if err := json.Unmarshal(value, d); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.fillStandIn(d)
	return nil
}

// fillStandIn gives a stored definition the stand-in of its run, so that it compiles wherever it is shown, backed up
// or replaced. s.mu must be held.
func (s *Settings) fillStandIn(d *pipeline.Definition) {
	value := s.values[PipelineCourse+d.Name]
	if !bytes.Contains(value, []byte(`"standIn"`)) { // nearly all courses, which need not be parsed then
		return
	}

	course, _ := ParseCourse(d.Name, value) // PipelineRuns reports this error
	d.Former.StandIn = course.Current.Former.StandIn
}
