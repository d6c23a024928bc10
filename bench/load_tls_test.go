package bench

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestLoadOverAMQPNumbersMessagesAndBatches(t *testing.T) {
	for _, batch := range []int{1, 100} {
		number := amqpWire{batch: batch}.messages([][]byte{[]byte("reading")})(mqttClient{})
		var b []byte
		for n := range uint32(3) {
			b = number(b, n)
		}
		c := &loadConn{r: bufio.NewReader(bytes.NewReader(b))}
		for n := range uint32(3) {
			body, err := codec.ReadFrame(c.r)
			if err != nil {
				t.Fatal(err)
			}
			transfer, ok := body.(*codec.Transfer)
			if !ok || transfer.DeliveryID == nil || *transfer.DeliveryID != 1<<16+n {
				t.Fatalf("message %d is %+v", n, body)
			}
			m, err := codec.ReadMessage(transfer.Payload)
			if err != nil || len(m.Data) != batch {
				t.Fatalf("%d data sections: %v", len(m.Data), err)
			}
			if batch > 1 {
				m, err = codec.ReadMessage(m.Data[batch-1])
			}
			if err != nil || string(m.Body()) != "reading" {
				t.Errorf("batch of %d: %q, %v", batch, m.Body(), err)
			}
		}
	}
}

func TestLoadCountsWhatADispositionAccepts(t *testing.T) {
	frame := func(s codec.State) *loadConn {
		b := amqpFrame(codec.FrameAMQP, &codec.Disposition{Receiver: true, First: 7, Last: 16, Settled: true, State: s})
		return &loadConn{r: bufio.NewReader(bytes.NewReader(b))}
	}
	if n, err := (amqpWire{}).acked(frame(codec.State{Outcome: codec.Accepted})); n != 10 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	if n, err := (amqpWire{}).acked(frame(codec.State{Outcome: codec.Rejected, Error: &codec.Error{Condition: "full"}})); err == nil {
		t.Errorf("%d refused messages count as accepted", n)
	}
}

func TestLoadOverMQTTNumbersMessages(t *testing.T) {
	number := mqttWire{}.messages([][]byte{[]byte("reading")})(mqttClient{id: "d", topic: "devices/d/messages/events/"})
	want := "\x32\x25\x00\x1adevices/d/messages/events/"
	for n, id := range map[uint32]string{0: "\x00\x01", 65534: "\xff\xff", 65535: "\x00\x01"} {
		if got := string(number(nil, n)); got != want+id+"reading" {
			t.Errorf("message %d: %q", n, got)
		}
	}
}
