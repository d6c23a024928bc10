package settings

import (
	"encoding/json"
	"testing"
)

func TestTheStoredFormOfFieldEdits(t *testing.T) {
	t.Parallel()
	const stored, none = `{"version":1,"replaced":{"damp":null,"warmth":["heat"]}}`, `{"version":1,"replaced":{}}`
	for value, want := range map[string]string{stored: stored, "": none, `{"version":1}`: none, `{"version":2,"replaced":{"a":["b"]}}`: none} {
		got, err := json.Marshal(FieldEditsOf(map[string][]byte{"pipeline-fields/p": []byte(value)}, "p"))
		if err != nil || string(got) != want {
			t.Errorf("%q is read as %s (%v), want %s", value, got, err, want)
		}
	}
}
