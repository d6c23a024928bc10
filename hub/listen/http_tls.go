package listen

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

const (
	// maxHandshake limits the bytes of a client's TLS handshake, as on the MQTT port.
	maxHandshake = 64 << 10
	// maxRecordGap limits the bytes that a client sends without any data for the server. It has room
	// for two TLS records. Without it, crypto/tls would buffer 256 KiB of a late handshake message.
	maxRecordGap = 36 << 10
)

// secureConn is a TLS connection that limits what crypto/tls buffers. Its first read makes the
// handshake.
type secureConn struct {
	*tls.Conn
	budget connlimit.Budget
	// meter is released only by Close, because the connection keeps the client's certificates.
	meter   connlimit.Meter
	refused func(net.Addr, error) // is told if the handshake fails; may be nil
	begun   bool

	raw        peekConn // below TLS
	mayBePlain bool     // the port accepts plainRequest
	plain      bool     // the first read has found plainRequest
}

func newSecureConn(place *connlimit.Conn, config *tls.Config, pool *share.Pool, refused func(net.Addr, error)) *secureConn {
	c := &secureConn{budget: connlimit.Budget{Conn: place}, meter: connlimit.Meter{Pool: pool, Holder: place.Holder()}, refused: refused}
	c.raw.Conn = &c.budget
	c.Conn = tls.Server(&c.raw, config)
	return c
}

func (c *secureConn) Read(p []byte) (int, error) {
	if !c.begun {
		c.begun = true
		c.budget.Allow(maxHandshake)
		c.budget.Charge(&c.meter)
		if c.mayBePlain && c.raw.beginsWith(plainRequest) {
			c.plain = true
		} else if err := ingest.Handshake(context.Background(), c.Conn); err != nil && c.refused != nil {
			c.refused(c.RemoteAddr(), err) // the read below fails, too
		}
		c.budget.Charge(nil)
	}
	c.budget.Allow(maxRecordGap)
	if c.plain {
		return c.raw.Read(p)
	}
	return c.Conn.Read(p)
}

func (c *secureConn) Write(p []byte) (int, error) {
	if c.plain {
		return c.raw.Write(p)
	}
	return c.Conn.Write(p)
}

func (c *secureConn) Close() error {
	defer c.meter.Release()
	return c.Conn.Close()
}
