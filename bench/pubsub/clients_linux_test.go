package pubsub

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/bench"
)

// published returns an exchange of one publisher and one subscriber, and the three packets that fit its window.
func published(t *testing.T) (*exchange, [][]byte) {
	x := newExchange(shape{publishers: 1, subscribers: 1, interval: time.Millisecond}, &Options{Window: 3, Payload: 200}, []bench.Login{{DeviceID: "d"}})
	x.begin(4)
	if err := x.release(time.Second, func(int) error { return nil }); err != nil {
		t.Fatal(err)
	}
	c := &x.clients[0]
	packets := slices.Collect(slices.Chunk(c.out, len(c.packet)))
	if c.out = nil; len(packets) != 3 {
		t.Fatalf("%d packets are in flight, want 3", len(packets))
	}
	return x, packets
}

func TestAPhaseEndsWithItsLastDelivery(t *testing.T) {
	x, packets := published(t)
	publisher, subscriber := &x.clients[0], &x.clients[1]
	trickle := func(c *client, b []byte) {
		for i := range b {
			if x.done() {
				t.Fatal("the phase has ended early")
			}
			if err := x.receive(c, append(bytes.Clone(c.rest), b[i]), 10*time.Millisecond); err != nil {
				t.Fatal(err)
			}
		}
	}
	trickle(publisher, bytes.Repeat([]byte{0x40, 2, 0, 1}, 4))
	trickle(subscriber, slices.Concat(append(packets, publisher.out)...))
	if want := []byte{0x40, 2, 0, 1, 0x40, 2, 0, 2, 0x40, 2, 0, 3, 0x40, 2, 0, 4}; !x.done() || !bytes.Equal(subscriber.out, want) {
		t.Errorf("%d deliveries are missing, and the subscriber has sent % x", x.deliveries, subscriber.out)
	}
	if least := x.latencies.Quantile(0).Round(time.Millisecond); least != 7*time.Millisecond {
		t.Errorf("the message that was due after 3ms and arrived after 10ms has the latency %s", least)
	}
}

func TestAFaultyBrokerIsCaught(t *testing.T) {
	for fault, order := range map[string][]int{"loss": {0, 2}, "repetition": {0, 0}, "reordering": {1, 0}} {
		x, packets := published(t)
		err := x.receive(&x.clients[1], slices.Concat(packets[order[0]], packets[order[1]]), 0)
		if err == nil || !strings.Contains(err.Error(), "lost, repeated or reordered") {
			t.Errorf("%s: %v", fault, err)
		}
	}
}
