package actors

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
)

// A gate keeps a feature off while a cluster rolls from the last release, whose nodes must not meet the feature.
// Each gate has a level and a setting. A node announces the highest level of its gates, and the setting is
// stored when all nodes have reached the level. A gate lives for one release.
const (
	// LevelChanges is the gate of durable erasures and imports, and of the topics of shared logins.
	// A node of 0.7 has the level 18.
	LevelChanges = 19

	buildLevel = LevelChanges
)

// gateSettings has the key of each gate's setting, by level.
var gateSettings = map[int]string{LevelChanges: settings.ChangesReady}

// CheckLevel returns an error that wraps device.ErrUnavailable if the gate of a level is closed, or if a
// node of a lower level has joined since. what names the refused feature.
func (n *Node) CheckLevel(level int, what string) error {
	refusal := what + " cannot be used until all nodes are upgraded"
	if n.owners != nil {
		if old := n.fleetView().below(level); len(old) > 0 {
			return fmt.Errorf("%s; upgrade or stop these nodes: %s%.0w", refusal, strings.Join(old, ", "), device.ErrUnavailable)
		}
	}

	if !n.settings.Has(gateSettings[level]) {
		return fmt.Errorf("%s; the log names the nodes that the hub waits for%.0w", refusal, device.ErrUnavailable)
	}
	return nil
}
