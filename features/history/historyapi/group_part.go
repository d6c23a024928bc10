package historyapi

import (
	"context"

	"github.com/gemello/gemello/persistence/history"
)

// newcomers are the devices whose IDs may have belonged to other devices within the range of a query. The
// times are copied from the group's members, because a set that falls behind would silently drop rows.
type newcomers struct {
	created map[string]int64 // in Unix milliseconds, by device ID
	newest  int64            // the greatest of those times
}

// hideEarlierDevices makes a snapshot show its parts as a limited user sees them.
func (n newcomers) hideEarlierDevices(s *history.Snapshot) {
	for i, p := range s.Parts {
		s.Parts[i] = groupPart{p, n, s.Imports}
	}
}

// groupPart is a part as a limited user sees it.
type groupPart struct {
	history.Part
	newcomers
	imports history.Imports
}

// Info implements history.Part. It hides the part's size, which includes the messages of other devices.
// The progress of a query then counts parts.
func (p groupPart) Info() history.PartInfo {
	info := p.Part.Info()
	info.Rows = 1
	return info
}

// Scan implements history.Part. It leaves out the rows that the hub got before their device was created, as
// group.Owns does.
func (p groupPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	if len(p.created) == 0 {
		return p.Part.Scan(ctx, visit)
	}
	var id string     // of the previous row, because the rows of a file are sorted by device
	var created int64 // of that device
	return p.imports.ScanWithout(ctx, p.Part, func(key []byte, time int64) bool {
		if time >= p.newest {
			return false
		}
		if string(key) != id {
			id = string(key)
			created = p.created[id]
		}
		return time < created
	}, visit)
}
