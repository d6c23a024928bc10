package logserver

import (
	"context"
	"net"
)

func (s *server) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	select {
	case s.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.ctx.Done():
		return nil, net.ErrClosed
	}
	near, far := newPipe()
	if !s.serveConn(far, &s.endpoints[0]) {
		<-s.slots
		near.Close()
		return nil, net.ErrClosed
	}
	return near, nil
}
