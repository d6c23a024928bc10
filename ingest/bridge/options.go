package bridge

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/internal/textfile"
)

// Appender takes telemetry to the device log; the one who builds a bridge gives
// it. Publish may block while the node is over its limits. It may keep the message
// and must not change it: refused, it becomes a Refusal. done runs exactly once, on any goroutine, after the log has
// acknowledged with acks=all or with the error. An error that wraps
// ingest.ErrInvalid, ErrTooLarge, ErrNotFound or ErrUnauthorized refuses the
// message for good; with any other it will be tried again.
type Appender interface {
	Publish(deviceID string, m ingest.Message, done func(error))
}

// NameStore remembers, for the whole hub, under which name each device publishes.
type NameStore interface {
	// Claim stores name for a device, unless the device already has a name for which valid
	// returns true. It returns the name that the device has afterwards. Claim may block, and its
	// errors have the same meaning as those of an Appender.
	Claim(deviceID, name string, valid func(name string) bool) (string, error)
}

// Protocol is a version of MQTT.
type Protocol string

// The versions of MQTT that a bridge speaks.
const (
	MQTT5   Protocol = "5"
	MQTT311 Protocol = "3.1.1"
)

// Options of a Bridge. Broker, Group, Template and Appender are required.
type Options struct {
	// Name tells bridges of one node apart in logs and metrics; "" is "bridge".
	Name string

	// Broker is where to connect: mqtt://host[:1883], mqtts://host[:8883]; tcp,
	// ssl and tls are other names for the two. User and password do not belong here.
	Broker string

	// Protocol is the version of MQTT; "" means MQTT5.
	Protocol Protocol

	// CAFile has the PEM certificates to trust in place of the system's; CertFile
	// and KeyFile are the client's own pair. All are for mqtts only.
	CAFile, CertFile, KeyFile string

	// User and PasswordFile authenticate; the file is read at each connection and
	// one line end is cut off. Empty means without.
	User, PasswordFile string

	// ClientID identifies the bridge's session at the broker. If it is empty, the
	// Manager derives an ID from the names of the hub, the bridge and the node.
	ClientID string

	// Group is the shared subscription's name, the same on all nodes.
	Group string

	// Template maps topics to devices; Filter is what to subscribe to and may be
	// narrower or wider. "" is the template's own filter. Messages that pass the
	// filter and do not fit the template are refused.
	Template, Filter string

	// DeviceIDs and ReplaceInvalid map names to device IDs; see NewNames.
	// ReplaceInvalid requires NameStore.
	DeviceIDs      map[string]string
	ReplaceInvalid string
	NameStore      NameStore

	// ContentType is given to messages that have none. If it is empty, only JSON
	// objects and arrays get a content type.
	ContentType string

	// WrapValues turns bare values into JSON objects; see barevalue.Wrap.
	// DistinctFields names their fields as for a direct connection.
	WrapValues, DistinctFields bool

	// MaxInflight bounds the messages between broker and log; 0 means 512, at
	// most 65535. In bytes this is up to MaxInflight times twice MaxBody.
	MaxInflight int

	// MaxBody bounds body and properties of a message in bytes; 0 means 256 KiB,
	// the limit of devices. An MQTT 5 broker is told to send no packet of more
	// than twice that and 64 KiB; it drops larger ones itself (MQTT-3.1.2-25).
	MaxBody int

	// SessionExpiry is how long an MQTT 5 broker keeps messages while the bridge
	// is offline; 0 means one hour.
	SessionExpiry time.Duration

	// RetryMin and RetryMax bound the pause before a new connection; 0 means
	// 200 ms and 30 s. It doubles with each failure in a row and is jittered.
	RetryMin, RetryMax time.Duration

	Appender Appender

	// DeadLetter keeps a refusal and calls done exactly once, with nil when it is
	// kept; with an error the message is tried again. It must not block. nil:
	// refusals are counted only.
	DeadLetter func(r Refusal, done func(error))

	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are kept but not exported

	// Network leads to the broker; nil is the machine's.
	Network sockets.Network
}

// config is what New makes of Options.
type config struct {
	Options
	template  mapping.Template
	converter mapping.Converter
	names     Names
	address   string
	tls       *tls.Config // nil: without TLS
}

