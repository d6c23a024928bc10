package settings

import "encoding/json"

// PipelineFields is followed by the name of a pipeline. Its value is a [FieldEdits].
const PipelineFields = "pipeline-fields/"

// FieldEdits says how edits have changed the fields of devices that a pipeline reads. Names are in lower case.
type FieldEdits struct {
	Version int `json:"version"`
	// Replaced has each field that an edit added, with the fields that the pipeline has dropped then or since.
	Replaced map[string][]string `json:"replaced"`
}

// FieldEditsOf returns the edits of a pipeline. There are none if the setting is missing or unreadable.
func FieldEditsOf(values map[string][]byte, name string) (e FieldEdits) {
	const version = 1
	if json.Unmarshal(values[PipelineFields+name], &e) != nil || e.Version != version || e.Replaced == nil {
		return FieldEdits{Version: version, Replaced: map[string][]string{}}
	}
	return e
}
