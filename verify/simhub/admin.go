package simhub

import (
	"fmt"
	"net/http"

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

// Unavailable reports whether a failure of a node explains an error of the admin API.
func Unavailable(err error) bool {
	switch client.StatusOf(err) {
	case 0, http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}
