package listen

import (
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/hub/listen/proxyproto"
)

// balancers are the load balancers in front of the node, which tell the addresses of its
// clients. The admin listener has none.
type balancers struct {
	ranges  []netip.Prefix
	Logger  *slog.Logger // set before the first connection
	refused atomic.Uint64
}

// wrap returns a listener that knows the clients behind the balancers.
func (b *balancers) wrap(l net.Listener) net.Listener {
	if len(b.ranges) == 0 {
		return l
	}
	return proxyproto.NewListener(l, proxyproto.Options{Balancers: b.ranges, Refused: func(balancer net.Addr, err error) {
		b.refused.Add(1)
		b.Logger.Warn("rejected a connection from a load balancer; check that the balancer sends a PROXY protocol header", "balancer", balancer.String(), "err", err)
	}})
}

func (b *balancers) Metric() prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "gemello_proxy_headers_refused_total",
		Help: "Connections from an address in listeners.proxies that were closed because they did not start with a PROXY protocol header.",
	}, func() float64 { return float64(b.refused.Load()) })
}
