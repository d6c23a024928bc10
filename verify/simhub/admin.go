package simhub

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/internal/textfile"
)

// Dial returns a new client of the node's admin API, which the caller closes. Unlike Node.Admin, Dial
// may be used while another goroutine kills and starts the node.
func (n *Node) Dial() (*client.Client, error) {
	info := n.Ready()
	if info == nil {
		return nil, fmt.Errorf("node %s is not ready", n.Name)
	}
	token, err := textfile.Secret(info.TokenFile)
	if err != nil {
		return nil, err
	}
	return client.New(client.Options{URL: info.Admin, Token: strings.TrimSpace(token)})
}

// Unavailable reports whether a failure of a node explains an error of the admin API.
func Unavailable(err error) bool {
	switch client.StatusOf(err) {
	case 0, http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}
