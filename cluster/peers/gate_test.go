package peers

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

func TestGarbageOnBothPortsIsDroppedAndCounted(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	gossip, links := a.gossip.transport.address.String(), a.pipe.system.Address()
	garbage := make([]byte, 1000)
	rand.Read(garbage)
	for _, address := range []string{gossip, links} {
		c := connect(t, address)
		if _, err := c.Write(garbage); err != nil {
			t.Fatal(err)
		}
		awaitClosed(t, c)
		// TLS, but no key.
		stranger := tls.Client(connect(t, address), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		if err := stranger.Handshake(); err != nil {
			t.Fatal(err)
		}
		awaitClosed(t, stranger)
	}
	packets, err := net.Dial("udp", gossip)
	if err != nil {
		t.Fatal(err)
	}
	defer packets.Close()
	for _, size := range []int{1, packetOverhead, len(garbage)} {
		if _, err := packets.Write(garbage[:size]); err != nil {
			t.Fatal(err)
		}
	}
	a.awaitCount(a.metrics.strangers.WithLabelValues(portGossip, strangerKey), 5)
	a.awaitCount(a.metrics.strangers.WithLabelValues(portLinks, strangerKey), 2)
}

func TestConnectionsHeldOpenLockNobodyOut(t *testing.T) {
	t.Parallel()
	a := start(t, "a", nil)
	var held []net.Conn
	for _, address := range []string{a.gossip.transport.address.String(), a.pipe.system.Address()} {
		for range 2 * maxKnocking {
			held = append(held, connect(t, address))
		}
	}
	b := start(t, "b", nil, a)
	awaitLinks(t, a, b)
	a.mustAsk(b, "hello")
	for _, port := range []string{portGossip, portLinks} {
		a.awaitCount(a.metrics.strangers.WithLabelValues(port, strangerFlood), maxKnocking)
	}
	for _, c := range held {
		awaitClosed(t, c)
	}
}

func connect(t *testing.T, address string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// awaitClosed waits until the other side has closed the connection.
func awaitClosed(t *testing.T, c net.Conn) {
	t.Helper()
	c.SetReadDeadline(time.Now().Add(patience))
	_, err := io.Copy(io.Discard, c)
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		t.Fatal("the connection is still open")
	}
}

// connFrom is a connection that only has a remote address.
type connFrom struct {
	net.Conn
	host byte
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, c.host)} }

func TestAFloodReplacesItsOwnConnections(t *testing.T) {
	g := newGate("test", nil, nil)
	for _, host := range []byte{1, 2, 2, 3} {
		g.enter(connFrom{host: host})
	}
	if got := g.replaceableLocked(); got != g.knocking.Front().Next() {
		t.Errorf("replaces %v, want the older connection of host 2", got.Value)
	}
}
