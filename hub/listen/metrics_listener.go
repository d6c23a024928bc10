package listen

import (
	"context"
	"crypto/subtle"
	"net"
	"net/http"
	"sync"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// MetricsConnections limits the connections to the metrics listener. At the limit, a new
// connection replaces an idle one, so idle clients cannot lock out a liveness probe.
const MetricsConnections = 100

// ServeMetrics opens listeners.metrics and serves h on it until stop is called. It returns a nil
// listener if listeners.metrics is off.
//
// The other listeners open later, because a member of a cluster must first get its certificates
// from the log, and may wait for the log indefinitely.
func (b *binder) ServeMetrics(c *config.Config, h http.Handler) (l *Listener, stop func(), err error) {
	entry := c.Listeners.MetricsEntry()
	if entry.Addr == "" {
		return nil, func() {}, nil
	}
	if l, err = b.bindOne(c, entry); err != nil {
		return nil, nil, err
	}
	return l, b.ServeMetricsOn(l.Sockets, h), nil
}

// ServeMetricsOn serves h on open sockets, with the limits of a metrics listener, until stop is called.
func (b *binder) ServeMetricsOn(sockets []net.Listener, h http.Handler) (stop func()) {
	port := b.newHTTPPort("metrics", MetricsConnections)
	mux := http.NewServeMux()
	mux.Handle("/", h)
	mux.Handle("/metrics", LimitScrapes(b.scrapes, "", h))
	server := port.NewServer(mux)
	var serving sync.WaitGroup
	for _, socket := range sockets {
		serving.Go(func() { _ = server.Serve(port.Listener(port.connections.Listener(socket), nil, nil)) }) // Serve returns when the socket is closed
	}
	return func() {
		server.Close()
		serving.Wait()
	}
}

// LimitScrapes lets requests for /metrics take turns, because each needs megabytes of memory. A
// request with the admin token may use the pool's reserved places. The token may be empty.
func LimitScrapes(pool *share.Pool, adminToken string, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller := share.Address(r.RemoteAddr)
		if adminToken != "" && subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+adminToken)) == 1 {
			caller = share.Admin(users.TokenName)
		}
		ctx, cancel := context.WithTimeout(r.Context(), strangerPatience)
		defer cancel()
		lease, err := pool.Wait(ctx, caller, 1)
		if err != nil {
			w.Header().Set("Retry-After", "2")
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		defer lease.Release()
		h.ServeHTTP(w, r)
	})
}
