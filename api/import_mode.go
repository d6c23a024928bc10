package api

import (
	"encoding/json"
	"strconv"
)

// importMode says what to do with an import record. It is not case-sensitive.
type importMode string

// numberedModes are the modes in the order of the ImportMode enumeration in Azure's .NET SDK.
var numberedModes = [...]importMode{"createOrUpdate", "create", "update", "updateIfMatchETag", "createOrUpdateIfMatchETag",
	"delete", "deleteIfMatchETag", "updateTwin", "updateTwinIfMatchETag"}

// UnmarshalJSON also accepts a mode's number, which System.Text.Json writes by default. Any other
// value is kept as text, so that only its own record is rejected for having an unknown mode.
func (m *importMode) UnmarshalJSON(text []byte) error {
	if n, err := strconv.Atoi(string(text)); err == nil && n >= 0 && n < len(numberedModes) {
		*m = numberedModes[n]
	} else if json.Unmarshal(text, (*string)(m)) != nil {
		*m = importMode(text)
	}
	return nil
}
