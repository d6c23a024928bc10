package signin

import (
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/redact"
)

// sentToken matches the token in a request of OAUTHBEARER or AWS_MSK_IAM. Tokens change while the
// node runs, so the request is the only reliable source.
var sentToken = regexp.MustCompile(`(?:auth=Bearer |"x-amz-security-token":")([^\x01"]+)`)

// signInRedactor is a connection that removes the password and the token from a broker's rejection
// of a sign-in. franz-go logs that rejection, and returns it from whichever request has opened the
// connection, so the connection is the only place that sees every rejection.
//
// franz-go writes each request in one call, and reads all outstanding responses before it
// re-authenticates. So the next response after a SASLAuthenticate request belongs to that request.
type signInRedactor struct {
	net.Conn
	password string
	awaited  atomic.Pointer[signInAttempt] // nil unless the next response is to SASLAuthenticate
	unread   []byte                        // only Read uses it
}

// Redact wraps a connection to a broker, so that a rejected sign-in shows neither the password nor a token.
func Redact(conn net.Conn, password string) net.Conn {
	return &signInRedactor{Conn: conn, password: password}
}

type signInAttempt struct {
	version int16
	secrets []string
}

// Write looks at the request's API key and version, which follow the size.
func (c *signInRedactor) Write(request []byte) (int, error) {
	if len(request) >= 8 && kmsg.Key(binary.BigEndian.Uint16(request[4:])) == kmsg.SASLAuthenticate {
		attempt := &signInAttempt{int16(binary.BigEndian.Uint16(request[6:])), []string{c.password}}
		if match := sentToken.FindSubmatch(request); match != nil {
			attempt.secrets = append(attempt.secrets, string(match[1]))
		}
		c.awaited.Store(attempt)
	}
	return c.Conn.Write(request)
}

func (c *signInRedactor) Read(p []byte) (n int, err error) {
	if attempt := c.awaited.Swap(nil); attempt != nil {
		if c.unread, err = attempt.readResponse(c.Conn); err != nil {
			return 0, err
		}
	}
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n = copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// readResponse returns the broker's response with its error message redacted. A malformed or
// oversized response is left for franz-go to report.
func (a *signInAttempt) readResponse(r io.Reader) ([]byte, error) {
	const sizeBytes, maxSize = 4, 1 << 20
	frame := make([]byte, sizeBytes)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(frame)
	if size > maxSize {
		return frame, nil
	}
	frame = append(frame, make([]byte, size)...)
	if _, err := io.ReadFull(r, frame[sizeBytes:]); err != nil {
		return nil, err
	}
	response := kmsg.SASLAuthenticateResponse{Version: a.version}
	header := sizeBytes + 4 // the correlation ID
	if response.IsFlexible() {
		header++ // an empty list of tags
	}
	if len(frame) > header && response.ReadFrom(frame[header:]) == nil && response.ErrorCode != 0 && response.ErrorMessage != nil {
		response.ErrorMessage = new(redact.Text(*response.ErrorMessage, a.secrets...))
		frame = response.AppendTo(frame[:header:header])
		binary.BigEndian.PutUint32(frame, uint32(len(frame)-sizeBytes))
	}
	return frame, nil
}
