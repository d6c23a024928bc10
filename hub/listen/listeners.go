package listen

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// KafkaTLS is the name of the listener that log.listen_tls configures.
const KafkaTLS = "kafka-tls"

// Postgres is the name of the listener that listeners.postgres configures.
const Postgres = "postgres"

// Listener is one listener of the configuration: all sockets of one port.
type Listener struct {
	Name    string // mqtts, amqps, https, mqtt, postgres, admin, metrics, kafka-tls
	Sockets []net.Listener
	Port    int
	// Loopback: no other machine reaches it.
	Loopback bool
	// HTTP has the limits of the listeners https and admin, and is nil for the others.
	HTTP *HTTPPort
}

// Listeners are the ports of a node, bound before anything else starts.
type Listeners struct {
	All []*Listener
	// Devices bounds the connections of devices over all listeners.
	Devices *connLimit
	// HandshakeData is the pool for large handshakes, and Scrapes the pool for [LimitScrapes].
	HandshakeData, Scrapes *share.Pool
	// Gate lets the TLS handshakes of the device listeners use half of the CPU cores.
	Gate *connlimit.Gate
	// Balancers tell the addresses of clients, except on the admin listener.
	Balancers *balancers
	// Log are the sockets of the embedded log; none with Kafka.
	Log []net.Listener
	// Missing are listeners that nobody asked for and that could not be had.
	Missing []MissingListener

	awaited []*awaited
}

// Named returns a listener, or nil when it is off.
func (b *Listeners) Named(name string) *Listener {
	for _, l := range b.All {
		if l.Name == name {
			return l
		}
	}
	return nil
}

// Close closes every socket; those that a server has closed already are fine.
func (b *Listeners) Close() {
	for _, l := range b.All {
		for _, s := range l.Sockets {
			s.Close()
		}
	}
	for _, s := range b.Log {
		s.Close()
	}
}

// Addrs lists the addresses of the sockets.
func (l *Listener) Addrs() []string {
	addrs := make([]string, 0, len(l.Sockets))
	for _, s := range l.Sockets {
		addrs = append(addrs, s.Addr().String())
	}
	return addrs
}

// DialAddr is an address that a client on this machine reaches.
func (l *Listener) DialAddr() string {
	a := l.Sockets[0].Addr().(*net.TCPAddr)
	if a.IP.IsUnspecified() {
		return net.JoinHostPort("127.0.0.1", strconv.Itoa(a.Port))
	}
	return a.String()
}

// binder opens sockets. Listen and goos are its seams for tests.
type binder struct {
	Listen func(network, addr string) (net.Listener, error)
	goos   string
	// freePorts: a port that is taken or refused is replaced by a free one.
	freePorts bool
	// Earlier has the ports that listeners prefer if they may take any port. It may be nil.
	Earlier map[string]int

	// Pools lists the limits of the listeners. It may be nil.
	Pools                        *share.Registry
	handshakes, headers, scrapes *share.Pool
	awaited                      []*awaited
}

func NewBinder(freePorts bool) *binder {
	return &binder{Listen: net.Listen, goos: runtime.GOOS, freePorts: freePorts}
}

