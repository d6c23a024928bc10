package peers

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const (
	// connectTimeout bounds a connection up to its first byte of HTTP/2.
	connectTimeout = 2 * time.Second
	// maxBatch bounds the messages that the library puts into one, and maxReceive
	// the bytes: more than a link has under way.
	maxBatch   = 32
	maxReceive = 16 << 20
)

// pipe is protoactor's remote, kept from what would harm a cluster:
//
//   - It keeps one endpoint an address, and an endpoint whose connection failed
//     sleeps for 2 seconds, then drops what it was given meanwhile. Here each stream
//     has an address of its own ("link-7"), which the dialer translates, and its
//     interceptor never reports a failure before the endpoint is complete: endpoints
//     neither sleep nor are used twice.
//   - An endpoint drops what it can't send without a word, and holds any number of
//     messages. Links number what they send and bound what is under way.
//   - It delivers to any actor that a message names, passes on what is for other
//     machines, lets actors be stopped and watched, and panics at unknown types and
//     at two of its three gRPC methods. The server's interceptors let nothing
//     through but bytes for the courier.
//   - Its shutdown may send on a closed channel. close ends its parts one by one.
type pipe struct {
	opts    *Options
	system  *actor.ActorSystem
	remote  remoting
	courier *actor.PID
	port    int // of the links

	mu      sync.Mutex
	streams map[string]*outbound // by address, until the library has forgotten it
	gone    chan struct{}        // holds one: an outbound was taken from streams
}

// remoting hides a *remote.Remote from importers; see internal/dev/lint/generics.go.
type remoting interface {
	Start()
	Shutdown(graceful bool)
}

// startPipe listens on the port of the links. receive gets the frames that come in
// and what post is given, by one goroutine.
func startPipe(o *Options, host string, port int, g *gate, server, client *tls.Config, in *receiver, receive func(any)) (p *pipe, err error) {
	p = &pipe{opts: o, system: newSystem(o.Logger), streams: map[string]*outbound{}, gone: make(chan struct{}, 1)}
	defer func() {
		if r := recover(); r != nil {
			p.system.Shutdown()
			p, err = nil, fmt.Errorf("cannot start the listener for connections between nodes: %v", r)
			if strings.Contains(err.Error(), "failed to listen") {
				err = inUse(net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(port))+" for connections between nodes", fmt.Errorf("%v", r))
			}
		}
	}()
	p.courier, err = p.system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case actor.SystemMessage, actor.AutoReceiveMessage:
		case *wrapperspb.BytesValue:
			receive(m.Value)
		default:
			receive(m)
		}
	}), "courier")
	if err != nil {
		return nil, fmt.Errorf("cannot start the receiver of cluster messages: %w", err)
	}
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		host = "[" + host + "]"
	}
	config := remote.Configure(host, port,
		remote.WithEndpointWriterBatchSize(maxBatch),
		remote.WithEndpointWriterQueueSize(maxBatch), // the size it starts with
		remote.WithServerOptions(
			grpc.Creds(gatedCredentials{credentials.NewTLS(server), g}),
			grpc.StreamInterceptor(in.stream),
			grpc.UnaryInterceptor(in.call),
			grpc.ConnectionTimeout(connectTimeout),
			grpc.MaxConcurrentStreams(1),
			grpc.MaxRecvMsgSize(maxReceive),
			grpc.InitialWindowSize(1<<20), grpc.InitialConnWindowSize(1<<20),
			grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: 10 * time.Second}),
		),
		remote.WithDialOptions(
			grpc.WithTransportCredentials(credentials.NewTLS(client)),
			grpc.WithContextDialer(p.dial),
			grpc.WithStreamInterceptor(interceptStreams(p)),
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: connectTimeout}),
		),
	)
	config.MaxRetryCount = 1
	p.remote, err = newRemote(p.system, config, o.Network)
	if err != nil {
		p.system.Shutdown()
		return nil, err
	}
	p.remote.Start()
	_, p.port, err = splitLinks(p.system.Address())
	if err != nil {
		return nil, err
	}
	// After the library's own subscription, so that it has dealt with an event when
	// this one sees it.
	p.system.EventStream.Subscribe(func(event any) {
		switch e := event.(type) {
		case *remote.EndpointConnectedEvent:
			if o := p.find(e.Address); o != nil {
				o.announce()
			}
		case *remote.EndpointTerminatedEvent:
			p.forget(e.Address)
		}
	})
	return p, nil
}

func splitLinks(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("invalid address for connections between nodes: %w", err)
	}
	port, err = strconv.Atoi(text)
	return host, port, err
}

// newSystem makes an actor system that keeps to our log: the library writes at
// level Error for each connection that fails.
func newSystem(log *slog.Logger) *actor.ActorSystem {
	quiet := slog.New(demoted{log.Handler()}).With("lib", "protoactor")
	return actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet }),
		actor.WithDeadLetterRequestLogging(false),
		// The throttle of the dead-letter log keeps a goroutine for this long.
		actor.WithDeadLetterThrottleInterval(time.Millisecond),
	)
}

