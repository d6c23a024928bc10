package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// fleetDevice sends numbered messages one after the other. A message without an
// acknowledgement is sent again, after a new connection, as devices do.
type fleetDevice struct {
	run    *fleetRun
	client mqttClient
	number int
	every  time.Duration
	acked  atomic.Int64 // messages 1 to acked are acknowledged
}

// send runs until ctx ends.
func (d *fleetDevice) send(ctx context.Context) {
	retry := pause.Backoff{First: time.Second, Max: 10 * time.Second}
	for ctx.Err() == nil {
		nc, err := d.dial(ctx)
		if err != nil {
			retry.Wait(ctx)
			continue
		}
		retry.Reset()
		d.run.connected.Add(1)
		stop := context.AfterFunc(ctx, func() { nc.Close() })
		d.publish(ctx, nc)
		stop()
		nc.Close()
		d.run.connected.Add(-1)
	}
}

func (d *fleetDevice) dial(ctx context.Context) (net.Conn, error) {
	select {
	case d.run.connect <- struct{}{}:
		defer func() { <-d.run.connect }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return d.run.node.Load().dialIdle(ctx, &d.client, nil, true)
}

// publish sends a message each period until the connection fails.
func (d *fleetDevice) publish(ctx context.Context, nc net.Conn) {
	if sleep(ctx, rand.N(d.every)) != nil {
		return
	}
	t := time.NewTicker(d.every)
	defer t.Stop()
	var ack [4]byte
	for {
		seq := d.acked.Load() + 1
		frame, at := publishFrame(d.client.topic, fleetBody(seq))
		binary.BigEndian.PutUint16(frame[at:], uint16(seq%65535+1))
		if _, err := nc.Write(frame); err != nil {
			return
		}
		if _, err := io.ReadFull(nc, ack[:]); err != nil || ack[0] != 0x40 || ack[2] != frame[at] || ack[3] != frame[at+1] {
			return
		}
		d.acked.Store(seq)
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
	}
}

func fleetBody(seq int64) []byte {
	return fmt.Appendf(nil, `{"seq":%d,"temperature":%.2f,"humidity":48.25,"pressure":1013.2,"battery":3.71,"firmware":"2.4.1"}`, seq, 20+float64(seq%100)/10)
}
