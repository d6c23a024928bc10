package logserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// Options say where a server keeps its data and whom it serves.
type Options struct {
	// Dir holds the data; it is made with mode 0700 if missing. Required.
	Dir string
	// FS holds Dir; nil is the disk. On another one the directory is not
	// locked.
	FS vfs.FS
	// Listen is the address to serve on; empty is 127.0.0.1 and a free port.
	Listen string
	// Listener is an open socket to serve on instead; Start closes it when it
	// fails, and the server when it ends.
	Listener net.Listener
	// Advertise is the host:port that clients are told; empty is the address
	// served on. Needed if Listen names no host.
	Advertise string
	// More are further sockets to serve on. Each has an address of its own that its
	// clients are told, so that those inside and outside of a network of containers
	// both come back.
	More []Endpoint
	// SyncWrites makes every acknowledgement wait for the disk. Without it
	// acknowledged records survive the end of the process only.
	SyncWrites bool
	// TLS, when set, is used for every connection.
	TLS *tls.Config
	// Users, when set, are the only ones who may connect, with
	// SCRAM-SHA-256 or -512; they may do everything. Required unless Listen is
	// a loopback address. Without Users, only clients that run as the server's
	// operating system user or as root need not sign in.
	Users []User
	// ShareSecret lets nodes in other processes sign in as NodeUser, with a password
	// that the server keeps in Dir, on the disk; see NodeFlags. It has no effect with Users.
	ShareSecret bool
	// TrustUnknownOwners admits every client on a loopback address if the system cannot
	// tell who runs it. It is for tests and benchmarks, whose logs hold nobody's data.
	TrustUnknownOwners bool
	// Grants say what a user may do; one without any may do everything.
	Grants map[string][]access.Grant
	// RefreshAccounts, if set, is called when a client logs in with a name that is not one of
	// Users. It returns once Server.SetAccounts has been given the current accounts. With
	// this option, the server accepts no connection before the first call of SetAccounts.
	RefreshAccounts func(context.Context) error
	// Reserved names are for clients of the server's own process alone. If it
	// is empty, those who need no credentials may do everything.
	Reserved access.Reserved
	// Retention and RetentionBytes bound what is kept of topics that are not
	// compacted: age, for topics that don't set their own, and size of all of
	// them together; 0 is 7 days and 10 GiB. Negative is no bound.
	Retention      time.Duration
	RetentionBytes int64
	// Floor returns the oldest offset of a partition that a replay may still
	// need; nothing from there on is deleted. It must not block. Nil is no
	// floor.
	Floor func(topic string, partition int32) (offset int64, ok bool)
	// HeldBack is called when retention would delete the records of a partition
	// before an offset, but for Floor. It must not block, and may be nil.
	HeldBack func(topic string, partition int32, before int64)
	// Urgency selects the batches that the log still accepts on a nearly full disk. It must not block,
	// and may be nil.
	Urgency func(Append) Urgency
	// MaxTransactionTimeout is the longest time-out that a transactional producer
	// may ask for; 0 is an hour. A transaction that is left open holds up readers
	// of committed records, retention and compaction for so long.
	MaxTransactionTimeout time.Duration
	// AutoCreateTopics lets a client that asks for it create a topic by asking
	// for its metadata.
	AutoCreateTopics bool
	// DefaultPartitions is what a topic gets that is created without a number;
	// 0 is 1.
	DefaultPartitions int32
	// InitialRebalanceDelay is how long the first members of an empty group
	// wait for others; 0 is none.
	InitialRebalanceDelay time.Duration
	// MaxConnections bounds open connections; 0 is 4,096. MaxRequestBytes
	// bounds a request that produces; 0 is 64 MiB. Other requests are bounded
	// to a sixteenth of it.
	MaxConnections  int
	MaxRequestBytes int
	// MaxInflightBytes bounds the requests under way of all connections
	// together; 0 is four times MaxRequestBytes.
	MaxInflightBytes int64
	// MaxFetchBytes bounds the records that responses under way hold in memory;
	// 0 is 128 MiB.
	MaxFetchBytes int64
	// MaxGroupBytes bounds the memory of the members of all consumer groups; 0 is 64 MiB.
	MaxGroupBytes int
	// Pools lists the pools that divide these limits among the clients. It may be nil.
	Pools *share.Registry
	// IdleTimeout ends a connection that asks nothing; 0 is 10 minutes. A
	// twentieth of it is enough when there are MaxConnections.
	// WriteTimeout ends one that does not read its responses, and a tenth of it
	// one that stands still in a request or response while others wait for the
	// memory that it holds; 0 is 30 seconds.
	IdleTimeout, WriteTimeout time.Duration
	// Housekeeping is the pause between rounds of expiry, retention and
	// compaction; 0 is the storage's default.
	Housekeeping time.Duration
	// CacheBytes is the storage's cache; 0 is its default.
	CacheBytes int64
	// Clock stamps records and measures what elapses; nil is one of the server's own.
	Clock *nodetime.Clock
	// Logger takes what the server decides and what goes wrong; nil discards.
	Logger *slog.Logger
	// Registerer takes the metrics; nil is none.
	Registerer prometheus.Registerer
}

