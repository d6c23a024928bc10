package eventlog

import (
	"io"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog/signin"
)

func TestNewConnectionsAreSpacedMoreWidelyAfterRejections(t *testing.T) {
	d := newDialer(Options{Logger: slog.New(slog.DiscardHandler), SASL: signin.SASL{Mechanism: "PLAIN"}})
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	waits := func(address string, n int) (list []time.Duration) {
		for range n {
			list = append(list, d.takeSlot(d.paceOf(address), now))
			now = now.Add(list[len(list)-1])
		}
		return list
	}
	usual := append(make([]time.Duration, usualBurst), usualSpacing, usualSpacing)
	expect := func(what string, got []time.Duration, want ...time.Duration) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("%s: the waits are %v, want %v", what, got, want)
		}
	}
	expect("at first", waits("a", len(usual)), usual...)
	for range 10 { // connections of the same burst
		d.slowDown("a", now.Add(-time.Millisecond), now)
	}
	expect("after a rejected burst", waits("a", 2), limitPeriod, iamSpacing)
	d.slowDown("a", now, now)
	expect("after another rejection", waits("a", 2), limitPeriod, 2*iamSpacing)
	for range 10 {
		d.slowDown("a", now, now)
		waits("a", 1)
	}
	expect("after many rejections", waits("a", 1), widestSpacing)
	expect("at another broker", waits("b", len(usual)), usual...)
	now = now.Add(slowPeriod)
	expect("a minute later", waits("a", len(usual)), usual...)
	d = newDialer(Options{})
	expect("without SASL", waits("a", anonymousBurst+1), append(make([]time.Duration, anonymousBurst), usualSpacing)...)
}

func TestTheNewestWaitingConnectionGoesFirst(t *testing.T) {
	d := newDialer(Options{})
	pace := d.paceOf("a")
	turns := []chan struct{}{d.enqueue(pace), d.enqueue(pace), d.enqueue(pace), d.enqueue(pace)}
	d.dequeue(pace, turns[2]) // gives up while it waits
	for _, next := range []int{0, 3, 1} {
		select {
		case <-turns[next]:
		default:
			t.Fatalf("connection %d does not have the turn", next)
		}
		d.dequeue(pace, turns[next])
	}
	if pace.busy {
		t.Error("the turn is not free at the end")
	}
}

func TestARecordCannotPassForARejectedLogin(t *testing.T) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		if _, err := server.Read(make([]byte, 6)); err == nil {
			_, _ = server.Write([]byte("Too many connects"))
		}
	}()
	conn := &signInWatch{Conn: client, rejected: func() { t.Error("the response counts as a rejection") }}
	if _, err := conn.Write([]byte{0, 0, 0, 2, 0, fetchKey}); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(conn); err != nil || string(text) != "Too many connects" {
		t.Errorf("read %q, %v", text, err)
	}
}
