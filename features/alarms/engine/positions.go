package engine

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/windows"
)

const (
	// positionsKey begins with an upper-case letter, unlike the tracker's keys. Backups leave such keys out.
	positionsKey     = "Positions"
	positionsVersion = 1
)

// positions is the record that says how far the input has been applied to the stored alarms
// (docs/internals/formats/alarm-state.md).
type positions struct {
	Version int `json:"version"`
	// Clock is when the log was last known to accept messages. The next term counts an outage from then.
	Clock windows.Tick `json:"clock"`
	// Sources has the topics that are read. The key of the device log is empty.
	Sources map[string]input.Position `json:"sources"`
}

func (p *positions) encode() ([]byte, error) {
	p.Version = positionsVersion
	return json.Marshal(p)
}

func decodePositions(value []byte) (*positions, error) {
	var p positions
	if err := json.Unmarshal(value, &p); err != nil {
		return nil, fmt.Errorf("cannot decode the stored positions of the alarm rules: %w", err)
	}
	if p.Version != positionsVersion {
		return nil, fmt.Errorf("the stored positions of the alarm rules have the format %d, but this node reads only format %d; upgrade this node", p.Version, positionsVersion)
	}
	return &p, nil
}
