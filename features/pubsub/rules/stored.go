package rules

import (
	"encoding/json"
	"fmt"
	"time"
)

// formatVersion is the version of docs/internals/formats/mqtt-rules.md.
const formatVersion = 1

// Stored is a rule as the hub's settings hold it.
type Stored struct {
	ID string `json:"-"` // the end of the setting's key
	Rule
	// Generation is that of the device or user when the rule was added. It is empty for a condition.
	Generation string    `json:"generation,omitempty"`
	Created    time.Time `json:"created"`
	// Imported says that the rule comes from an ACL, so the next import of its login replaces it.
	Imported bool `json:"imported,omitempty"`
	// Err says why the setting cannot be read. Such a rule is empty, and allows nothing.
	Err error `json:"-"`
}

type envelope struct {
	Version int `json:"version"`
	*Stored
}

// Encode returns the value of the rule's setting.
func (s *Stored) Encode() ([]byte, error) { return json.Marshal(envelope{formatVersion, s}) }

// Decode reads the setting of a rule. A failure is in [Stored.Err].
func Decode(id string, value []byte) *Stored {
	e := envelope{Stored: &Stored{ID: id}}
	err := json.Unmarshal(value, &e)
	switch {
	case e.Version > formatVersion:
		err = fmt.Errorf("the rule has format version %d; upgrade this node", e.Version)
	case err != nil:
	case e.Version != formatVersion:
		err = fmt.Errorf("invalid format version %d", e.Version)
	default:
		err = e.Normalize()
	}
	if err != nil {
		return &Stored{ID: id, Rule: Rule{Publish: []string{}, Subscribe: []string{}}, Err: fmt.Errorf("cannot read the stored rule: %w", err)}
	}
	return e.Stored
}
