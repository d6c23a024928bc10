package bench

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// eventReader is a connection that reads partitions as clients of Event Hubs do. It counts events
// and does not look into them: readers share the machine with the node.
type eventReader struct {
	*loadConn
	got   []uint32 // events by the handle of their link
	total uint32
}

const (
	readCredit = 1000 // of a link; half of it is given anew at a time
	readWindow = 1 << 20
)

// A frame with an event, as nodes write it: where the descriptor of its body is, the handle of the
// link, and what comes before the rest.
const (
	transferFrame = 0x14
	handleAt      = codec.HeaderSize + 3 + 9
	transferHead  = handleAt + 2
)

// reader signs in with a token of the policy service and attaches a link for each partition.
func (s *eventSource) reader(ctx context.Context, offset string, partitions ...int) (*eventReader, error) {
	nc, err := (&tls.Dialer{Config: s.node.tls}).DialContext(ctx, "tcp", s.node.Info.Listen["amqps"][0])
	if err != nil {
		return nil, err
	}
	r := &eventReader{loadConn: &loadConn{Conn: nc, r: bufio.NewReaderSize(nc, 64<<10)}, got: make([]uint32, len(partitions))}
	if err := r.attach(s, offset, partitions); err != nil {
		nc.Close()
		return nil, err
	}
	return r, nil
}

func (r *eventReader) attach(s *eventSource, offset string, partitions []int) error {
	b := openAMQP(s.node.hostname, s.user, s.token, readWindow)
	for handle, p := range partitions {
		address := fmt.Sprintf("%s/ConsumerGroups/$Default/Partitions/%d", s.hub, p)
		selector := &codec.Described{Descriptor: codec.Symbol("apache.org:selector-filter:string"), Value: "amqp.annotation.x-opt-offset > '" + offset + "'"}
		b = append(b, amqpFrame(codec.FrameAMQP, &codec.Attach{
			Name: address, Handle: uint32(handle), Receiver: true, SendSettleMode: codec.SendSettled, Target: &codec.Target{},
			Source: &codec.Source{Address: address, Filter: codec.Map{{Key: codec.Symbol("apache.org:selector-filter:string"), Value: selector}}},
		})...)
	}
	if _, err := r.Write(b); err != nil {
		return err
	}
	left := len(partitions)
	if err := awaitAMQP(r.loadConn, func(body codec.Body) bool {
		if _, ok := body.(*codec.Attach); ok {
			left--
		}
		return left == 0
	}); err != nil {
		return err
	}
	for handle := range partitions {
		if err := r.credit(uint32(handle)); err != nil {
			return err
		}
	}
	return nil
}

// credit has the node send up to readCredit further events.
func (r *eventReader) credit(handle uint32) error {
	_, err := r.Write(amqpFrame(codec.FrameAMQP, &codec.Flow{
		NextIncomingID: &r.total, IncomingWindow: readWindow, OutgoingWindow: readWindow, Handle: &handle, DeliveryCount: r.got[handle], LinkCredit: readCredit,
	}))
	return err
}

// next reads up to the end of an event. It fits into a frame.
func (r *eventReader) next() error {
	for {
		head, err := r.r.Peek(transferHead)
		if err != nil {
			return err
		}
		size := int(binary.BigEndian.Uint32(head))
		if size <= len(head) || head[codec.HeaderSize+2] != transferFrame {
			body, err := codec.ReadFrame(r.r)
			if err != nil {
				return err
			}
			switch f := body.(type) {
			case *codec.Detach:
				return fmt.Errorf("%w: %w", errLinkEnded, f.Error)
			case *codec.Close:
				return fmt.Errorf("%w: %w", errLinkEnded, f.Error)
			}
			continue
		}
		handle := uint32(0)
		if head[handleAt] == 0x52 { // a small one; 0 has no second byte
			handle = uint32(head[handleAt+1])
		}
		if _, err := r.r.Discard(size); err != nil {
			return err
		}
		r.total++
		if r.got[handle]++; r.got[handle]%(readCredit/2) == 0 {
			if err := r.SetDeadline(time.Now().Add(loadTimeout)); err != nil {
				return err
			}
			return r.credit(handle)
		}
		return nil
	}
}
