package webhook

import (
	"crypto/tls"
	"net/http"

	"github.com/gemello/gemello/internal/sockets"
)

// Network applies the webhooks' rules for private addresses and proxies to other HTTP clients.
type Network struct {
	Private bool            // as in Options
	Sockets sockets.Network // nil: the machine's
}

// CheckURL is the function [CheckURL] under these rules.
func (n Network) CheckURL(url string) error { return CheckURL(url, n.Private) }

// Transport returns a transport that connects only to the addresses that the rules allow.
func (n Network) Transport(config *tls.Config) http.RoundTripper {
	return newDialer(Options{Private: n.Private, TLS: config, Network: n.Sockets}).transport()
}
