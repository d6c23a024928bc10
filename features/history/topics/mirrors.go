package topics

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/gemello/gemello/actors/settings"
)

// MirrorState says whether the history's location repeats the records of a result topic. The zero value is for a
// topic without a mirror.
type MirrorState string

// The states of a mirror.
const (
	Mirrored MirrorState = "on"

	// Discarded means that the files must be neither read nor written until they are deleted.
	Discarded MirrorState = "discarded"
)

// Mirrors stores which topics have a mirror. The pipelines cannot tell that, because a topic outlasts its pipeline.
// A mirror needs no identity in its setting: its manifest names the topic's ID, and a reader checks that.
type Mirrors struct {
	settings *settings.Settings
	states   *settings.View[map[string]MirrorState]
}

type mirrorEntry struct {
	Version int         `json:"version"`
	State   MirrorState `json:"state"`
}

// NewMirrors returns the mirrors of a node.
func NewMirrors(s *settings.Settings) *Mirrors {
	decodeAll := func(values map[string][]byte, _ map[string]MirrorState) map[string]MirrorState {
		states := map[string]MirrorState{}
		for key, value := range values {
			var e mirrorEntry
			if json.Unmarshal(value, &e) == nil && e.Version == entryVersion { // otherwise, queries read the log
				states[strings.TrimPrefix(key, settings.TopicMirror)] = e.State
			}
		}
		return states
	}

	return &Mirrors{settings: s, states: settings.NewView(s, settings.TopicMirror, decodeAll)}
}

// States returns the state of each topic that has one. The caller must not change the map.
func (m *Mirrors) States() map[string]MirrorState { return m.states.Get() }

// Has reports whether a topic's mirror may be read.
func (m *Mirrors) Has(topic string) bool { return m.States()[topic] == Mirrored }

// Set stores the states of some topics.
func (m *Mirrors) Set(ctx context.Context, states map[string]MirrorState) error {
	var entries []settings.Entry
	for topic, state := range states {
		e := settings.Entry{Key: settings.TopicMirror + topic}
		if state != "" {
			e.Value, _ = json.Marshal(mirrorEntry{Version: entryVersion, State: state}) // a number and a string always encode
		}
		entries = append(entries, e)
	}
	if len(entries) == 0 {
		return nil
	}

	return m.settings.Transact(ctx, func(map[string][]byte) ([]settings.Entry, error) { return entries, nil })
}
