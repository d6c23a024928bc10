package email

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/sinks/webhook"
)

const (
	dialTimeout = 10 * time.Second
	quitTimeout = time.Second
	maxReceived = 1 << 20 // bytes of all replies on one connection
	maxQuoted   = 300     // characters of a reply in an error

	// sessionTimeout bounds the steps before the message, which can be repeated without harm.
	sessionTimeout = 30 * time.Second
	// messageTimeout bounds the message and its reply. A client that gives up earlier delivers duplicates
	// (RFC 5321, 4.5.3.2.6).
	messageTimeout = 10 * time.Minute
)

// outcome is what a server has done with a message.
type outcome struct {
	accepted []string
	// refused has the reply for each recipient that the server has not accepted.
	refused map[string]*textproto.Error
	answer  string // the reply to the message
	sent    bool   // the server may have the message, even after an error
}

// errContent marks a permanent refusal that came after the server had seen the message.
var errContent = errors.New("the content was refused")

// send offers a message to the recipients, on a connection of its own. If message is nil, send stops
// before the content. An error means that no recipient is known to have the message.
func (s *server) send(ctx context.Context, from string, to []string, message []byte) (out outcome, err error) {
	defer func() {
		switch {
		case err == nil || ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded):
		case out.sent:
			err = fmt.Errorf("the mail server %s got the message but did not answer in time, so the message may still arrive", s.address)
		default:
			err = fmt.Errorf("the mail server %s did not answer in time; check the port, and use smtps:// if the server expects TLS from the start, as on port 465", s.address)
		}
	}()
	dialer := net.Dialer{Timeout: dialTimeout}
	if !s.private {
		dialer.Control = webhook.OnlyPublic
	}
	conn, err := sockets.Dialer(s.network, &dialer)(ctx, "tcp", s.address)
	if errors.Is(err, webhook.ErrAddress) {
		return out, errPrivate
	} else if err != nil {
		return out, s.failed("cannot be reached", err, "")
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(sessionTimeout)) // fails only if the connection is closed
	c, err := s.greet(conn)
	if err != nil {
		return out, err
	}
	defer func() {
		_ = conn.SetDeadline(time.Now().Add(quitTimeout))
		_ = c.Quit() // the outcome is known by now
	}()
	if err := s.signIn(c); err != nil {
		return out, err
	}
	return s.transact(conn, c, from, to, message)
}

// limitedConn ends a connection on which the server sends without end.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.limited.Read(p) }

// greet begins the session, and protects it with TLS.
func (s *server) greet(conn net.Conn) (*smtp.Client, error) {
	remote, _ := conn.RemoteAddr().(*net.TCPAddr)
	conn = limitedConn{conn, io.LimitReader(conn, maxReceived)}
	if s.security == implicitTLS {
		conn = tls.Client(conn, s.tls)
	}
	c, err := smtp.NewClient(conn, s.tls.ServerName)
	if err == nil {
		c.SkipSMTPUTF8(true) // the addresses are ASCII, and the next server may not have the extension
		err = c.Hello(s.hello)
	}
	if err != nil {
		return nil, s.failed("did not start a session", err, tlsRemedy(err))
	}
	switch offered, _ := c.Extension("STARTTLS"); {
	case s.security == implicitTLS || s.security == plainText:
	case offered:
		if err := c.StartTLS(s.tls); err != nil {
			return nil, s.failed("did not start TLS", err, tlsRemedy(err))
		}
	case s.user != "":
		return nil, fmt.Errorf("the mail server %s does not offer STARTTLS, and a password is never sent without TLS; use a port with TLS, such as 587", s.address)
	case s.security != tlsIfOffered || remote == nil || !remote.IP.IsLoopback():
		return nil, fmt.Errorf("the mail server %s does not offer STARTTLS; use a port with TLS, or add --smtp-plain to send alarms without encryption", s.address)
	}
	return c, nil
}

func tlsRemedy(err error) string {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "use the host name of the server's certificate, and pass a private CA with --smtp-ca @FILE"
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return "use smtp:// for a port that begins without TLS, such as 587"
	}
	return ""
}

