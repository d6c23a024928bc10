package email

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/webhook"
)

// security says how a connection is protected.
type security int

const (
	startTLS     security = iota // the server must offer STARTTLS
	implicitTLS                  // TLS from the first byte
	tlsIfOffered                 // for a server on this machine
	plainText
)

// server is a mail server, and how to sign in to it.
type server struct {
	address        string // HOST:PORT
	security       security
	tls            *tls.Config
	user, password string
	private        bool   // see Options
	hello          string // the name that the node gives itself
	network        sockets.Network

	// unansweredSince is when the sink began to wait for the reply to a message, or nil.
	unansweredSince atomic.Pointer[time.Time]
}

var errPrivate = errors.New("the mail server's address is private; set routing.private_webhooks: true in the node's configuration, which allows private addresses for mail servers as well as for webhooks")

// newServer checks the options that describe the server. Its errors do not repeat the URL, in which
// somebody may have put a password.
func newServer(d *definition.Sink, o *Options) (*server, error) {
	u, err := url.Parse(d.SMTP)
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return nil, errors.New("smtp: the mail server must have the form smtp://[USER@]HOST[:PORT] for STARTTLS, or smtps://[USER@]HOST[:PORT] for implicit TLS")
	}
	if _, has := u.User.Password(); has {
		return nil, errors.New("smtp: the URL must not contain the password; pass the password with --smtp-password @FILE")
	}
	host, port := u.Hostname(), cmp.Or(u.Port(), map[string]string{"smtp": "587", "smtps": "465"}[u.Scheme])
	s := &server{
		address: net.JoinHostPort(host, port), tls: &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12},
		user: u.User.Username(), password: d.SMTPPassword, private: o.Private, hello: helloName(o.Hostname), network: o.Network,
	}
	ip, notIP := netip.ParseAddr(host)
	n, err := strconv.ParseUint(port, 10, 16)
	switch {
	case err != nil || n == 0:
		return nil, errors.New("smtp: the port must be a number from 1 to 65535")
	case notIP == nil && !o.Private && !webhook.Public(ip):
		return nil, errPrivate
	case strings.ContainsFunc(s.user+s.password, unicode.IsControl):
		return nil, errors.New("the mail server's user name and password must each be one line without control characters")
	case d.SMTPPlain && (s.user != "" || s.password != ""):
		return nil, errors.New("a password is never sent without TLS; remove --smtp-plain, or remove the user and the password")
	case d.SMTPPlain && (u.Scheme == "smtps" || d.SMTPCA != ""):
		return nil, errors.New("--smtp-plain turns TLS off, so it needs a URL that begins with smtp://, and no CA (--smtp-ca none)")
	case s.user != "" && s.password == "":
		return nil, errors.New("the mail server's URL has a user but the sink has no password; add --smtp-password @FILE (a stored password is kept only while the server and the CA stay the same)")
	case s.user == "" && s.password != "":
		return nil, errors.New("the sink has a password but no user; put the user in the mail server's URL, as in smtp://USER@HOST")
	case d.SMTPPlain:
		s.security = plainText
	case u.Scheme == "smtps":
		s.security = implicitTLS
	case s.user == "" && d.SMTPCA == "" && (ip.IsLoopback() || strings.EqualFold(host, "localhost")):
		s.security = tlsIfOffered
	}
	if d.SMTPCA != "" {
		s.tls.RootCAs = x509.NewCertPool()
		if !s.tls.RootCAs.AppendCertsFromPEM([]byte(d.SMTPCA)) {
			return nil, errors.New("the mail server's CA is not a PEM certificate; pass the file as --smtp-ca @FILE")
		}
	}
	return s, nil
}

// helloName returns a host name as EHLO takes it (RFC 5321, 4.1.3).
func helloName(host string) string {
	switch ip, err := netip.ParseAddr(host); {
	case err != nil:
		return cmp.Or(host, "localhost")
	case ip.Is4():
		return "[" + host + "]"
	}
	return "[IPv6:" + host + "]"
}
