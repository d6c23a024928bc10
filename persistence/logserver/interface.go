package logserver

import (
	"context"
	"net"
	"time"

	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// Server is a running log. Its methods are safe for concurrent use.
//
// Server is an interface, because the fields of its only implementation would make every package that
// uses a log compile Pebble's generic code again; see internal/dev/lint/generics.go.
type Server interface {
	// Addr returns the host:port that clients of the first listener connect to.
	Addr() string
	// Addrs returns the host:port that clients of each listener connect to.
	Addrs() []string
	// Credentials let a client of this process do everything.
	Credentials() Credentials
	// Dial connects a client of the same process without a socket, whatever the
	// address; it suits kgo.Dialer. Such a connection counts towards
	// MaxConnections and is served like one of the server's own operating system user, without TLS.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// Trouble says why the log takes no records at present, nil while it does.
	Trouble() error
	// Damage returns the first damage of its files that the log has met, nil when there
	// was none.
	Damage() error
	// Pressure describes the effects of Options.RetentionBytes. It does not block.
	Pressure() Pressure
	// Close ends all connections and closes the storage. What was acknowledged is
	// kept whether or not Close is called. Further calls do nothing and return what
	// the first one did.
	Close() error

	// SetAccounts replaces the accounts, which belong to the named hub, and closes the connections of
	// accounts that were deleted or have a new secret. It also removes the members of their consumer
	// groups. It ignores an account with the name of one of Options.Users.
	//
	// An account never gets more rights on a topic than each of Options.Users who can write to the
	// hub's topics. Such a user can create accounts, and could otherwise use one to reach the topics
	// of others who share the log.
	SetAccounts(hub string, all []access.Account)
	// Protect replaces the set of topics that only a hub's nodes may write, create, delete or
	// configure. The nodes are the clients of the server's own process, and those of Options.Users who
	// can write to the topics of the hub that SetAccounts has named. Only the nodes may see or read the
	// hidden topics.
	Protect(topics []string, hidden ...string)
	// MayUseGroup reports whether an account owns a group or can claim it.
	MayUseGroup(user, group string) bool

	// Write writes record batches, all durable in one sync, and calls done once, after
	// the sync; see storage.Log.
	Write(batches []Append, o WriteOptions, done func([]Appended))
	// Sync starts the writes that were left for later.
	Sync()
	// Read returns what is in a partition from an offset on. The batches overwrite buf if they fit,
	// and the server keeps no reference to them. See storage.
	Read(r Read, buf []byte) Fetched
	// Watch returns a channel that is closed when there may be more to read of a partition. It is
	// called before the Read that decides whether to wait.
	Watch(topic string, partition int32) <-chan struct{}
	// Topic returns a topic if it exists.
	Topic(name string) (Topic, bool)
	// Topics returns all topics.
	Topics() []Topic
	// Stable returns the range of a partition's offsets that readers of committed records can read.
	Stable(topic string, partition int32) (start, end int64, err error)
	// Writable returns a topic that records may be written to. Errors:
	// UnknownTopicOrPartition, NotEnoughReplicas.
	Writable(topic string) (Topic, error)
	// Begin makes an empty partition begin at an offset instead of 0; it is for a
	// restored hub, before anybody writes to it.
	Begin(ctx context.Context, topic string, partition int32, at int64) error
	// NewProducer returns a producer id and its epoch, with which a batch that is
	// repeated after KAFKA_STORAGE_ERROR is written once.
	NewProducer(ctx context.Context) (id int64, epoch int16, err error)
	// NewOwner returns the producer id and epoch of a new owner of a transactional id. Earlier
	// ones can write nothing any more, and what they left open is aborted.
	NewOwner(ctx context.Context, txnID string, timeout time.Duration) (id int64, epoch int16, err error)

	// Checkpoint makes a copy of the log for an exact backup, and ForgetProducers and Skip prepare a restored copy for new
	// records. Gaps returns the offsets that Skip has left out. See storage.
	Checkpoint() (dir string, remove func() error, err error)
	ForgetProducers(ctx context.Context, firstProducer int64) error
	Skip(ctx context.Context, topic string, partition int32, gap offsetgap.Gap) error
	Gaps(topic string, partition int32) offsetgap.List
}
