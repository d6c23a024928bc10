package simhub

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/internal/freeport"
)

// layout is what Launch has decided for all nodes, including those that are added later.
type layout struct {
	embedded, cluster bool
	flags             []string
}

// Add adds a node with an empty data directory, which StartNodes then starts. A hub that was launched
// with one node is not a cluster, so it needs a separate log, and its old node must be removed first.
func (h *Hub) Add() (*Node, error) {
	ports, err := freeport.Pairs(h.Host, 1)
	if err != nil {
		return nil, err
	}
	return h.add(ports[0]), nil
}

// add adds a node whose embedded log or cluster listener has the given address.
func (h *Hub) add(address string) *Node {
	h.added++
	free := net.JoinHostPort(h.Host, "0")
	n := NewNode(&h.Options, "n"+strconv.Itoa(h.added), "serve", "--hub", h.Name, "--hostnames", h.Host, "--secrets.key_file", h.KeyFile(),
		"--listeners.admin", free, "--listeners.https", free, "--listeners.mqtts", free, "--listeners.amqps", free)
	logFlag := "--kafka=" + strings.Join(h.Seeds, ",")
	if h.NodeConfig != "" {
		logFlag = "--config=" + h.NodeConfig
	}
	switch {
	case h.layout.embedded:
		n.args = append(n.args, "--log.listen", address)
	case h.layout.cluster:
		n.args = append(n.args, logFlag, "--cluster.listen", address)
	default:
		n.args = append(n.args, logFlag, "--adopt")
	}
	if h.Options.Fault != "" {
		n.args = append(n.args, "--break", h.Options.Fault)
	}
	n.args = append(n.args, h.layout.flags...)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Nodes = append(h.Nodes, n)
	return n
}

// Remove shuts a node down cleanly and for good.
func (h *Hub) Remove(n *Node) error {
	if err := n.Stop(); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Nodes = slices.DeleteFunc(h.Nodes, func(other *Node) bool { return other == n })
	return nil
}
