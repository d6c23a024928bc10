package catalog

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/definition"
)

// storedVersion is the version of the format of [Stored]. Each earlier version lacks only some of its settings.
const storedVersion = 6

// Stored is a dashboard as the settings have it.
type Stored struct {
	Version int `json:"version"`
	// ETag is random, so that it tells a viewer nothing about the panels that are hidden.
	ETag    string    `json:"etag"`
	Updated time.Time `json:"updated"`
	definition.Dashboard
}

// Entry is a decoded setting. It must not be changed.
type Entry struct {
	Stored
	// Err says why the setting cannot be decoded. The entry then has only a name and a title.
	Err error
	// Plan compiles the queries in its first call.
	Plan func() definition.Plan

	value []byte
}

func decode(name string, value []byte) *Entry {
	e := &Entry{value: value}
	if err := json.Unmarshal(value, &e.Stored); err != nil || e.Version < 1 || e.Version > storedVersion {
		e.Stored = Stored{Dashboard: definition.Dashboard{Name: name, Title: name}}
		e.Err = fmt.Errorf("%w: this version of gemello cannot read the dashboard %s; upgrade the node, or delete the dashboard", rest.ErrConflict, name)
	}
	e.Plan = sync.OnceValue(e.Dashboard.Plan)
	return e
}
