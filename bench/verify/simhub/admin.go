package simhub

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/client"
)

// Dial returns a new client of the node's admin API, which the caller closes. Unlike Node.Admin, Dial
// may be used while another goroutine kills and starts the node.
func (n *Node) Dial() (*client.Client, error) {
	access := n.access.Load()
	if access == nil {
		return nil, fmt.Errorf("node %s is not ready", n.Name)
	}
	return client.New(client.Options{URL: access.Info.Admin, Token: access.Token})
}

// Owner returns the node that owns a partition. All nodes must be running.
func (h *Hub) Owner(ctx context.Context, partition int32) (owner *Node, err error) {
	err = h.Retry(ctx, func(ctx context.Context) (bool, error) {
		var cluster struct {
			Members []struct {
				Partitions []int32
				Asked      bool
			}
		}
		for _, owner = range h.Nodes {
			cluster.Members = nil
			if err := owner.Admin.Call(ctx, http.MethodGet, "/cluster", nil, nil, nil, &cluster); err != nil {
				return true, err
			}
			for _, m := range cluster.Members {
				if m.Asked && slices.Contains(m.Partitions, partition) {
					return false, nil
				}
			}
		}
		return true, fmt.Errorf("no node owns partition %d", partition)
	})
	return owner, err
}

// Unavailable reports whether a failure of a node explains an error of the admin API.
func Unavailable(err error) bool {
	switch client.StatusOf(err) {
	case 0, http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}
