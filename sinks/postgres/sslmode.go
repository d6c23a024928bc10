package postgres

import (
	"cmp"
	"crypto/tls"
	"errors"
	"net/netip"
	"strings"
)

// WithDefaultMode returns the URL that a sink is stored with. A URL that leads to another machine, and names no
// sslmode, gets sslmode=verify-full. stored is the sink's present URL, or "" for a new sink.
//
// The mode is written into the URL, and not chosen at each connection, because a stored URL without one means
// libpq's prefer. Such a sink keeps that mode while it keeps its servers, so that neither a new password nor a
// configuration file that is applied at each start cuts it off.
func WithDefaultMode(url, stored string) string {
	s, err := parseURL(url)
	if err != nil || s["sslmode"] != "" || s.staysOnMachine() {
		return url // New reports an invalid URL
	}

	if before, err := parseURL(stored); err == nil && before["sslmode"] == "" {
		hasSameServers := before["host"] == s["host"] && before["hostaddr"] == s["hostaddr"]
		if hasSameServers {
			return url
		}
	}

	separator := "?"
	if strings.Contains(url, "?") {
		separator = "&"
	}
	return strings.TrimSpace(url) + separator + "sslmode=verify-full"
}

// staysOnMachine reports whether every server of a URL is reached through loopback or a Unix socket.
func (s settings) staysOnMachine() bool {
	addresses := strings.Split(s["hostaddr"], ",")
	for i, host := range strings.Split(s["host"], ",") {
		if i < len(addresses) {
			host = cmp.Or(addresses[i], host)
		}

		ip, _ := netip.ParseAddr(host) // a name gives the zero address, which is not loopback
		isSocket := strings.HasPrefix(host, "/")
		if !isSocket && !ip.IsLoopback() && !strings.EqualFold(host, "localhost") {
			return false
		}
	}
	return true
}

// remedyForTLS returns the advice for an error of connecting, if the server could not be verified.
func remedyForTLS(err error) string {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "; use the host name of the server's certificate, and add sslrootcert=FILE with its CA to the URL"
	}

	// pgx has no type for this error.
	if strings.Contains(err.Error(), "server refused TLS connection") {
		return "; turn on TLS in the server, or put sslmode=disable in the URL if you trust the network"
	}
	return ""
}
