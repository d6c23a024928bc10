package config

import (
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Addresses are one or more host:port, separated by commas in text. One alone is
// printed as text, which earlier versions read as well.
type Addresses []string

func (a Addresses) String() string { return strings.Join(a, ",") }

// MarshalText writes the form that UnmarshalText reads.
func (a Addresses) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText takes any text; what the addresses may be depends on the key.
func (a *Addresses) UnmarshalText(b []byte) error {
	*a = nil
	for item := range strings.SplitSeq(string(b), ",") {
		if item = strings.TrimSpace(item); item != "" {
			*a = append(*a, item)
		}
	}
	return nil
}

// LogAddresses are where an embedded log listens, and what its clients are told to
// connect to: nothing, or an address for each.
type LogAddresses struct {
	Listen, Advertise       Addresses
	ListenKey, AdvertiseKey string
	// Users tells that the log knows its users; one that does not stays on loopback.
	Users bool
	// Optional tells that the log can run without a port, because it is in the node's process.
	Optional bool
	// Remedy is what to do to listen elsewhere without users.
	Remedy string
}

// Check returns what is wrong with the addresses.
func (l *LogAddresses) Check() *Error {
	if len(l.Listen) == 0 && !l.Optional {
		return &Error{Key: l.ListenKey, Allowed: "HOST:PORT, such as 127.0.0.1:9092"}
	}
	if n := len(l.Advertise); n > 0 && n != len(l.Listen) {
		return &Error{Key: l.AdvertiseKey, Value: l.Advertise.String(), Allowed: "one HOST:PORT for each address in " + l.ListenKey + ", in the same order"}
	}
	for i, at := range l.Listen {
		host, port, err := net.SplitHostPort(at)
		switch {
		case err != nil || !validPort(port, 0) || host != "" && !validListenHost(host):
			return &Error{Key: l.ListenKey, Value: at, Allowed: "HOST:PORT, such as 127.0.0.1:9092"}
		case !l.Users && !IsLoopbackName(host):
			return &Error{Key: l.ListenKey, Value: at, Reason: "without authentication, the log can only listen on a loopback address", Remedy: l.Remedy}
		case isWildcard(host) && len(l.Advertise) == 0:
			return &Error{Key: l.AdvertiseKey, Allowed: "the HOST:PORT that clients use to reach the log, because " + l.ListenKey + " " + strconv.Quote(at) + " has no specific host"}
		case len(l.Advertise) == 0:
			continue
		}
		told := l.Advertise[i]
		host, port, err = net.SplitHostPort(told)
		if err != nil || !validPort(port, 1) || isWildcard(host) || !validHostname(host) {
			return &Error{Key: l.AdvertiseKey, Value: told, Allowed: "a HOST:PORT that clients can connect to"}
		}
	}
	return nil
}

// isWildcard reports whether a host to listen on stands for all addresses.
func isWildcard(host string) bool {
	a, err := netip.ParseAddr(host)
	return host == "" || err == nil && a.IsUnspecified()
}

// LogAddresses are those of the node's own log.
func (c *Config) LogAddresses() *LogAddresses {
	return &LogAddresses{
		Listen: c.Log.Listen, Advertise: c.Log.Advertise, ListenKey: "log.listen", AdvertiseKey: "log.advertise", Users: c.Log.AuthFile != "", Optional: true,
		Remedy: "set log.auth_file to a users file (for a cluster, use 'gemello log' or Kafka instead of the embedded log)",
	}
}

func (c *Config) validateLogTLS() error {
	l := &c.Log
	if l.ListenTLS == "" {
		if l.AdvertiseTLS != "" {
			return c.unusable("log.advertise_tls", l.AdvertiseTLS, "there is no Kafka port with TLS", "set log.listen_tls, or remove this key")
		}
		return nil
	}
	if len(l.Kafka) > 0 {
		return c.unusable("log.listen_tls", l.ListenTLS, "this key only applies to the embedded log, but log.kafka is set",
			"remove the key, and turn on TLS in Kafka or with gemello log --tls-cert")
	}
	if host, port, err := net.SplitHostPort(l.ListenTLS); err != nil || !validPort(port, 0) || host != "" && !validListenHost(host) {
		return c.Bad("log.listen_tls", l.ListenTLS, "[HOST]:PORT, such as :9093", "")
	}
	if l.AdvertiseTLS == "" {
		return nil
	}
	if host, port, err := net.SplitHostPort(l.AdvertiseTLS); err != nil || !validPort(port, 1) || !slices.Contains(c.Hostnames, host) {
		return c.Bad("log.advertise_tls", l.AdvertiseTLS, "HOST:PORT with a host that is listed in hostnames, because clients check it against the certificate", "")
	}
	return nil
}
