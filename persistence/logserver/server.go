package logserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gemello/gemello/persistence/logserver/storage"
)

// server implements [Server].
type server struct {
	opts      Options
	lock      *dirLock
	endpoints []endpoint // at least one
	password  string     // of NodeUser

	log     *storage.Log
	metrics *metrics
	pools   *pools
	buffers buffers

	table   table
	configs []topicConfig // by name
	guard   *guard
	groups  *groups
	owners  groupOwners
	// informed is closed by the first call of SetAccounts.
	informed chan struct{}

	ctx   context.Context // ends all connections
	stop  context.CancelFunc
	tasks sync.WaitGroup // the listeners' goroutines and those of connections
	slots chan struct{}  // one for each open connection

	mu     sync.Mutex // guards conns and closed; not held during I/O
	conns  map[*conn]struct{}
	closed bool

	closeOnce sync.Once
	closeErr  error
}

// Credentials are what a client of the server's own process authenticates
// with; a signin.SASL has the same fields.
type Credentials struct{ Mechanism, User, Password string }

// The only Kafka broker of the cluster, and the only epoch that it leads partitions
// in.
const (
	nodeID      = 1
	leaderEpoch = 0
)

// lockFile keeps other processes out of a directory. oldFile stands in one of
// before logs were kept by package storage.
const (
	lockFile = "server.lock"
	oldFile  = "meta.json"
)

