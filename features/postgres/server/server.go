package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime/debug"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/features/postgres/session"
	"github.com/gemello/gemello/features/postgres/settings"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/logserver/access"
)

const (
	maxStrangers   = 128
	maxConnections = 256
	// recheckEvery is how often the server looks for sessions that must end although they send nothing.
	recheckEvery = time.Second
	// farewell is how long a session that must end may take to tell its client why.
	farewell = time.Second
)

// Options configure a Server. All fields but Peers, Pools and Registerer are required.
type Options struct {
	// Session is for every session. The server adds the pools and Count.
	Session session.Options
	TLS     *tls.Config
	// Users returns the users as this node knows them, and CatchUp waits for the changes of other nodes.
	Users   func() *users.Directory
	CatchUp func(context.Context) error
	// AlarmTopic returns the name of the topic of alarm events, which limited users cannot read.
	AlarmTopic func() string
	// Accepts applies the IP filter.
	Accepts func(netip.Addr) bool
	Refused func(ingest.Refusal)
	// Key is a secret that all nodes of the hub share.
	Key        [32]byte
	Peers      nodecall.Peers
	Pools      *share.Registry
	Registerer prometheus.Registerer
	Now        func() time.Time
}

// Server serves the sockets of listeners.postgres. It is safe for concurrent use.
type Server struct {
	o           Options
	strangers   *connlimit.Limiter
	connections *share.Pool
	metrics     *metrics

	mu       sync.Mutex // guards the following
	sessions map[uint32]*client
	throttle access.Throttle
}

// client is a connection whose user has signed in.
type client struct {
	session *session.Session
	user    func() (users.User, error)
	end     context.CancelCauseFunc
}

// New returns a server and registers its metrics.
func New(o Options) (*Server, error) {
	m, err := newMetrics(o.Registerer)
	if err != nil {
		return nil, err
	}
	o.Session.Count = m.countStatement
	o.Session.Memory = o.Pools.New(share.Options{
		Name: "postgres-memory", What: "messages, prepared statements and cursors of PostgreSQL clients", Bytes: true,
		Size: 64 << 20, Reserved: 4 << 20, Largest: 4 << 20,
	})
	o.Session.Results = o.Pools.New(share.Options{
		Name: "postgres-results", What: "results that wait on disk for PostgreSQL clients", Bytes: true, Size: 4 << 30, Largest: 256 << 20,
	})
	o.Session.Parsers = o.Pools.New(share.Options{
		Name: "postgres-parsers", What: "long PostgreSQL statements that are being parsed", Size: 2, Reserved: 1, Waiting: maxConnections,
	})
	o.Session.Browsers = o.Pools.New(share.Options{
		Name: "postgres-catalog", What: "queries of PostgreSQL's catalog", Size: 2, Reserved: 1, Waiting: maxConnections,
	})
	return &Server{
		o: o, metrics: m, sessions: map[uint32]*client{},
		strangers:   connlimit.New(maxStrangers, nil).Report(o.Pools, "postgres-handshakes", "connections to listeners.postgres that have not signed in"),
		connections: o.Pools.New(share.Options{Name: "postgres-connections", What: "PostgreSQL connections", Size: maxConnections, Reserved: 8}),
	}, nil
}

// Run serves some sockets until ctx ends. It then closes them, and returns when all connections have ended.
func (s *Server) Run(ctx context.Context, sockets []net.Listener) {
	// Each client is told why its connection ends.
	clients, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var all sync.WaitGroup
	for _, socket := range sockets {
		all.Go(func() {
			err := connlimit.Accept(socket, ctx.Done(), s.o.Session.Logger, func(raw net.Conn) {
				if conn := s.strangers.Enter(raw, ctx.Done()); conn != nil {
					all.Go(func() { s.serve(clients, conn) })
				}
			})
			if err != nil {
				s.o.Session.Logger.Error("listeners.postgres no longer accepts connections; restart the node", "err", err)
			}
		})
	}
	for pause.Tick(ctx, recheckEvery) {
		s.recheck()
	}
	for _, socket := range sockets {
		socket.Close()
	}
	stop(wire.Errorf(wire.Shutdown, "terminating connection because the node is stopping; connect again"))
	all.Wait()
}

// recheck ends the sessions whose users may no longer have them.
func (s *Server) recheck() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.sessions {
		if _, err := c.user(); err != nil {
			c.end(err)
		}
	}
}

func (s *Server) serve(ctx context.Context, conn *connlimit.Conn) {
	defer conn.Close()
	defer func() { // like net/http, so that no query can stop the node
		if fault := recover(); fault != nil {
			s.o.Session.Logger.Error("a connection to the PostgreSQL port ended with an internal error", "err", fmt.Sprint(fault), "stack", string(debug.Stack()))
		}
	}()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	defer context.AfterFunc(ctx, func() { time.AfterFunc(farewell, func() { conn.Close() }) })()

	h := &handshake{server: s, raw: conn, remote: ingest.AddrPort(conn.RemoteAddr())}
	account, err := h.run(ctx)
	if err != nil {
		h.refuse(err)
		return
	} else if account == nil { // a cancel request
		return
	}
	initial, err := settings.New(h.parameters)
	if err != nil {
		h.refuse(err)
		return
	}
	place, err := s.connections.Take(api.HolderOf(account.User), 1)
	if err != nil {
		h.refuse(wire.Errorf(wire.TooManyConnections, "%v", err))
		return
	}
	defer place.Release()
	if h.accept() != nil {
		return
	}
	s.metrics.connections.Inc()
	defer s.metrics.connections.Dec()
	c := &client{end: end, user: func() (users.User, error) { return s.current(account, h.remote.Addr()) }}
	c.session = session.New(&s.o.Session, session.Client{Conn: h.out.Conn, Database: h.database(), Settings: initial, User: c.user})
	key := s.register(c)
	defer s.unregister(key.ProcessID)
	c.session.Run(ctx, key)
}

var errFiltered = errors.New("the IP filter rejects the client's address; ask an admin to check gemello ipfilter")

// current returns the user of a session, or the error that ends the session. A changed user must connect again,
// because the session's cursors may have rows that the user can no longer read.
func (s *Server) current(signedIn *users.Account, from netip.Addr) (users.User, error) {
	a, ok := s.o.Users().Find(signedIn.Name)
	switch {
	case !ok || a.ID != signedIn.ID || !a.SameRights(signedIn.User):
		return users.User{}, wire.Errorf(wire.Shutdown, "terminating connection because the user %q was deleted, changed or given a new secret; connect again", signedIn.Name)
	case !s.o.Accepts(from):
		return users.User{}, wire.Errorf(wire.Shutdown, "terminating connection because %v", errFiltered)
	case a.Limited():
		a.AlarmTopics = []string{s.o.AlarmTopic()}
	}
	return a.User, nil
}