// demoted passes everything on at level Debug.
type demoted struct{ slog.Handler }

func (d demoted) Enabled(ctx context.Context, _ slog.Level) bool {
	return d.Handler.Enabled(ctx, slog.LevelDebug)
}

func (d demoted) Handle(ctx context.Context, r slog.Record) error {
	r.Level = slog.LevelDebug
	return d.Handler.Handle(ctx, r)
}

func (d demoted) WithAttrs(as []slog.Attr) slog.Handler { return demoted{d.Handler.WithAttrs(as)} }
func (d demoted) WithGroup(name string) slog.Handler    { return demoted{d.Handler.WithGroup(name)} }

// open makes a stream to an address; it connects when the first frame is sent.
// ended is called once, from any goroutine.
func (p *pipe) open(epoch uint64, target string, ended func(*outbound, error)) *outbound {
	o := newOutbound(fmt.Sprintf("link-%d", epoch), target)
	o.epoch, o.ended = epoch, ended
	p.mu.Lock()
	defer p.mu.Unlock()
	p.streams[o.pid.Address] = o
	return o
}

func (p *pipe) find(address string) *outbound {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.streams[address]
}

// findOrEnd finds a stream. For an endpoint that the library makes anew after the
// stream has ended, by itself, there is one that leads nowhere.
func (p *pipe) findOrEnd(address string) *outbound {
	p.mu.Lock()
	defer p.mu.Unlock()
	o := p.streams[address]
	if o == nil {
		o = newOutbound(address, "")
		o.cut()
		p.streams[address] = o
	}
	return o
}

func (p *pipe) forget(address string) {
	p.mu.Lock()
	delete(p.streams, address)
	p.mu.Unlock()
	select {
	case p.gone <- struct{}{}:
	default:
	}
}

// send never blocks: the library queues the frame.
func (p *pipe) send(o *outbound, frame []byte) {
	p.system.Root.Send(o.pid, wrapperspb.Bytes(frame))
}

// post gives the courier something that is not from another process, in order with
// what is.
func (p *pipe) post(m any) { p.system.Root.Send(p.courier, m) }

// dial gives the library a connection for an outbound.
func (p *pipe) dial(ctx context.Context, address string) (net.Conn, error) {
	o := p.find(address)
	if o == nil || o.ctx.Err() != nil {
		return nil, errEnded
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(o.ctx, cancel)()
	c, err := p.opts.Dial(ctx, "tcp", o.target)
	if err != nil {
		return nil, err
	}
	o.connected(c)
	return c, nil
}

// interceptStreams returns the client's interceptor.
func interceptStreams(p *pipe) grpc.StreamClientInterceptor {
	return func(_ context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, streamer grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
		o := p.findOrEnd(cc.Target())
		s, err := streamer(o.ctx, desc, cc, method, opts...)
		if err != nil {
			o.end(err)
			s = nil
		}
		return &outStream{ClientStream: s, outbound: o}, nil
	}
}

// close ends everything. All outbounds must have been cut.
func (p *pipe) close(ctx context.Context) error {
	p.remote.Shutdown(false)
	for {
		p.mu.Lock()
		n := len(p.streams)
		p.mu.Unlock()
		if n == 0 {
			break
		}
		select {
		case <-p.gone:
		case <-ctx.Done():
			return fmt.Errorf("%d connections to other nodes were still closing at shutdown: %w", n, ctx.Err())
		}
	}
	for _, id := range []string{"EndpointSupervisor", "activator"} {
		p.system.Root.Stop(p.system.NewLocalPID(id))
	}
	// Poison is taken in order: Link hears of all links that were closed.
	err := p.system.Root.PoisonFuture(p.courier).Wait()
	p.system.Shutdown()
	if err != nil {
		return errors.New("cluster networking did not shut down cleanly, because a handler for messages or connection changes was still running")
	}
	return nil
}

// gatedCredentials count who has no key. They give the connection with the proof,
// so that a stream can be cut off.
type gatedCredentials struct {
	credentials.TransportCredentials
	gate *gate
}

// connection is what the server knows of a stream's other end.
type connection struct {
	credentials.AuthInfo
	raw *countedConn
}

// countedConn counts what comes in. A long message takes a while to be complete, and
// its sender is alive all the while.
type countedConn struct {
	net.Conn
	reads atomic.Uint64
}

func (c *countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.reads.Add(1)
	}
	return n, err
}

func (c gatedCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	leave := c.gate.enter(raw)
	defer leave()
	counted := &countedConn{Conn: raw}
	conn, info, err := c.TransportCredentials.ServerHandshake(counted)
	if err != nil {
		c.gate.refuse(raw.RemoteAddr(), err)
		return nil, nil, err
	}
	return conn, connection{info, counted}, nil
}

func (c gatedCredentials) Clone() credentials.TransportCredentials {
	return gatedCredentials{c.TransportCredentials.Clone(), c.gate}
}