// Start opens the directory and serves. Every error is one line that says what
// to do. ctx bounds the start alone.
func Start(ctx context.Context, o Options) (Server, error) {
	s, err := startServer(ctx, o)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func startServer(ctx context.Context, o Options) (_ *server, err error) {
	o = o.ensureDefaults()
	defer func() {
		if err == nil {
			return
		}
		if o.Listener != nil {
			o.Listener.Close()
		}
		for _, e := range o.More {
			e.Listener.Close()
		}
	}()
	if err := o.validate(); err != nil {
		return nil, err
	}
	s := &server{
		opts: o,
		// Each listener holds one while it waits for a connection.
		slots:    make(chan struct{}, o.MaxConnections+len(o.More)),
		informed: make(chan struct{}),
		conns:    make(map[*conn]struct{}),
		configs:  topicConfigs(),
		pools:    newPools(o),
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	if err := s.start(ctx); err != nil {
		s.stop()
		s.lock.release()
		return nil, err
	}
	return s, nil
}

func (s *server) start(ctx context.Context) error {
	if s.opts.FS == nil {
		if err := os.MkdirAll(s.opts.Dir, 0o700); err != nil {
			return fmt.Errorf("cannot use the log data directory: %w; fix its owner, or set data to another directory", err)
		}
		lock, err := lockDir(s.opts.Dir)
		if err != nil {
			return err
		}
		s.lock = lock
		if _, err := os.Stat(filepath.Join(s.opts.Dir, oldFile)); err == nil {
			return fmt.Errorf("log data directory %s was written by an older version and cannot be read; "+
				"export the devices with that version (gemello device export), then start with a new data directory", s.opts.Dir)
		}
	}
	// The port comes first: it is the likeliest to be refused, and nothing has
	// been touched yet.
	ln, err := s.opts.Listener, error(nil)
	if ln == nil {
		if ln, err = listen(ctx, s.opts.Listen); err != nil {
			return err
		}
	}
	for _, e := range append([]Endpoint{{Listener: ln, Advertise: s.opts.Advertise}}, s.opts.More...) {
		host, port, bad := splitHostPort(cmp.Or(e.Advertise, e.Listener.Addr().String()))
		s.endpoints = append(s.endpoints, endpoint{listener: e.Listener, host: host, port: port, tls: cmp.Or(e.TLS, s.opts.TLS), secure: e.TLS != nil, names: e.Names})
		err = errors.Join(err, bad)
	}
	if err == nil {
		s.password, err = s.opts.nodePassword()
	}
	if err == nil {
		s.guard, err = newGuard(s.opts, s.password)
	}
	if err != nil {
		ln.Close()
		return err
	}
	if s.metrics, err = newMetrics(s.opts.Registerer); err != nil {
		ln.Close()
		return fmt.Errorf("cannot register the log's metrics: %w", err)
	}
	s.groups = newGroups(s)
	if s.log, err = storage.Open(ctx, s.storageOptions()); err != nil {
		ln.Close()
		return fmt.Errorf("cannot load the log data directory %s: %w; restore it from a backup or start with an empty directory", s.opts.Dir, err)
	}
	s.groups.restore()
	s.table = s.handlers()
	for i := range s.endpoints {
		e := &s.endpoints[i]
		if e.tls != nil {
			e.listener = tls.NewListener(e.listener, e.tls)
		}
		s.tasks.Go(func() { s.accept(e) })
	}
	return nil
}

func (s *server) storageOptions() storage.Options {
	return storage.Options{
		Dir:            s.opts.Dir,
		FS:             s.opts.FS,
		NoSync:         !s.opts.SyncWrites,
		Retention:      s.opts.Retention,
		RetentionBytes: s.opts.RetentionBytes,
		Floor:          s.opts.Floor,
		HeldBack:       s.opts.HeldBack,
		Urgency:        s.opts.Urgency,
		GroupActive:    s.groups.active,

		MaxTransactionTimeout: s.opts.MaxTransactionTimeout,

		Housekeeping: s.opts.Housekeeping,
		CacheBytes:   s.opts.CacheBytes,
		Clock:        s.opts.Clock,
		Logger:       s.opts.Logger,
		Registerer:   s.opts.Registerer,
	}
}

// accept takes connections until the listener is closed. Those above the limit
// wait in the system's queue until one has ended or was idle for long enough.
func (s *server) accept(e *endpoint) {
	if s.opts.RefreshAccounts != nil {
		select {
		case <-s.informed:
		case <-s.ctx.Done():
			return
		}
	}
	for {
		if !s.awaitSlot() {
			return
		}
		nc, err := e.listener.Accept()
		if err != nil {
			<-s.slots
			if s.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			// Out of file descriptors, or the client went away at once.
			s.opts.Logger.Warn("cannot accept a Kafka client connection; the node will try again, but check its open file limit", "error", err)
			if !sleep(s.ctx, acceptPause) {
				return
			}
			continue
		}
		if !s.serveConn(nc, e) {
			<-s.slots
		}
	}
}

// serveConn serves a connection on a goroutine of its own; false if the server
// is closed or the client has used its share. The connection's slot is given back at its end.
func (s *server) serveConn(nc net.Conn, e *endpoint) bool {
	c := newConn(s, nc, e)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.seat(c, c.session.principal()) != nil {
		c.cut()
		return false
	}
	s.conns[c] = struct{}{}
	s.metrics.accepted.Inc()
	s.metrics.connections.Inc()
	s.tasks.Go(func() {
		c.run()
		s.metrics.connections.Dec()
		s.mu.Lock()
		delete(s.conns, c)
		c.place.Load().Release()
		s.mu.Unlock()
		<-s.slots
	})
	return true
}

// endpoint is a socket that is served, and where its clients are told to connect.
type endpoint struct {
	listener net.Listener
	host     string
	port     int32
	tls      *tls.Config
	secure   bool // clients must authenticate, wherever they are
	names    []string
}

// reachedAs returns the endpoint as it is advertised to a TLS client. A hub can have several names,
// of which the client may be able to reach only the one that it has used. Clients send no server
// name when they connect to an IP address.
func (e *endpoint) reachedAs(serverName string, local net.Addr) *endpoint {
	if tcp, ok := local.(*net.TCPAddr); ok && serverName == "" {
		serverName = tcp.IP.String()
	}
	if !slices.ContainsFunc(e.names, func(name string) bool { return strings.EqualFold(name, serverName) }) {
		return e
	}
	reached := *e
	reached.host = serverName
	return &reached
}

func (e *endpoint) addr() string { return net.JoinHostPort(e.host, strconv.Itoa(int(e.port))) }

func (s *server) Addr() string { return s.endpoints[0].addr() }

func (s *server) Addrs() []string {
	var all []string
	for i := range s.endpoints {
		all = append(all, s.endpoints[i].addr())
	}
	return all
}

func (s *server) Credentials() Credentials {
	return Credentials{Mechanism: nodeMechanism, User: NodeUser, Password: s.password}
}

func (s *server) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.close() })
	return s.closeErr
}

func (s *server) close() error {
	// First no new connections, then an end to those that are open, so that
	// nothing asks the storage any more; then the storage; the lock last.
	for _, e := range s.endpoints {
		e.listener.Close()
	}
	s.mu.Lock()
	s.closed = true
	s.stop()
	for c := range s.conns {
		c.nc.Close()
	}
	s.mu.Unlock()
	s.groups.close()
	s.tasks.Wait()
	err := s.log.Close()
	if err != nil {
		err = fmt.Errorf("cannot close the log data directory %s: %w", s.opts.Dir, err)
	}
	s.lock.release()
	return err
}

func listen(ctx context.Context, address string) (net.Listener, error) {
	var lc net.ListenConfig
	ln, err := lc.Listen(ctx, "tcp", address)
	switch {
	case err == nil:
		return ln, nil
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("log.listen %s: the port is in use; stop the process that uses it, or choose another port", address)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf("log.listen %s: this user has no permission to listen on the port; choose a port above 1023", address)
	}
	return nil, fmt.Errorf("cannot listen on %s (set by log.listen): %w", address, err)
}

func splitHostPort(address string) (host string, port int32, err error) {
	host, name, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(name, 10, 16)
	return host, int32(n), err
}

// acceptPause keeps the listener from spinning while the system has no room.
const acceptPause = 50 * time.Millisecond

// sleep waits; false if ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
