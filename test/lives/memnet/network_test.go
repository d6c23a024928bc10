package memnet

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

const clientIP, serverIP, address = "127.0.0.1", "127.0.0.2", "127.0.0.2:80"

// connect returns both ends of a new connection.
func connect(t *testing.T, client, server *Host) (near, far net.Conn) {
	t.Helper()
	l, err := server.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	if near, err = client.DialContext(t.Context(), "tcp", address); err != nil {
		t.Fatal(err)
	}
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	return near, far
}

func TestACutHoldsBytesBackUntilItHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New()
		client := n.Host(clientIP)
		near, far := connect(t, client, n.Host(serverIP))

		n.Cut(clientIP, serverIP)
		io.WriteString(near, "hello")
		near.Close()
		far.SetReadDeadline(time.Now().Add(time.Minute))
		if got, err := io.ReadAll(far); len(got) > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("during the cut: %q, %v", got, err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := client.DialContext(ctx, "tcp", address); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a dial during the cut: %v", err)
		}

		far.SetReadDeadline(time.Time{})
		time.AfterFunc(time.Minute, n.Heal)
		if got, err := io.ReadAll(far); string(got) != "hello" || err != nil {
			t.Errorf("after the cut: %q, %v", got, err)
		}
	})
}

func TestAKilledHostSaysNothingAndFreesItsPorts(t *testing.T) {
	n := New()
	client, server := n.Host(clientIP), n.Host(serverIP)
	near, far := connect(t, client, server)
	if _, err := n.Host(serverIP).Listen("tcp", address); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a second listener: %v", err)
	}

	io.WriteString(far, "before")
	server.Kill()
	io.WriteString(far, "after")
	if got, err := io.ReadAll(near); string(got) != "before" || err != nil {
		t.Errorf("read %q, %v", got, err)
	}
	if _, err := client.DialContext(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a dial to the killed host: %v", err)
	}

	connect(t, client, n.Host(serverIP))
}

func TestACutDropsPackets(t *testing.T) {
	n := New()
	sender, err := n.Host(clientIP).ListenPacket("udp", clientIP+":0")
	if err != nil {
		t.Fatal(err)
	}
	receiver, err := n.Host(serverIP).ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	send := func(text string) {
		if _, err := sender.WriteTo([]byte(text), receiver.LocalAddr()); err != nil {
			t.Fatal(err)
		}
	}

	n.Cut(serverIP, clientIP)
	send("dropped")
	n.Heal()
	send("delivered")

	b := make([]byte, 20)
	size, from, err := receiver.ReadFrom(b)
	if string(b[:size]) != "delivered" || from.String() != sender.LocalAddr().String() || err != nil {
		t.Errorf("read %q from %v: %v", b[:size], from, err)
	}
}
