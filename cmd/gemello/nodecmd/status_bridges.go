package nodecmd

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/hub/config"
)

// printBridges prints the state of each bridge. The reason why a bridge is disconnected is printed
// with the node's other problems.
func (s *nodeSummary) printBridges(b *strings.Builder) {
	if len(s.Bridges) == 0 {
		return
	}
	fmt.Fprintf(b, "bridges: %d\n", len(s.Bridges))
	for i := range s.Bridges {
		bridge := &s.Bridges[i]
		fmt.Fprintf(b, "  %s: %s", bridge.Name, bridge.State)
		if bridge.ActiveNode != "" {
			fmt.Fprintf(b, " (running on node %s)", bridge.ActiveNode)
		}
		fmt.Fprintf(b, ", %s, MQTT %s, %d stored, %d rejected\n", bridge.Broker, bridge.Protocol, bridge.Messages, bridge.Rejected)
		if bridge.LastRejection != "" {
			fmt.Fprintf(b, "    last rejection: %s\n", config.OneLine(bridge.LastRejection))
		}
		if len(bridge.CollidingTopics) > 0 {
			fmt.Fprintf(b, "    topics that share a field: %.300q; the latest values have each topic, and distinct_fields: true may give each its own field\n", bridge.CollidingTopics)
		}
		if len(bridge.Draining) > 0 {
			fmt.Fprintf(b, "    draining old sessions: %s\n", config.OneLine(strings.Join(bridge.Draining, ", ")))
		}
	}
}
