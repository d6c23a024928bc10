package eventlog

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/persistence/eventlog/signin"
	"github.com/gemello/gemello/persistence/logserver"
)

// Record is a record of the log. Fields that the log fills (Offset, Attrs,
// producer id) are ignored when writing.
type Record = kgo.Record

// Header is a header of a record.
type Header = kgo.RecordHeader

// HeaderValue returns the value of a record's first header with a name, or nil.
func HeaderValue(r *Record, name string) []byte {
	for i := range r.Headers {
		if r.Headers[i].Key == name {
			return r.Headers[i].Value
		}
	}
	return nil
}

// Options say how to reach a log.
type Options struct {
	// Server, when set, is a log in this process, which needs neither sockets nor
	// credentials: Seeds, TLS, SASL and DialContext are not used. Appenders, readers
	// and terms skip Kafka's protocol as well.
	Server logserver.Server
	// Seeds are host:port addresses of at least one broker.
	Seeds []string
	// ClientID is what brokers log and quota; empty is "gemello".
	ClientID string
	// TLS, when set, is used for every connection.
	TLS *tls.Config
	// SASL credentials; the zero value is none.
	SASL signin.SASL
	// Clock stamps the records of appenders; nil is one of the log's own.
	Clock *nodetime.Clock
	// Logger takes the client's warnings; nil discards them.
	Logger *slog.Logger
	// Registerer takes the metrics; nil keeps them private.
	Registerer prometheus.Registerer
	// DialContext replaces the network's dialer; nil is net.Dialer with a
	// time-out of 10 s. TLS is not applied to what it returns.
	DialContext func(ctx context.Context, network, address string) (net.Conn, error)
	// Replication of topics that EnsureTopics creates; 0 is the log's default.
	Replication int16
	// MinInsync is min.insync.replicas of those topics; 0 is the log's default.
	MinInsync int16
	// ReadBytes is the memory that all cursors share for the records that they have fetched
	// ahead; 0 is 32 MiB.
	ReadBytes int64
	// SyncWait is the longest time that a write waits for other writes under a steady load; 0
	// means that no write waits. See package syncwait.
	SyncWait time.Duration
	// OnSetback is called, from any goroutine, when a reader finds that the log has lost records; nil
	// ignores that.
	OnSetback func(Setback)

	setbacks *setbackState
	// mechanism is that of SASL. All clients of a log share it, and so the tokens that it
	// fetches; nil is none.
	mechanism sasl.Mechanism
	// dialer is shared, too, because brokers limit the rate of all connections together. It is
	// nil for a log in this process.
	dialer *dialer
}

// resolved fills in the clock, and how a log in this process is reached.
func (o Options) resolved() (Options, error) {
	o.setbacks = new(setbackState)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Clock == nil {
		o.Clock = nodetime.New(nodetime.Options{Logger: o.Logger})
	}
	if o.Server != nil {
		c := o.Server.Credentials()
		o.Seeds, o.TLS, o.DialContext = []string{o.Server.Addr()}, nil, o.Server.Dial
		o.SASL = signin.SASL{Mechanism: c.Mechanism, User: c.User, Password: c.Password}
	} else {
		o.dialer = newDialer(o)
		o.DialContext = o.dialer.dial
	}
	var err error
	o.mechanism, err = signin.NewMechanism(o.SASL)
	return o, err
}

// signInAdvice continues the error about a broker that has closed a new connection. It is empty unless the
// broker can be a gemello log that does not know the client's operating system user.
func (o Options) signInAdvice() string {
	host, _, _ := net.SplitHostPort(o.Seeds[0])
	isLocal := host == "localhost" || net.ParseIP(host).IsLoopback()
	if !isLocal || o.SASL.Mechanism != "" {
		return ""
	}
	return " If the log is 'gemello log --data DIR' without --auth, a node under another account, or on macOS or Windows, signs in with: " +
		logserver.NodeFlags("DIR").String()
}

// clientOptions returns the options that every client of this log starts from.
func clientOptions(o Options) []kgo.Opt {
	id := o.ClientID
	if id == "" {
		id = "gemello"
	}
	opts := []kgo.Opt{
		kgo.SeedBrokers(o.Seeds...),
		kgo.ClientID(id),
		// A broker that dies while it answers the first request of a connection
		// looks like one that wants TLS, for which a client gives up.
		kgo.AlwaysRetryEOF(),
		kgo.WithLogger(clientLogger{o.Logger}),
		// Telemetry about ourselves goes to our own metrics, not to the broker.
		kgo.DisableClientMetrics(),
		// The age below which metadata is not asked for again bounds how soon a
		// moved leader or a deleted topic is noticed; the default of seconds
		// would hold up commits.
		kgo.MetadataMinAge(metadataMinAge),
	}
	if o.mechanism != nil {
		opts = append(opts, kgo.SASL(o.mechanism))
	}
	return append(opts, kgo.Dialer(o.DialContext))
}
