package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gemello/gemello/internal/sockets"
)

// isLocal reports whether a parameter is neither known to pgx nor a setting of the server.
func isLocal(name string) bool {
	switch name {
	case "keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "hostaddr", "ssl", "requiressl",
		"ssl_min_protocol_version", "ssl_max_protocol_version", "fallback_application_name", "bytea_input":
		return true
	case "gssencmode", "gsslib", "gssdelegation", "krbsrvname", "sslcompression", "sslkeylogfile", "load_balance_hosts",
		"tcp_user_timeout", "sslcrl", "sslcrldir", "requirepeer", "replication":
		return true // ignored, unless checkSupported rejects the value
	}
	return false
}

// checkSupported rejects the parameters that cannot be ignored, because they ask for a protection
// or a mode that a sink does not have.
func (s settings) checkSupported() error {
	for name, harmless := range map[string][]string{
		"gssencmode": {"disable", "prefer"}, "replication": {"0", "false", "off", "no"}, "sslcrl": nil, "sslcrldir": nil, "requirepeer": nil,
	} {
		if s[name] != "" && !slices.Contains(harmless, s[name]) {
			return fmt.Errorf("the PostgreSQL URL's parameter %s requests a feature that a sink does not support; remove the parameter", name)
		}
	}
	if !slices.Contains([]string{"", "text", "base64"}, s["bytea_input"]) {
		return errors.New("the parameter bytea_input of the PostgreSQL URL must be 'base64' or 'text'")
	}
	return nil
}

// setsDateStyle reports whether the URL says how dates are to be read.
func (s settings) setsDateStyle() bool {
	for name := range s {
		if strings.EqualFold(name, "datestyle") {
			return true
		}
	}
	return strings.Contains(strings.ToLower(s["options"]), "datestyle=")
}

func (s settings) applyKeepalives(config *pgconn.Config) error {
	numbers := map[string]int{"keepalives": 1, "keepalives_idle": 0, "keepalives_interval": 0, "keepalives_count": 0}
	for name, standard := range numbers {
		n, err := strconv.ParseInt(cmp.Or(s[name], strconv.Itoa(standard)), 10, 32)
		if err != nil {
			return fmt.Errorf("the parameter %s of the PostgreSQL URL must be a whole number", name)
		}
		numbers[name] = int(n)
	}
	dialer := net.Dialer{Timeout: config.ConnectTimeout, KeepAlive: -1, KeepAliveConfig: net.KeepAliveConfig{
		Enable: numbers["keepalives"] != 0, Count: numbers["keepalives_count"],
		Idle: time.Duration(numbers["keepalives_idle"]) * time.Second, Interval: time.Duration(numbers["keepalives_interval"]) * time.Second,
	}}
	config.DialFunc = dialer.DialContext
	return nil
}

// applyNetwork moves a complete configuration to another network, which also resolves the host names.
// A nil network changes nothing.
func (s settings) applyNetwork(config *pgconn.Config, network sockets.Network) error {
	if network == nil {
		return nil
	}

	config.DialFunc = network.DialContext
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	return s.applyHostAddresses(config)
}

// applyHostAddresses connects to hostaddr. The host's name still identifies the server in TLS.
func (s settings) applyHostAddresses(config *pgconn.Config) error {
	if s["hostaddr"] == "" {
		return nil
	}
	hosts, addresses := strings.Split(s["host"], ","), strings.Split(s["hostaddr"], ",")
	if len(hosts) != len(addresses) || slices.ContainsFunc(addresses, func(a string) bool { return a != "" && net.ParseIP(a) == nil }) {
		return errors.New("the parameter hostaddr of the PostgreSQL URL must have one IP address for each host")
	}
	lookup := config.LookupFunc
	config.LookupFunc = func(ctx context.Context, host string) (found []string, err error) {
		for i, address := range addresses {
			if hosts[i] == host && address != "" {
				found = append(found, address)
			}
		}
		if found == nil {
			return lookup(ctx, host)
		}
		return found, nil
	}
	return nil
}

func (s settings) applyTLSVersions(config *pgconn.Config) error {
	versions := map[string]uint16{"": 0, "tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13}
	lowest, knownLowest := versions[strings.ToLower(s["ssl_min_protocol_version"])]
	highest, knownHighest := versions[strings.ToLower(s["ssl_max_protocol_version"])]
	if !knownLowest || !knownHighest {
		return errors.New("the parameters ssl_min_protocol_version and ssl_max_protocol_version of the PostgreSQL URL must name a version such as TLSv1.3")
	}
	for _, attempt := range append([]*pgconn.FallbackConfig{{TLSConfig: config.TLSConfig}}, config.Fallbacks...) {
		if c := attempt.TLSConfig; c != nil {
			c.MinVersion, c.MaxVersion = max(lowest, tls.VersionTLS12), highest
		}
	}
	return nil
}
