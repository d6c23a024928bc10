package hub

import (
	"crypto/tls"
	"fmt"

	"github.com/gemello/gemello/internal/pki"
)

// deviceTLS returns the TLS configuration of a device listener.
func (n *nodeServers) deviceTLS(listener string) *tls.Config {
	c := n.Env.Listeners.Gate.Config(listener, n.Env.TLS)
	if !n.cfg.TLS.LocalTickets {
		pki.ShareTickets(c, func(day int64) [32]byte {
			return n.sealer.DeriveKey(fmt.Sprintf("session tickets %q %s %d", n.cfg.Hub, listener, day))
		}, n.Env.Clock.Now)
	}
	return c
}
