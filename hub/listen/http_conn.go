package listen

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// The phases of an HTTP connection.
const (
	phaseHead       = iota // net/http is waiting for a request, or reading its head
	phaseStranger          // the request has shown no valid credentials so far
	phaseIdentified        // the handler has called connlimit.Identify
	phaseUpgraded          // another protocol has taken the connection over
	phaseRejected          // the head exceeded a limit, and the client has been answered
)

// strangerRead limits one read from a stranger, and so the bytes that net/http can parse before
// they are counted.
const strangerRead = 1 << 10

// httpConn applies the limits of an [HTTPPort] to one connection. It sees the decrypted bytes.
type httpConn struct {
	net.Conn
	port    *HTTPPort
	place   *connlimit.Conn
	secure  *secureConn  // nil without TLS
	lenient *lenientConn // wraps this connection; nil without TLS
	phase   atomic.Int32

	// Only the goroutine that net/http runs for the connection uses the following.
	head    *headerCount // nil until it is needed
	request *share.Lease
}

func (c *httpConn) Read(p []byte) (int, error) {
	phase := c.phase.Load()
	switch phase {
	case phaseIdentified, phaseUpgraded:
		return c.Conn.Read(p)
	case phaseRejected:
		return 0, io.EOF
	}
	p = p[:min(len(p), strangerRead)]
	// To notice a client that leaves, net/http reads one byte on another goroutine. That read can
	// begin before the handler does.
	if phase != phaseHead || len(p) == 1 {
		return c.Conn.Read(p)
	}
	if err := c.headers().checkObserved(); err != nil {
		c.reject(err)
		return 0, io.EOF
	}
	n, err := c.Conn.Read(p)
	c.head.observe(p[:n])
	return n, err
}

func (c *httpConn) Write(p []byte) (int, error) {
	switch c.phase.Load() {
	case phaseRejected:
		return 0, net.ErrClosed
	case phaseHead, phaseStranger:
		_ = c.SetWriteDeadline(time.Now().Add(strangerLimit)) // net/http clears it after the response
	}
	return c.Conn.Write(p)
}

// headers returns the count for the current request.
func (c *httpConn) headers() *headerCount {
	if c.head == nil {
		c.head = &headerCount{meter: connlimit.Meter{Pool: c.port.headers, Holder: c.place.Holder()}, properties: c.port.properties}
	}
	return c.head
}

// reject answers a request whose head is incomplete, which no handler can do.
func (c *httpConn) reject(why error) {
	c.phase.Store(phaseRejected)
	status, retry := http.StatusRequestHeaderFieldsTooLarge, ""
	if !errors.Is(why, errHeaderCount) {
		status, retry = http.StatusServiceUnavailable, "Retry-After: 2\r\n"
	}
	_ = c.SetWriteDeadline(time.Now().Add(strangerPatience))
	fmt.Fprintf(c.Conn, "HTTP/1.1 %d %s\r\n%sContent-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s\n",
		status, http.StatusText(status), retry, len(why.Error())+1, why)
	// Closing with unread bytes would reset the connection, and the client could lose the response.
	_ = c.SetReadDeadline(time.Now().Add(refusedBody))
	_, _ = io.CopyN(io.Discard, c.Conn, 2*maxHeaderBytes)
}

// identify implements [connlimit.Identify]. Only the first caller of a request counts.
func (c *httpConn) identify(caller share.Holder) (err error) {
	if c.phase.Load() != phaseStranger {
		return nil
	}
	if c.request, err = c.port.requests.Take(caller, 1); err != nil {
		return err
	}
	c.place.Trust(true)
	c.phase.Store(phaseIdentified)
	return nil
}

// changeState is the server's ConnState hook.
func (c *httpConn) changeState(state http.ConnState) {
	switch state {
	case http.StateNew, http.StateActive:
		return
	case http.StateIdle:
		c.phase.Store(phaseHead)
		if c.lenient != nil {
			c.lenient.expectRequest()
		}
	case http.StateHijacked:
		c.phase.Store(phaseUpgraded)
		return // the handler still has the headers
	case http.StateClosed:
	}
	c.releaseHead()
}

func (c *httpConn) releaseHead() {
	if c.head != nil {
		c.head.meter.Release()
		c.head = nil
	}
}