func (o Options) config() (config, error) {
	o.Name = cmp.Or(o.Name, "bridge")
	o.Protocol = cmp.Or(o.Protocol, MQTT5)
	o.MaxInflight = cmp.Or(o.MaxInflight, 512)
	o.MaxBody = cmp.Or(o.MaxBody, ingest.MaxMessage)
	o.SessionExpiry = cmp.Or(o.SessionExpiry, time.Hour)
	o.RetryMin = cmp.Or(o.RetryMin, 200*time.Millisecond)
	o.RetryMax = max(cmp.Or(o.RetryMax, 30*time.Second), o.RetryMin)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	o.Logger = o.Logger.With("bridge", o.Name)
	c := config{Options: o}
	c.converter = mapping.Converter{Bridged: true, WrapValues: o.WrapValues, LastLevel: !o.DistinctFields, ContentType: o.ContentType}
	var errs []error
	fault := func(format string, a ...any) { errs = append(errs, fmt.Errorf(format, a...)) }

	if err := c.parseBroker(); err != nil {
		errs = append(errs, err)
	}
	if o.Protocol != MQTT5 && o.Protocol != MQTT311 {
		fault("the MQTT version %q is not supported; use 5 or 3.1.1", o.Protocol)
	}
	if o.Group == "" || strings.ContainsAny(o.Group, "/+#") {
		fault("the shared subscription group %q must not contain /, + or #", o.Group)
	}
	var err error
	if c.template, err = mapping.ParseTemplate(o.Template); err != nil {
		errs = append(errs, err)
	} else if c.Filter == "" {
		c.Filter = c.template.Filter()
	}
	if strings.HasPrefix(o.Filter, "$share/") {
		fault("topic filter %q must not start with $share/; set the shared subscription's name in the bridge's 'group' setting", o.Filter)
	} else if err := mqtttopic.CheckForeignFilter(o.Filter); err != nil {
		fault("invalid topic filter %q: %w", o.Filter, err)
	}
	if c.names, err = NewNames(o.DeviceIDs, o.ReplaceInvalid); err != nil {
		errs = append(errs, err)
	}
	if o.ReplaceInvalid != "" && o.NameStore == nil {
		fault("the option ReplaceInvalid requires a NameStore")
	}
	if o.PasswordFile != "" && o.User == "" {
		fault("a password file is set without a user name; set the user")
	}
	if o.MaxInflight < 1 || o.MaxInflight > 65535 {
		fault("the limit of in-flight messages is %d; it must be from 1 to 65535", o.MaxInflight)
	}
	if o.MaxBody < 1 || o.MaxBody > 64<<20 {
		fault("the maximum message size is %d bytes; it must be from 1 byte to 64 MiB", o.MaxBody)
	}
	if o.SessionExpiry < time.Second || o.RetryMin < 0 {
		fault("the session expiry must be at least 1s, and retry delays must not be negative")
	}
	if o.Appender == nil {
		fault("the option Appender is required")
	}
	return c, errors.Join(errs...)
}

func (c *config) parseBroker() error {
	u, err := url.Parse(c.Broker)
	if err != nil || u.Hostname() == "" {
		// The URL itself is not repeated: it may hold a password.
		return errors.New("the broker address is not a URL; write mqtts://host:8883 or mqtt://host:1883")
	}
	if u.User != nil {
		return fmt.Errorf("broker %s: the URL must not contain a user name or password; set a user and a password file instead", u.Redacted())
	}
	port := u.Port()
	switch u.Scheme {
	case "mqtt", "tcp":
		if c.CAFile != "" || c.CertFile != "" || c.KeyFile != "" {
			return fmt.Errorf("broker %s: certificates are configured, but the URL is for an unencrypted connection; use mqtts://", c.Broker)
		}
		port = cmp.Or(port, "1883")
	case "mqtts", "ssl", "tls":
		port = cmp.Or(port, "8883")
		if c.tls, err = c.tlsConfig(u.Hostname()); err != nil {
			return err
		}
	default:
		return fmt.Errorf("broker %s: unknown scheme %q; use mqtts:// or mqtt://", c.Broker, u.Scheme)
	}
	c.address = net.JoinHostPort(strings.ToLower(u.Hostname()), port)
	return nil
}

// subscription returns the topic filter as the bridge sends it to the broker.
func (c *config) subscription() string {
	if c.Protocol == MQTT311 {
		return c.Filter
	}
	return c.sharedSubscription()
}

func (c *config) sharedSubscription() string { return "$share/" + c.Group + "/" + c.Filter }

// maxPacket is the size of the largest MQTT packet that the bridge reads whole.
func (c *config) maxPacket() int { return 2*c.MaxBody + 64<<10 }

func (c *config) tlsConfig(host string) (*tls.Config, error) {
	t := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if c.CAFile != "" {
		pool, err := textfile.LoadPool(c.CAFile)
		if err != nil {
			return nil, fmt.Errorf("cannot read the broker's CA certificate: %w", err)
		}
		t.RootCAs = pool
	}
	if c.CertFile == "" && c.KeyFile == "" {
		return t, nil
	}
	pair, err := textfile.LoadKeyPair(c.CertFile, c.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read the client certificate: %w", err)
	}
	t.Certificates = []tls.Certificate{pair}
	return t, nil
}

func (c *config) password() ([]byte, error) {
	if c.PasswordFile == "" {
		return nil, nil
	}
	b, err := textfile.SecretBytes(c.PasswordFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read the broker password: %w", err)
	}
	return b, nil
}
