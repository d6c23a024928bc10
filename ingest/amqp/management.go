package amqp

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

const (
	// managementAddress names the node that describes the events, alone or as in HUB/$management.
	managementAddress = "$management"
	// maxManagementRequests bounds the requests of a connection that are answered at the same time.
	maxManagementRequests = 32
)

// isManagement reports whether an address is that of the management node.
func isManagement(address string) bool {
	segments := path(address)
	return strings.EqualFold(segments[len(segments)-1], managementAddress) && !isRedirected(segments)
}

// attachManagement accepts a link to or from the management node. Any client may attach, because
// the clients for .NET and the older ones for Java and Go send no token until their first request.
// Until a request has a valid token, the limits for unauthenticated connections stay in force.
func (n *connection) attachManagement(l *peer.Link) {
	if n.s.events == nil {
		l.Refuse(peer.Errorf(peer.NotFound, "this hub has no built-in endpoint for Event Hubs clients"))
		return
	}
	if n.management == nil {
		inFlight := make(chan struct{}, maxManagementRequests)
		n.management = &peer.Requests{Answer: func(m *codec.Message, reply func(*codec.Message)) {
			if err := n.authorizeRequest(m); err != nil {
				n.s.tellRefused(n.conn, n.protocol, identity{}, err)
				reply(described(401, peer.Errorf(peer.Unauthorized, "%v", err), nil))
				return
			}
			inFlight <- struct{}{}
			go func() {
				defer func() { <-inFlight }()
				ctx, cancel := context.WithTimeout(context.Background(), serviceTime)
				defer cancel()
				reply(describeEvents(ctx, n.s.events, m))
			}()
		}}
	}
	n.management.Attach(l)
}

// authorizeRequest checks that the connection's credentials or the request's own token allow a
// management request. A token in a request is valid for that request only.
func (n *connection) authorizeRequest(m *codec.Message) error {
	audience := []string{scalar(m.ApplicationProperties.Get("name")), managementAddress}
	if s := n.signedInService(); s != nil && s.service(audience) != nil {
		return nil
	}
	var token string
	switch v := m.ApplicationProperties.Get("security_token").(type) {
	case string:
		token = v
	case []byte:
		token = string(v)
	}
	if token == "" || n.s.service == nil {
		return fmt.Errorf("%w: a management request requires a token with the ServiceConnect permission; send the token as the property security_token, or to $cbs first", ingest.ErrUnauthorized)
	}
	if _, err := n.s.service.Admit(token, audience, n.conn.Remote()); err != nil {
		return err
	}
	n.conn.Trust()
	return nil
}
