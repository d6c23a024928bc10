package amqp

import (
	"cmp"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// defaultPort is the standard port of AMQP over TLS.
const defaultPort = 5671

// isRedirected reports whether an address is below messages/events, where a client that has only
// the hub's connection string asks for the built-in endpoint.
func isRedirected(segments []string) bool {
	return len(segments) >= 2 && strings.EqualFold(segments[0], "messages") && strings.EqualFold(segments[1], "events")
}

// redirect returns the error that sends a client to the built-in endpoint. The new address has the
// hub's name in place of messages/events. Clients cut the name out of the address, so the rest
// must stay as they sent it: "/$management", or only a slash.
func (n *connection) redirect(l *peer.Link) *codec.Error {
	address := addressOf(l.Attach)
	host, port := n.endpoint(address)
	target := "amqps://" + net.JoinHostPort(host, strconv.Itoa(port)) + "/" + n.s.name + "/" + strings.Join(path(address)[2:], "/")
	e := peer.Errorf(peer.Redirect, "this link is redirected; read events from %s/%s instead", host, n.s.name)
	e.Info = codec.Map{
		{Key: codec.Symbol("hostname"), Value: host}, {Key: codec.Symbol("network-host"), Value: host},
		{Key: codec.Symbol("port"), Value: int32(port)}, {Key: codec.Symbol("address"), Value: target},
	}
	return e
}

// endpoint returns the host and port at which the client reaches the AMQP listener. It prefers
// what the client has named in its open frame or in the link's address, because the client may be
// behind a proxy.
func (n *connection) endpoint(address string) (host string, port int) {
	host, port = splitHost(n.conn.Opened().Hostname)
	if u, err := url.Parse(address); err == nil {
		linkHost, linkPort := splitHost(u.Host)
		host, port = cmp.Or(host, linkHost), cmp.Or(port, linkPort)
	}
	host = cmp.Or(host, n.s.hostname)
	if n.protocol == "amqpws" { // the ports of this connection are those of HTTPS
		return host, defaultPort
	}
	return host, cmp.Or(port, int(n.conn.Local().Port()), defaultPort)
}

// splitHost splits a host name or IP address from its port, which is 0 if there is none.
func splitHost(authority string) (host string, port int) {
	host, digits, err := net.SplitHostPort(authority)
	if err != nil {
		return strings.Trim(authority, "[]"), 0
	}
	if n, err := strconv.ParseUint(digits, 10, 16); err == nil {
		port = int(n)
	}
	return host, port
}
