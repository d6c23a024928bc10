package bench

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// askedDevice answers methods at once and patches its twin one time after the other. Its
// client is small, so that it takes little of what is measured.
type askedDevice struct {
	id           string
	owner, other int // nodes
	conn         net.Conn
	answers      chan struct{} // to patches
	ended        chan struct{} // closed with the connection; err says why then
	err          error
}

func dialAsked(ctx context.Context, node *Node, c *mqttClient) (*askedDevice, error) {
	conn, err := node.dialIdle(ctx, c, []string{twinAnswers, methodRequests}, false)
	if err != nil {
		return nil, fmt.Errorf("cannot connect device %s: %w", c.id, err)
	}
	return askDevice(c.id, conn), nil
}

// askDevice has a device that is connected serve.
func askDevice(id string, conn net.Conn) *askedDevice {
	d := &askedDevice{id: id, conn: conn, answers: make(chan struct{}, 1), ended: make(chan struct{})}
	go func() {
		defer close(d.ended)
		d.err = d.serve()
	}()
	return d
}

func (d *askedDevice) close() {
	d.conn.Close()
	<-d.ended
}

// serve reads until the connection ends, and returns why it did.
func (d *askedDevice) serve() error {
	in := bufio.NewReader(d.conn)
	for {
		kind, err := in.ReadByte()
		if err != nil {
			return err
		}
		size, err := binary.ReadUvarint(in) // the same coding
		if err != nil || size > 1<<20 {
			return errors.Join(fmt.Errorf("the node sent an unexpectedly large MQTT packet of %d bytes", size), err)
		}
		body := make([]byte, size)
		if _, err := io.ReadFull(in, body); err != nil {
			return err
		}
		topic, payload, err := publication(kind, body)
		if err != nil {
			return err
		}
		if _, rid, ok := bytes.Cut(topic, []byte("$iothub/methods/POST/bench/?$rid=")); ok {
			if _, err := d.conn.Write(appendPublish(nil, "$iothub/methods/res/200/?$rid="+string(rid), []byte("{}"))); err != nil {
				return err
			}
			continue
		}
		if !bytes.HasPrefix(topic, []byte("$iothub/twin/res/204/")) {
			return fmt.Errorf("the node sent an unexpected message on %s: %s", topic, payload)
		}
		select {
		case d.answers <- struct{}{}:
		default: // nobody waits any more
		}
	}
}

// patch changes reported properties and waits for the answer.
func (d *askedDevice) patch(patch []byte) error {
	if _, err := d.conn.Write(appendPublish(nil, reportedNext+"1", patch)); err != nil {
		return err
	}
	select {
	case <-d.answers:
		return nil
	case <-d.ended:
		return d.err
	case <-time.After(time.Minute):
		return fmt.Errorf("the node did not respond to a twin update of device %s", d.id)
	}
}
