package peers

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// outbound is a stream to another process, one way. It is used once.
type outbound struct {
	epoch  uint64
	target string
	pid    *actor.PID // of the other's courier, at the address that stands for this stream
	ended  func(*outbound, error)

	ctx       context.Context // ends when it is cut
	cancel    context.CancelFunc
	end1      sync.Once
	announced chan struct{} // closed when the library has its endpoint complete
	announce  func()

	mu   sync.Mutex
	conn net.Conn

	// Guarded by link.mu.
	seq   uint64
	ticks int // since it was opened
}

func newOutbound(address, target string) *outbound {
	o := &outbound{target: target, pid: actor.NewPID(address, "courier"), announced: make(chan struct{})}
	o.ctx, o.cancel = context.WithCancel(context.Background())
	o.announce = sync.OnceFunc(func() { close(o.announced) })
	return o
}

// connected notes the connection, so that cut can end it at once: a frozen process
// would take no polite end.
func (o *outbound) connected(c net.Conn) {
	o.mu.Lock()
	o.conn = c
	o.mu.Unlock()
	if o.ctx.Err() != nil {
		c.Close()
	}
}

func (o *outbound) cut() {
	o.cancel()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.conn != nil {
		o.conn.Close()
	}
}

// end reports that nothing goes through any more.
func (o *outbound) end(err error) {
	o.end1.Do(func() {
		o.cut()
		if o.ended != nil {
			o.ended(o, err)
		}
	})
}

// outStream is what the library sees of an outbound. A stream that fails before the
// library's endpoint is complete would make the endpoint sleep; one that fails at the
// same moment, make it come back. So the first answer is always the expected one, and
// the end is reported after the endpoint was announced.
type outStream struct {
	grpc.ClientStream // nil: there was no connection
	outbound          *outbound
	greeted           bool
}

var errEnded = errors.New("the connection to the other node has ended")

func (s *outStream) SendMsg(m any) error {
	if s.ClientStream == nil || s.outbound.ctx.Err() != nil {
		return nil // RecvMsg tells
	}
	if err := s.ClientStream.SendMsg(m); err != nil {
		s.outbound.end(err)
	}
	return nil
}

func (s *outStream) RecvMsg(m any) error {
	into := m.(*remote.RemoteMessage)
	if !s.greeted {
		s.greeted = true
		if s.ClientStream != nil {
			if err := s.ClientStream.RecvMsg(into); err != nil {
				s.outbound.end(err)
			}
		}
		into.MessageType = &remote.RemoteMessage_ConnectResponse{ConnectResponse: &remote.ConnectResponse{}}
		return nil
	}
	if s.ClientStream != nil {
		// All that can come is a notice that the other side stops.
		err := s.ClientStream.RecvMsg(into)
		if err == nil || errors.Is(err, io.EOF) {
			err = errEnded
		}
		s.outbound.end(err)
	}
	<-s.outbound.announced
	return errEnded
}

func (s *outStream) CloseSend() error {
	if s.ClientStream == nil {
		return nil
	}
	return s.ClientStream.CloseSend()
}

func (s *outStream) Header() (metadata.MD, error) { return nil, nil }
func (s *outStream) Trailer() metadata.MD         { return nil }
func (s *outStream) Context() context.Context     { return s.outbound.ctx }
