package hub

import (
	"crypto/tls"
	"fmt"

	"github.com/gemello/gemello/internal/pki"
)

// deviceTLS returns the TLS configuration of a device listener. If allowed is not nil, clients are
// turned away while it reports false.
func (n *nodeServers) deviceTLS(listener string, allowed func() bool) *tls.Config {
	c := n.Env.Listeners.Gate.Config(listener, n.Env.TLS, allowed)
	if !n.cfg.TLS.LocalTickets {
		pki.ShareTickets(c, func(day int64) [32]byte {
			return n.sealer.DeriveKey(fmt.Sprintf("session tickets %q %s %d", n.cfg.Hub, listener, day))
		}, n.Env.Clock.Now)
	}
	return c
}
