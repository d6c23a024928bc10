package peers

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// What one stream may have waiting for the courier; links keep well below.
const (
	maxWaiting      = 4 * maxMessages
	maxWaitingBytes = maxReceive
)

// inbound is a stream from another process, one way.
type inbound struct {
	process string
	epoch   uint64
	raw     *countedConn

	waiting      atomic.Int64 // frames that the courier has not taken yet
	waitingBytes atomic.Int64
	over         atomic.Bool

	next uint64 // the number that the next frame must have; the courier's

	// What was taken, and what the other process knows of it; guarded by link.mu.
	takenMessages, toldMessages uint64
	takenBytes, toldBytes       uint64
}

func (in *inbound) cut() { in.raw.Close() }

// heard changes when anything comes in.
func (in *inbound) heard() uint64 { return in.raw.reads.Load() }

// receiver guards the server: protoactor sees nothing but frames for the courier.
type receiver struct {
	self string
	// opened is called with the first frame of a stream, which says whose it is, and
	// closed when it has ended.
	opened func(*inbound) error
	closed func(*inbound)
}

// call refuses all calls that are no streams: the library panics at them.
func (r *receiver) call(_ context.Context, _ any, info *grpc.UnaryServerInfo, _ grpc.UnaryHandler) (any, error) {
	return nil, status.Errorf(codes.Unimplemented, "unknown gRPC method %s", info.FullMethod)
}

func (r *receiver) stream(server any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	from, ok := peer.FromContext(s.Context())
	if !ok || info.FullMethod != receiveMethod {
		return status.Errorf(codes.Unimplemented, "unknown gRPC method %s", info.FullMethod)
	}
	c, ok := from.AuthInfo.(connection)
	if !ok {
		return status.Error(codes.Unauthenticated, errNoKey.Error())
	}
	in := &inbound{raw: c.raw, next: 1}
	defer func() {
		in.over.Store(true)
		in.cut()
		if in.process != "" {
			r.closed(in)
		}
	}()
	return handle(server, &inStream{ServerStream: s, receiver: r, in: in})
}

type inStream struct {
	grpc.ServerStream
	receiver *receiver
	in       *inbound
}

// RecvMsg gives the library the next batch, addressed to the courier.
func (s *inStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	switch t := m.(*remote.RemoteMessage).MessageType.(type) {
	case *remote.RemoteMessage_ConnectRequest:
		if _, ok := t.ConnectRequest.GetConnectionType().(*remote.ConnectRequest_ServerConnection); ok {
			return nil
		}
	case *remote.RemoteMessage_MessageBatch:
		if err := s.check(t.MessageBatch); err != nil {
			return status.Error(codes.InvalidArgument, err.Error())
		}
		return nil
	}
	return status.Error(codes.InvalidArgument, "the cluster frame is neither a connection request nor a message batch")
}

func (s *inStream) check(b *remote.MessageBatch) error {
	for _, name := range b.TypeNames {
		if name != bytesValue {
			return fmt.Errorf("received a cluster message of type %q; only %s is accepted", name, bytesValue)
		}
	}
	size := 0
	for _, e := range b.Envelopes {
		if e.TypeId < 0 || int(e.TypeId) >= len(b.TypeNames) || e.SerializerId != 0 || e.Sender != 0 || e.MessageHeader != nil {
			return errors.New("received a cluster message with an invalid type, or with unexpected sender, header or serializer fields")
		}
		e.Target, e.TargetRequestId, e.SenderRequestId = 0, 0, 0
		size += len(e.MessageData)
	}
	b.Targets, b.Senders = []*actor.PID{actor.NewPID("nonhost", "courier")}, nil
	if len(b.Envelopes) == 0 {
		return nil
	}
	if s.in.process == "" {
		if err := s.introduce(b.Envelopes[0].MessageData); err != nil {
			return err
		}
	}
	if s.in.waiting.Add(int64(len(b.Envelopes))) > maxWaiting || s.in.waitingBytes.Add(int64(size)) > maxWaitingBytes {
		return errors.New("the other node sent more messages than flow control allows")
	}
	return nil
}

// receiveMethod is the one that links use.
const receiveMethod = "/remote.Remoting/Receive"

// bytesValue is the one type that travels.
const bytesValue = "google.protobuf.BytesValue"

// introduce reads from the first frame whose stream this is.
func (s *inStream) introduce(data []byte) error {
	var frame wrapperspb.BytesValue
	if err := proto.Unmarshal(data, &frame); err != nil {
		return err
	}
	e, err := readEnvelope(frame.Value)
	if err != nil {
		return err
	}
	if e.to != s.receiver.self {
		return fmt.Errorf("the cluster message is addressed to %s, which is not the node at this address; the intended node has probably restarted or moved", e.to)
	}
	s.in.process, s.in.epoch = e.from, e.epoch
	return s.receiver.opened(s.in)
}
