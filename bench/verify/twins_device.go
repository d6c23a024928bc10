package verify

import (
	"encoding/json"
	"sync"

	"github.com/gemello/gemello/device/credential"
)

// twinDevice is one device of a run of twins and what its two writers know.
type twinDevice struct {
	*line
	reported, desired section // each belongs to its one writer
	told              notifications
}

func newTwinDevice(id string, key credential.Key, at func() *endpoint) *twinDevice {
	d := &twinDevice{reported: newSection(), desired: newSection()}
	d.line = &line{id: id, key: key, at: at, hears: func(session int) hearing {
		return hearing{desired: func(version int64, patch []byte) { d.told.hear(session, version, patch) }}
	}}
	return d
}

// notifications are the changes of desired properties that a device was told of.
type notifications struct {
	mu   sync.Mutex // guards list
	list []notification
}

func (n *notifications) hear(session int, version int64, patch []byte) {
	var p struct{ N int64 }
	if json.Unmarshal(patch, &p) != nil {
		p.N = -1 // which no patch is
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.list = append(n.list, notification{session, version, p.N})
}