// Bind opens all configured ports, or none. It leaves the metrics listener to serveMetrics.
func (b *binder) Bind(c *config.Config) (*Listeners, error) {
	devices := newConnLimit(c.Limits.Connections)
	devices.Files.partitions = c.Log.Partitions
	b.openPools()
	bound := &Listeners{Devices: devices, HandshakeData: b.handshakes, Scrapes: b.scrapes, Balancers: &balancers{ranges: c.Listeners.Balancers()}}
	// Who may administer the node is not kept out by strangers on the other port.
	ports := map[string]*HTTPPort{"https": b.newHTTPPort("https", httpConnections(c, 4)), "admin": b.newHTTPPort("admin", httpConnections(c, 2))}
	bound.Gate = connlimit.NewGate(max(runtime.GOMAXPROCS(0)/2, 1))
	ports["https"].connections.ForDevices(bound.Gate, "https")
	for _, e := range c.Listeners.Entries() {
		if e.Addr == "" || e == c.Listeners.MetricsEntry() {
			continue
		}
		l, err := b.bindOne(c, e)
		if err != nil && (e.Name == "https" || e.Name == "amqps") && c.Origin[e.Key] == "" {
			// Ordinary users may not open the port of HTTPS, an AMQP broker may have the other, and
			// devices do without either.
			bound.Missing = append(bound.Missing, MissingListener{e.Name, err})
			continue
		}
		if err != nil {
			bound.Close()
			return nil, err
		}
		l.HTTP = ports[e.Name]
		for i := range l.Sockets {
			if e.Name != "admin" {
				l.Sockets[i] = bound.Balancers.wrap(l.Sockets[i])
			}
			if l.HTTP != nil {
				l.Sockets[i] = l.HTTP.connections.Listener(l.Sockets[i])
			} else if e.Name != Postgres { // which has limits of its own
				l.Sockets[i] = devices.wrap(l.Sockets[i])
			}
		}
		bound.All = append(bound.All, l)
	}
	bound.awaited = b.awaited
	if len(c.Log.Kafka) == 0 {
		var err error
		if bound.Log, err = b.BindLog(c, "log.listen", c.Log.Listen); err != nil {
			bound.Close()
			return nil, err
		}
	}
	if c.Log.ListenTLS != "" {
		l, err := b.bindOne(c, config.ListenerEntry{Name: KafkaTLS, Key: "log.listen_tls", Addr: c.Log.ListenTLS})
		if err != nil {
			bound.Close()
			return nil, err
		}
		bound.All = append(bound.All, l)
	}
	return bound, nil
}

// BindLog opens a socket for each address of a log, or none.
func (b *binder) BindLog(c *config.Config, key string, addrs config.Addresses) ([]net.Listener, error) {
	var all []net.Listener
	for _, addr := range addrs {
		l, err := b.bindOne(c, config.ListenerEntry{Name: "log", Key: key, Addr: addr})
		if err != nil {
			for _, s := range all {
				s.Close()
			}
			return nil, err
		}
		all = append(all, l.Sockets[0])
	}
	return all, nil
}

func (b *binder) bindOne(c *config.Config, e config.ListenerEntry) (*Listener, error) {
	host, portText, err := net.SplitHostPort(e.Addr)
	if err != nil {
		return nil, c.Bad(e.Key, e.Addr, "[host]:port", "")
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, c.Bad(e.Key, e.Addr, "[host]:port", "")
	}
	hosts := []listenHost{{Addr: host}}
	if host == "" {
		hosts = hostsOf(c, e.Name)
	}
	first := *b
	if e.Name == "mqtt" && c.Listeners.AwaitMQTT && port != 0 {
		first.Listen = b.listenOrAwait
	}
	sockets, err := first.bindHosts(hosts, cmp.Or(port, b.Earlier[e.Name]))
	if err != nil && (b.freePorts || port == 0) {
		sockets, err = b.bindHosts(hosts, 0)
	}
	if err != nil {
		return nil, b.explain(c, e, err)
	}
	l := &Listener{Name: e.Name, Sockets: sockets, Port: sockets[0].Addr().(*net.TCPAddr).Port}
	l.Loopback = !slices.ContainsFunc(sockets, func(s net.Listener) bool { return !s.Addr().(*net.TCPAddr).IP.IsLoopback() })
	return l, nil
}

// listenHost is one address to bind. One that is optional may be missing from
// the machine.
type listenHost struct {
	Addr     string
	optional bool
}

// hostsOf says what a listener without a host binds to: the loopback addresses
// that the host names stand for while all of them are loopback, else every
// interface. Plain MQTT stays on loopback unless it is allowed elsewhere; the log
// has no host names, and only one that knows its users may come here.
func hostsOf(c *config.Config, listener string) []listenHost {
	if listener == "log" || !c.LoopbackOnly() && (listener != "mqtt" || c.Listeners.PlainAnywhere) {
		return []listenHost{{}}
	}
	var hosts []listenHost
	add := func(h listenHost) {
		if !slices.ContainsFunc(hosts, func(x listenHost) bool { return x.Addr == h.Addr }) {
			hosts = append(hosts, h)
		}
	}
	named := false
	for _, h := range c.Hostnames {
		if a, err := netip.ParseAddr(h); err == nil {
			if a.Unmap().IsLoopback() {
				add(listenHost{Addr: a.Unmap().String()})
			}
		} else {
			named = named || config.IsLoopbackName(h)
		}
	}
	if named || len(hosts) == 0 {
		// Clients try either for localhost; containers often lack the second.
		add(listenHost{Addr: "127.0.0.1"})
		add(listenHost{Addr: "::1", optional: true})
	}
	return hosts
}

