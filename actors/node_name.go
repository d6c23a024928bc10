package actors

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/host"
)

// ErrNodeName: another process has the name of this node.
var ErrNodeName = errors.New("another running node has the same name as this node")

// nameWithin is how long the process before this one may still answer.
const nameWithin = 10 * time.Second

// checkName returns an error when an older process keeps this node's name: the two would
// have one rank, and take each for the dead one before.
func (o *owners) checkName() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, other := range o.table.Namesakes() {
		if !host.OlderLife(other, o.node.life) {
			continue
		}
		if o.twice == 0 {
			o.twice = o.since()
		}
		if o.since()-o.twice < nameWithin {
			return nil
		}
		return fmt.Errorf("%w (the other process is %s); stop the other node, or give this node its own name with --node.name", ErrNodeName, other)
	}
	o.twice = 0
	return nil
}

// LogSilent reports whether the log has not answered this process for a while, if it shares
// a hub with others.
func (n *Node) LogSilent() bool {
	if n.owners == nil {
		return false
	}
	n.owners.mu.Lock()
	defer n.owners.mu.Unlock()
	return !n.owners.table.Works(n.owners.since())
}
