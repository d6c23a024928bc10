package listen

import (
	"net/http"
	"sync"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/connlimit"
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
	server := &http.Server{
		Handler: GuardHTTP(h, refusedBody), ConnContext: WithPlace, ErrorLog: DiscardLog, MaxHeaderBytes: 16 << 10,
		ReadHeaderTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second, IdleTimeout: 5 * time.Minute,
	}
	limiter := connlimit.New(MetricsConnections, nil)
	var serving sync.WaitGroup
	for _, socket := range l.Sockets {
		serving.Go(func() { _ = server.Serve(limiter.Listener(socket)) }) // Serve returns when the socket is closed
	}
	return l, func() {
		server.Close()
		serving.Wait()
	}, nil
}