// bindHosts binds one port on all hosts. With port 0 the first host chooses; a
// port that is then taken on another is given up for a new choice.
func (b *binder) bindHosts(hosts []listenHost, port int) ([]net.Listener, error) {
	const attempts = 10
	var err error
	for range attempts {
		var sockets []net.Listener
		sockets, err = b.tryHosts(hosts, port)
		if err == nil {
			return sockets, nil
		}
		if port != 0 || !isAddrInUse(err) {
			break
		}
	}
	return nil, err
}

func (b *binder) tryHosts(hosts []listenHost, port int) (sockets []net.Listener, err error) {
	for _, h := range hosts {
		s, err := b.Listen("tcp", net.JoinHostPort(h.Addr, strconv.Itoa(port)))
		if err != nil && h.optional && isNoSuchAddress(err) && len(sockets) > 0 {
			continue
		}
		if err != nil {
			for _, s := range sockets {
				s.Close()
			}
			return nil, &bindError{host: h.Addr, port: port, err: err}
		}
		sockets = append(sockets, s)
		port = s.Addr().(*net.TCPAddr).Port
	}
	return sockets, nil
}

// bindError says which address could not be bound.
type bindError struct {
	host string
	port int
	err  error
}

func (e *bindError) Error() string { return e.err.Error() }
func (e *bindError) Unwrap() error { return e.err }

// explain turns a bind error into one line with a remedy. Whether an operating
// system's error is about rights or a busy port is all that is asked of it.
func (b *binder) explain(c *config.Config, e config.ListenerEntry, err error) error {
	key, flag := e.Key, strings.TrimPrefix(e.Key, "--")
	host, port := "", 0
	if be := (*bindError)(nil); errors.As(err, &be) {
		host, port = be.host, be.port
	}
	at := net.JoinHostPort(host, strconv.Itoa(port))
	if origin := c.Origin[key]; origin != "" {
		key = origin + ": " + key
	}
	switch {
	case isAddrInUse(err):
		return config.Usagef("%s: port %d is in use on %s by %s; stop that process, or choose another port with --%s", key, port, at, portOwner(host, port), flag)
	case isNoRight(err):
		return &portDeniedError{port, config.Usagef("%s: this user has no permission to listen on %s; %s", key, at, rightsRemedy(b.goos, flag))}
	case isNoSuchAddress(err):
		return config.Usagef("%s: %s is not an address of this machine; choose a local address with --%s", key, at, flag)
	default:
		return config.Usagef("%s: cannot listen on %s: %v; choose another address with --%s", key, at, err, flag)
	}
}

// rightsRemedy is how ports below 1024 are opened to an ordinary user.
func rightsRemedy(goos, flag string) string {
	switch goos {
	case "linux":
		return "run sudo setcap 'cap_net_bind_service=+ep' $(command -v gemello), set AmbientCapabilities=CAP_NET_BIND_SERVICE in the systemd unit, or choose a port above 1023 with --" + flag + " (a container can publish it as this port)"
	case "darwin":
		return "listen on all interfaces (macOS allows low ports only there), run gemello with launchd or sudo, or choose a port above 1023 with --" + flag
	case "windows":
		return "Windows may have reserved the port (see netsh int ipv4 show excludedportrange tcp); choose another port with --" + flag
	default:
		return "run gemello with permission to open ports below 1024, or choose a higher port with --" + flag
	}
}

// portOwner names the process that listens on a port, or how to find it.
func portOwner(host string, port int) string {
	if pid, name := findPortOwner(host, port); pid != 0 {
		return fmt.Sprintf("process %d (%s)", pid, name)
	}
	switch runtime.GOOS {
	case "linux":
		return fmt.Sprintf("another process (find it with: sudo ss -ltnp 'sport = :%d')", port)
	case "windows":
		return fmt.Sprintf("another process (find it with: netstat -ano | findstr :%d)", port)
	default:
		return fmt.Sprintf("another process (find it with: sudo lsof -nP -iTCP:%d -sTCP:LISTEN)", port)
	}
}
