package peers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/internal/sockets"
)

// Options of Peers. Hub, Self.Process, Listen, Key and Handle are required.
type Options struct {
	// Hub is the id of the hub. Processes of other hubs are strangers, whatever
	// their key.
	Hub string
	// Self is this process: its Process, Node, Weight, Zone and Formats. The
	// addresses are found out.
	Self Member

	// Listen is the host:port of the gossip (TCP and UDP). Links use the port after
	// it (TCP). Port 0 takes two free ones.
	Listen string
	// Advertise is the host:port at which others reach Listen, where it differs; the
	// port after it leads to the links.
	Advertise string

	// Key is the key of the hub, at least 16 bytes. What both ports use derives from it.
	Key []byte

	// Known gives gossip addresses (host:port) of processes that may be alive. Those
	// that the view lacks are joined every 5 seconds. nil: this process waits for
	// others to join it.
	Known func() []string

	// Handle gets the messages of other processes. It and Link are called one at a
	// time, by one goroutine for all processes, and must not block.
	Handle func(*Incoming)
	// Link is told when a link was made or broke, in order with Handle; nil is allowed.
	Link func(process string, up bool)

	// FailureTimeout is how long a member may be silent while no process has stalled. Zero means
	// DefaultFailureTimeout.
	FailureTimeout time.Duration

	// Now is read once, at the start, to find the keys in use; nil means time.Now.
	Now func() time.Time

	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are kept but not exported

	// Network has the listeners and connections; nil is the machine's.
	Network sockets.Network

	// Dial replaces the dialer of links and of the gossip's streams, and MayPacket
	// says whether a gossip packet may leave to an address. Both are for trials with
	// broken networks; nil leaves both to Network.
	Dial      func(ctx context.Context, network, address string) (net.Conn, error)
	MayPacket func(address string) bool
}

func (o Options) withDefaults() (Options, error) {
	var wrong []error
	say := func(format string, args ...any) { wrong = append(wrong, fmt.Errorf(format, args...)) }
	if o.Hub == "" {
		say("the option Hub is required; set it to the hub ID")
	}
	if len(o.Key) < 16 {
		say("the option Key has %d bytes; set it to the hub key, which has at least 16", len(o.Key))
	}
	if o.Handle == nil {
		say("the option Handle is required; set it to the message handler")
	}
	if err := o.Self.check(); err != nil {
		wrong = append(wrong, err)
	}
	if _, _, err := splitAddress(o.Listen); err != nil {
		say("listen address %q: %w", o.Listen, err)
	}
	if o.Advertise != "" {
		if host, port, err := splitAddress(o.Advertise); err != nil {
			say("advertised address %q: %w", o.Advertise, err)
		} else if host == "" || port == 0 {
			say("advertised address %q: specify a host and port that other nodes can reach", o.Advertise)
		}
	}
	if o.FailureTimeout <= 0 {
		o.FailureTimeout = DefaultFailureTimeout
	}
	if o.Known == nil {
		o.Known = func() []string { return nil }
	}
	if o.Link == nil {
		o.Link = func(string, bool) {}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Dial == nil {
		o.Dial = sockets.OrMachine(o.Network).DialContext
	}
	if o.MayPacket == nil {
		o.MayPacket = func(string) bool { return true }
	}
	return o, errors.Join(wrong...)
}

// splitAddress takes host:port apart. The port after it must exist, too.
func splitAddress(address string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, errors.New("the address must have the form host:port")
	}
	port, err = strconv.Atoi(text)
	if err != nil || port < 0 || port > 65534 {
		return "", 0, errors.New("the port must be a number up to 65534, because the cluster also uses the next port")
	}
	return host, port, nil
}
