package logserver

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"testing"
	"time"
)

func TestPipeCarriesMoreThanItHolds(t *testing.T) {
	client, server := newPipe()
	defer client.Close()
	random := rand.New(rand.NewPCG(1, 2))
	want := make([]byte, 5*pipeBytes+7)
	for i := range want {
		want[i] = byte(random.Uint32())
	}
	go func() {
		for rest := want; len(rest) > 0; {
			n := min(len(rest), 1+random.IntN(2*pipeBytes))
			if _, err := client.Write(rest[:n]); err != nil {
				t.Error(err)
			}
			rest = rest[n:]
		}
		client.Close()
	}()
	got, err := io.ReadAll(server)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes of %d, %v", len(got), len(want), err)
	}
}

func TestPipeHoldsWhatNobodyReadsYet(t *testing.T) {
	client, server := newPipe()
	if n, err := client.Write(make([]byte, pipeBytes)); n != pipeBytes || err != nil {
		t.Fatal(n, err)
	}
	client.SetWriteDeadline(time.Now().Add(time.Millisecond))
	if n, err := client.Write([]byte("more")); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a full pipe took %d bytes, %v", n, err)
	}
	client.Close()
	if got, err := io.ReadAll(server); len(got) != pipeBytes || err != nil {
		t.Errorf("after the end: %d bytes, %v", len(got), err)
	}
}

func TestPipeWakesWhoWaits(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(client, server net.Conn)
		want error
	}{
		{"the other side ends", func(client, _ net.Conn) { client.Close() }, io.EOF},
		{"its own side ends", func(_, server net.Conn) { server.Close() }, net.ErrClosed},
		{"a deadline set meanwhile", func(_, server net.Conn) { server.SetReadDeadline(time.Now()) }, os.ErrDeadlineExceeded},
		{"a deadline for both directions", func(_, server net.Conn) { server.SetDeadline(time.Now()) }, os.ErrDeadlineExceeded},
	} {
		t.Run(c.name, func(t *testing.T) {
			client, server := newPipe()
			ended := make(chan error)
			go func() {
				_, err := server.Read(make([]byte, 1))
				ended <- err
			}()
			c.do(client, server)
			if err := <-ended; !errors.Is(err, c.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

// Somebody else may set the deadline of a read that waits already.
func TestPipeHeedsADeadlineThatComesLater(t *testing.T) {
	_, server := newPipe()
	ended := make(chan error, 1)
	go func() {
		_, err := server.Read(make([]byte, 1))
		ended <- err
	}()
	stacks, patience := make([]byte, 1<<20), time.Now().Add(10*time.Second)
	for waits := false; !waits; runtime.Gosched() {
		if time.Now().After(patience) {
			server.Close()
			t.Fatal("the read does not begin to wait")
		}
		waits = bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("logserver.awaitUntil("))
	}
	server.SetReadDeadline(time.Now().Add(time.Millisecond))
	select {
	case err := <-ended:
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	case <-time.After(10 * time.Second):
		t.Error("the read waits on")
		server.Close()
	}
}

func TestPipeOfAReaderThatHasGone(t *testing.T) {
	client, server := newPipe()
	server.Close()
	if _, err := client.Write([]byte("x")); !errors.Is(err, net.ErrClosed) {
		t.Errorf("got %v", err)
	}
}
