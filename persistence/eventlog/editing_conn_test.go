package eventlog_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/eventlog"
)

// edited connects to the log under test such that edit can change the responses to Fetch and
// OffsetForLeaderEpoch. If edit returns false, the connection breaks instead.
func (u *underTest) edited(t *testing.T, edit func(kmsg.Response) bool) *eventlog.Log {
	return u.connect(t, eventlog.Options{Seeds: []string{u.seed}, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &editingConn{Conn: conn, edit: edit, expected: make(chan kmsg.Response, 64)}, nil
	}})
}

type editingConn struct {
	net.Conn
	edit     func(kmsg.Response) bool
	expected chan kmsg.Response // an empty response for each request in flight
	unread   bytes.Buffer
}

// Write takes one whole request, as the Kafka client writes them.
func (c *editingConn) Write(request []byte) (int, error) {
	resp := kmsg.ResponseForKey(int16(binary.BigEndian.Uint16(request[4:])))
	resp.SetVersion(int16(binary.BigEndian.Uint16(request[6:])))
	c.expected <- resp
	return c.Conn.Write(request)
}

func (c *editingConn) Read(p []byte) (int, error) {
	if c.unread.Len() > 0 {
		return c.unread.Read(p)
	}
	var size [4]byte
	if _, err := io.ReadFull(c.Conn, size[:]); err != nil {
		return 0, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c.Conn, frame); err != nil {
		return 0, err
	}
	if resp := <-c.expected; resp.Key() == kmsg.Fetch.Int16() || resp.Key() == kmsg.OffsetForLeaderEpoch.Int16() {
		header := 4 // the correlation ID
		if resp.IsFlexible() {
			header++
		}
		if err := resp.ReadFrom(frame[header:]); err != nil {
			return 0, err
		}
		if !c.edit(resp) {
			return 0, io.EOF
		}
		frame = resp.AppendTo(bytes.Clone(frame[:header]))
	}
	c.unread.Write(binary.BigEndian.AppendUint32(nil, uint32(len(frame))))
	c.unread.Write(frame)
	return c.unread.Read(p)
}
