package peer

import (
	"context"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// Vacate stops accepting and closes all connections one after the other, evenly over a time: peers
// that come back to another node don't come all at once. It returns when each was told to end, or
// with ctx's error; Shutdown waits for them.
func (s *Server) Vacate(ctx context.Context, over time.Duration) error {
	s.stopAccepting()
	var all []*Conn
	s.each(func(c *Conn) { all = append(all, c) })
	return pause.Spread(ctx, over, len(all), func(i int) { all[i].Close(errStops) })
}

// errStops has peers come again, to another node if there is one.
var errStops = Errorf(ConnectionForced, "the node is shutting down; reconnect")

// stopAccepting closes the listeners.
func (s *Server) stopAccepting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.closed = true
		close(s.stop)
		if len(s.conns) == 0 {
			close(s.gone)
		}
	}
	for l := range s.listeners {
		l.Close()
	}
}