// Endpoint is a socket to serve on, and the host:port that its clients are told;
// empty is that of the socket. Start closes it when it fails, and the server when it
// ends.
type Endpoint struct {
	Listener  net.Listener
	Advertise string
	// TLS, if set, encrypts the connections of this socket, whose clients must then authenticate
	// even on a loopback address.
	TLS *tls.Config
	// Names are host names and IP addresses in the certificate. A client that has connected to one
	// of them is told that name instead of the host in Advertise.
	Names []string
}

// User may connect to a server that wants to know its users.
type User struct{ Name, Password string }

// String leaves the password out.
func (u User) String() string { return u.Name }

// GoString keeps the password out of %#v as well.
func (u User) GoString() string { return u.Name }

const (
	// NodeUser is who clients of the server's own process are, and those that know its shared secret.
	NodeUser = "gemello-node"
	// anonymousUser is who a client is that does not authenticate.
	anonymousUser = "ANONYMOUS"
)

// ensureDefaults fills in zero values.
func (o Options) ensureDefaults() Options {
	if o.Listener != nil {
		o.Listen = o.Listener.Addr().String()
	}
	o.Listen = cmp.Or(o.Listen, "127.0.0.1:0")
	o.Retention = cmp.Or(o.Retention, 7*24*time.Hour)
	o.RetentionBytes = cmp.Or(o.RetentionBytes, 10<<30)
	o.MaxTransactionTimeout = cmp.Or(o.MaxTransactionTimeout, time.Hour)
	o.DefaultPartitions = cmp.Or(o.DefaultPartitions, 1)
	o.MaxConnections = cmp.Or(o.MaxConnections, 4096)
	o.MaxRequestBytes = cmp.Or(o.MaxRequestBytes, 64<<20)
	o.MaxInflightBytes = cmp.Or(o.MaxInflightBytes, 4*int64(o.MaxRequestBytes))
	o.MaxFetchBytes = cmp.Or(o.MaxFetchBytes, 128<<20)
	o.IdleTimeout = cmp.Or(o.IdleTimeout, 10*time.Minute)
	o.WriteTimeout = cmp.Or(o.WriteTimeout, 30*time.Second)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return o
}

func (o Options) validate() error {
	if o.Dir == "" {
		return errors.New("cannot start the embedded log: a data directory is required; set data in the configuration file")
	}
	if err := o.validateEndpoint(o.Listen, o.Advertise); err != nil {
		return err
	}
	for _, e := range o.More {
		if e.TLS != nil && e.Advertise != "" {
			continue // It needs no users file, because it admits no anonymous clients.
		}
		if err := o.validateEndpoint(e.Listener.Addr().String(), e.Advertise); err != nil {
			return err
		}
	}
	for _, u := range o.Users {
		if u.Name == "" || u.Password == "" {
			return fmt.Errorf("log user %q: name and password must not be empty", u.Name)
		}
		if u.Name == NodeUser || u.Name == anonymousUser {
			return fmt.Errorf("log user %q: the name is reserved; choose another name", u.Name)
		}
	}
	return nil
}

func (o Options) validateEndpoint(listen, advertise string) error {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return fmt.Errorf("log.listen %q: expected host:port, such as 127.0.0.1:9092", listen)
	}
	if len(o.Users) == 0 && !loopback(host) {
		return fmt.Errorf("log.listen %q: a log without authentication can listen only on loopback addresses; listen on 127.0.0.1, or configure users with --auth", listen)
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		if advertise == "" {
			return fmt.Errorf("log.listen %q: the log needs a host name to advertise to clients; listen on a specific host, or set the advertised address", listen)
		}
	}
	if advertise != "" {
		if _, _, err := splitHostPort(advertise); err != nil {
			return fmt.Errorf("the log's advertised address %q is invalid: expected host:port", advertise)
		}
	}
	return nil
}

func loopback(host string) bool {
	if host == "localhost" {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}
