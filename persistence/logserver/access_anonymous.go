package logserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/gemello/gemello/internal/sockowner"
)

// refusalsPerMinute limits the warnings about clients that do not sign in, which retry without end.
const refusalsPerMinute = 3

// checkAnonymous returns why a client must sign in, or nil if it need not. It runs when the connection
// is accepted, while a client that waits for its first response is still connected.
//
// Only the log's own operating system user and root are exempt, because they can read the log's files anyway.
func (s *server) checkAnonymous(c *conn) error {
	switch {
	case len(s.opts.Users) > 0:
		return errors.New("the log has a users file")
	case c.via.secure:
		return errors.New("all clients of the port with TLS must sign in")
	case c.inProcess():
		return nil
	case !isLoopback(c.nc.RemoteAddr()):
		return errors.New("the client does not connect from a loopback address")
	}

	socket := c.nc
	if secured, ok := socket.(*tls.Conn); ok {
		socket = secured.NetConn()
	}

	uid, err := sockowner.Peer(socket)
	switch {
	case errors.Is(err, sockowner.ErrUnsupported) && s.opts.TrustUnknownOwners:
		return nil
	case err != nil:
		return err
	case uid != os.Geteuid() && uid != 0:
		return fmt.Errorf("the client runs as user ID %d, but the log as user ID %d", uid, os.Geteuid())
	}
	return nil
}

func isLoopback(a net.Addr) bool {
	tcp, ok := a.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// refuseAnonymous counts and logs a client that has sent a request without signing in. Kafka's protocol
// has no response for that case, so only the log's own output can give the remedy.
func (s *server) refuseAnonymous(c *conn) {
	s.metrics.anonymous.Inc()
	ok, suppressed := s.guard.refusals.Allow(time.Now, refusalsPerMinute)
	if !ok {
		return
	}

	attrs := []any{"remote", c.nc.RemoteAddr().String(), "reason", c.session.mustSignIn}
	if s.opts.sharesSecret() {
		attrs = append(attrs, "flags_for_a_node", NodeFlags(s.opts.Dir).String())
	}
	if suppressed > 0 {
		attrs = append(attrs, "left_out_before", suppressed)
	}
	s.opts.Logger.Warn("refused a Kafka client that did not sign in; create a user with 'gemello user create NAME --role viewer', "+
		"and get the client's settings from 'gemello topic connect TOPIC --user NAME'", attrs...)
}
