package hubs

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device/enrollment"
)

// settingPrefix is followed by the name of a hub. Each hub is a setting of its own, because the CAs of
// all hubs together could exceed the size of a record.
const settingPrefix = "linked-hub/"

const storedVersion = 1

// storedHub is the value of a hub's setting.
type storedHub struct {
	Version int `json:"version"`
	enrollment.LinkedHub
}

// keyScope is the scope under which the key of a hub's policy is sealed.
func keyScope(name string) string { return "linkedHubs/" + name }

func encodeLink(link enrollment.LinkedHub) ([]byte, error) {
	return json.Marshal(storedHub{storedVersion, link})
}

// decodeLink reads the setting of a hub. The own hub has a default, so its value may be nil.
func decodeLink(name string, value []byte) (enrollment.LinkedHub, error) {
	switch {
	case value == nil && name == enrollment.OwnHub:
		return enrollment.LinkedHub{Name: name, Weight: defaultWeight}, nil
	case value == nil:
		return enrollment.LinkedHub{}, notLinked(name)
	}
	var s storedHub
	if err := json.Unmarshal(value, &s); err != nil {
		return enrollment.LinkedHub{}, fmt.Errorf("cannot parse the stored setting %s%s, which is damaged or from a newer version of gemello: %w", settingPrefix, name, err)
	}
	if s.Version != storedVersion {
		return enrollment.LinkedHub{}, fmt.Errorf("the stored setting %s%s has the unknown version %d; upgrade this node", settingPrefix, name, s.Version)
	}
	return s.LinkedHub, nil
}

func notLinked(name string) error { return fmt.Errorf("%w: %.255q", enrollment.ErrHubNotFound, name) }
