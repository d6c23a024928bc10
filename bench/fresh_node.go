package bench

import (
	"context"
	"time"
)

// Node is a "gemello serve" process with a new data directory, for the workloads in the packages
// below this one.
type Node struct {
	// MQTT is the address of the node's MQTT listener, which has no TLS.
	MQTT string
	// Stop stops the node and removes its directory.
	Stop    func()
	process *nodeProcess
}

// StartNode starts a node whose listeners take free ports of host. Its directory is below parent, or
// below the system's temporary directory if parent is empty.
func StartNode(ctx context.Context, binary, parent, host string, args ...string) (*Node, error) {
	p, _, stop, err := freshNode(ctx, binary, parent, host, args...)
	if err != nil {
		return nil, err
	}
	return &Node{MQTT: p.mqtt, Stop: stop, process: p}, nil
}

// Call sends a request to a path below /api/v1, and decodes the response into out unless out is nil.
func (n *Node) Call(ctx context.Context, method, path string, body []byte, out any) error {
	return n.process.call(ctx, method, path, body, out)
}

// CPU returns the user and system time that the node has used, or 0 where the system does not tell.
func (n *Node) CPU() time.Duration { return n.process.cpu() }

// Login holds what a device needs to connect over MQTT.
type Login struct{ DeviceID, User, Password string }

// CreateDevices creates devices whose IDs start with prefix.
func (n *Node) CreateDevices(ctx context.Context, prefix string, count int) ([]Login, error) {
	clients, err := n.process.createDevices(ctx, prefix, count)
	logins := make([]Login, len(clients))
	for i, c := range clients {
		logins[i] = Login{c.id, c.user, c.password}
	}
	return logins, err
}
