package document

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
)

// Twin is the JSON object of an initial twin.
type Twin struct {
	Tags       json.RawMessage `json:"tags,omitempty"`
	Properties TwinProperties  `json:"properties"`
}

// TwinProperties holds the desired properties of an initial twin.
type TwinProperties struct {
	Desired json.RawMessage `json:"desired,omitempty"`
}

// FromTwin returns the object of an initial twin. Both sections are always present.
func FromTwin(t enrollment.Twin) *Twin {
	object := func(raw json.RawMessage) json.RawMessage {
		if len(raw) == 0 {
			return json.RawMessage("{}")
		}
		return raw
	}
	return &Twin{object(t.Tags), TwinProperties{object(t.Desired)}}
}

// ToTwin checks an initial twin by the rules of device twins, and returns it with sorted members and
// without nulls, $version and $metadata. A nil twin is empty.
func ToTwin(d *Twin) (enrollment.Twin, error) {
	if d == nil {
		return enrollment.Twin{}, nil
	}
	given := enrollment.Twin{Tags: section(d.Tags), Desired: section(d.Properties.Desired)}
	if given.Tags == nil && given.Desired == nil {
		return given, nil
	}
	twin := device.NewTwin()
	if _, err := twin.Apply(&device.TwinChange{Body: given.Body(), Replace: true}, time.Unix(0, 0)); err != nil {
		return enrollment.Twin{}, fmt.Errorf("initialTwin: %w", err)
	}
	return enrollment.Twin{Tags: section(twin.Tags.AppendDocument(nil)), Desired: section(twin.Desired.AppendDocument(nil))}, nil
}

// section returns tags or desired properties, or nil if there are none.
//
// Clients that are generated from Azure's API description add the members count, version and
// metadata. Usually these are null, and disappear like any null. With values, they are removed only if
// metadata has Azure's shape, because count and version are ordinary names for a property too.
func section(raw json.RawMessage) json.RawMessage {
	switch string(raw) {
	case "", "null", `""`, "{}":
		return nil
	}
	var members, metadata map[string]json.RawMessage
	if json.Unmarshal(raw, &members) != nil || json.Unmarshal(members["metadata"], &metadata) != nil ||
		members["count"] == nil || members["version"] == nil ||
		len(metadata) != 2 || metadata["lastUpdated"] == nil || metadata["lastUpdatedVersion"] == nil {
		return raw
	}
	delete(members, "count")
	delete(members, "version")
	delete(members, "metadata")
	rest, _ := json.Marshal(members) // every member was decoded just now
	return rest
}