// signIn authenticates if the sink has a user. greet has then made sure of TLS.
func (s *server) signIn(c *smtp.Client) error {
	if s.user == "" {
		return nil
	}
	var auth smtp.Auth
	_, list := c.Extension("AUTH")
	switch offered := strings.Fields(strings.ToUpper(list)); {
	case slices.Contains(offered, "PLAIN"):
		auth = smtp.PlainAuth("", s.user, s.password, s.tls.ServerName, false)
	case slices.Contains(offered, "LOGIN"):
		auth = smtp.LoginAuth(s.user, s.password, s.tls.ServerName, false)
	case slices.Contains(offered, "CRAM-MD5"):
		auth = smtp.CRAMMD5Auth(s.user, s.password)
	default:
		return fmt.Errorf("the mail server %s offers none of the sign-in methods PLAIN, LOGIN and CRAM-MD5; remove the user from the URL, or use another port", s.address)
	}
	switch err := c.Auth(auth); {
	case isPermanent(err):
		return s.failed("refused the user or the password", err, "apply the sink again with --smtp-password @FILE")
	case err != nil:
		return s.failed("did not complete the sign-in", err, "")
	}
	return nil
}

// transact names the sender and the recipients, and sends the message to those that are accepted.
func (s *server) transact(conn net.Conn, c *smtp.Client, from string, to []string, message []byte) (out outcome, err error) {
	if err := c.Mail("<" + from + ">"); isPermanent(err) {
		return out, s.failed("refused the sender "+from, err, "check --sender, and whether the server needs a user")
	} else if err != nil {
		return out, s.failed("did not accept the sender "+from, err, "")
	}
	out.refused = map[string]*textproto.Error{}
	for _, recipient := range to {
		err := c.Rcpt("<" + recipient + ">")
		if reply, ok := errors.AsType[*textproto.Error](err); ok && reply.Code != 421 { // 421 ends the session
			out.refused[recipient] = reply
		} else if err != nil {
			return out, s.failed("ended the session", err, "")
		} else {
			out.accepted = append(out.accepted, recipient)
		}
	}
	if message == nil || len(out.accepted) == 0 {
		return out, nil
	}
	data, err := c.Data()
	if err != nil {
		return out, s.failed("did not accept the message", err, "")
	}
	out.sent = true
	_ = conn.SetDeadline(time.Now().Add(messageTimeout))
	s.unansweredSince.Store(new(time.Now()))
	defer s.unansweredSince.Store(nil)
	if _, err = data.Write(message); err == nil {
		err = data.Close()
	}
	if isPermanent(err) && remedyFor(err) == "" {
		return out, fmt.Errorf("%w%.0w", s.failed("refused the message", err, ""), errContent)
	} else if err != nil {
		return out, s.failed("did not accept the message", err, "")
	}
	if closer, ok := data.(*smtp.DataCloser); ok {
		out.answer = s.quote("250 " + closer.ServerResponse())
	}
	return out, nil
}

// failed returns an error that quotes the server safely, and still wraps err.
func (s *server) failed(what string, err error, remedy string) error {
	if remedy = cmp.Or(remedyFor(err), remedy); remedy != "" {
		remedy = "; " + remedy
	}
	return fmt.Errorf("the mail server %s %s: %s%s%.0w", s.address, what, s.quoteError(err), remedy, err)
}

func (s *server) quoteError(err error) string {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return s.quote(fmt.Sprintf("%d %s", reply.Code, reply.Msg))
	}
	return s.quote(err.Error())
}

// quote returns a server's text as one short line without the credentials.
func (s *server) quote(text string) string {
	secrets := []string{s.password}
	if !strings.Contains(s.user, "@") { // some services take a token as the user name
		secrets = append(secrets, s.user)
	}
	return fmt.Sprintf("%.*s", maxQuoted, printable.Text(strings.Join(strings.Fields(redact.Text(text, secrets...)), " ")))
}
