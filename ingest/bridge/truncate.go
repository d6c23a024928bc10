package bridge

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
)

// truncatingConn cuts each incoming MQTT packet off at a limit.
//
// MQTT 3.1.1 cannot tell a broker to withhold large packets, and the client would allocate up to
// 256 MiB for one. Closing the connection instead would not help, because the broker would resend
// the same message forever. A truncated message still has its topic and its packet identifier,
// so the bridge can reject the message as too large and acknowledge it.
type truncatingConn struct {
	net.Conn
	in    *bufio.Reader
	limit int // of a packet's remaining length

	header     []byte // the unread part of the current packet's rewritten fixed header
	pass, skip int    // the bytes of the current packet that are still to be returned and discarded
}

// maxRemainingLength is the largest length that an MQTT packet can declare.
const maxRemainingLength = 1<<28 - 1

func truncating(conn net.Conn, limit int) *truncatingConn {
	return &truncatingConn{Conn: conn, in: bufio.NewReader(conn), limit: limit}
}

func (c *truncatingConn) Read(b []byte) (int, error) {
	if len(c.header) == 0 && c.pass == 0 {
		if err := c.nextPacket(); err != nil {
			return 0, err
		}
	}
	if len(c.header) > 0 {
		n := copy(b, c.header)
		c.header = c.header[n:]
		return n, nil
	}
	n, err := c.in.Read(b[:min(len(b), c.pass)])
	c.pass -= n
	return n, err
}

func (c *truncatingConn) nextPacket() error {
	skipped, err := c.in.Discard(c.skip)
	if c.skip -= skipped; err != nil {
		return err
	}
	kind, err := c.in.ReadByte()
	if err != nil {
		return err
	}
	length, err := binary.ReadUvarint(c.in) // MQTT encodes lengths in the same way
	if err != nil {
		return err
	}
	if length > maxRemainingLength {
		return errors.New("the broker sent an MQTT packet with an invalid length")
	}
	c.pass = min(int(length), c.limit)
	c.skip = int(length) - c.pass
	c.header = binary.AppendUvarint([]byte{kind}, uint64(c.pass))
	return nil
}
