package amqp

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// frames is a peer whose frames a test writes by hand. It takes frames of 4 KiB, as Java's SDK does.
type frames struct {
	t      *testing.T
	nc     net.Conn
	hub    *fakeHub
	opened codec.Open
}

const frameSize = 4096

// newFrames opens a connection with a session on channel 0, on which a device has signed in.
func newFrames(t *testing.T, id string) *frames {
	t.Helper()
	return openFrames(t, nil, "good", "hub/devices/"+id)
}

// openFrames opens a connection with a session on channel 0, on which a token was put for an audience.
func openFrames(t *testing.T, services Services, token, audience string) *frames {
	t.Helper()
	return openFramesTo(t, Options{Services: services}, token, audience)
}

// openFramesTo is openFrames for a server with other options.
func openFramesTo(t *testing.T, o Options, token, audience string) *frames {
	t.Helper()
	r := newServerRig(t, o)
	here, there := net.Pipe()
	r.server.ServeConn(there, "amqp")
	here.SetDeadline(time.Now().Add(patience))
	f := &frames{t: t, nc: here, hub: r.hub}
	t.Cleanup(func() { here.Close() })
	header := []byte("AMQP\x00\x01\x00\x00")
	f.write(header)
	if _, err := io.ReadFull(f.nc, header); err != nil {
		t.Fatal(err)
	}
	f.send(&codec.Open{ContainerID: "c", MaxFrameSize: frameSize})
	f.opened = *await[*codec.Open](f)
	f.send(&codec.Begin{RemoteChannel: -1, IncomingWindow: 1000, OutgoingWindow: 1000})
	await[*codec.Begin](f)

	f.send(&codec.Attach{Name: "cbs-in", Handle: 0, Receiver: true, Source: &codec.Source{Address: "$cbs"}, Target: &codec.Target{Address: "cbs"}})
	await[*codec.Attach](f)
	f.send(&codec.Flow{Handle: new(uint32), IncomingWindow: 1000, OutgoingWindow: 1000, LinkCredit: 10})
	f.attach(1, "$cbs")
	put := codec.Message{HasValue: true, Value: token}
	put.Properties.MessageID, put.Properties.ReplyTo = "1", "cbs"
	put.ApplicationProperties = codec.Map{{Key: "operation", Value: "put-token"}, {Key: "type", Value: "servicebus.windows.net:sastoken"}, {Key: "name", Value: audience}}
	f.transfer(codec.Transfer{Handle: 1}, 0, put.Append(nil))
	answer, err := codec.ReadMessage(await[*codec.Transfer](f).Payload)
	if err != nil {
		t.Fatal(err)
	}
	if status := answer.ApplicationProperties.Get("status-code"); status != int32(200) {
		t.Fatalf("status %v", status)
	}
	return f
}

func (f *frames) write(b []byte) {
	f.t.Helper()
	if _, err := f.nc.Write(b); err != nil {
		f.t.Fatal(err)
	}
}

func (f *frames) send(body codec.Body) {
	f.t.Helper()
	b, at := codec.BeginFrame(nil, codec.FrameAMQP, 0)
	f.write(codec.EndFrame(body.Append(b), at))
}

// attach makes a link to an address, and returns the hub's side once it has given credit.
func (f *frames) attach(handle uint32, address string) *codec.Attach {
	f.t.Helper()
	f.send(&codec.Attach{Name: address, Handle: handle, Target: &codec.Target{Address: address}})
	a := await[*codec.Attach](f)
	await[*codec.Flow](f)
	return a
}

// transfer sends a message in frames of at most frameSize bytes, and returns how many they were.
// Only the first says what the delivery is.
func (f *frames) transfer(first codec.Transfer, id uint32, payload []byte) int {
	f.t.Helper()
	const overhead = 64
	first.DeliveryID, first.DeliveryTag = &id, []byte{byte(id)}
	for n := 1; ; n++ {
		part := min(len(payload), frameSize-overhead)
		first.Payload, payload = payload[:part], payload[part:]
		first.More = len(payload) > 0
		f.send(&first)
		if !first.More {
			return n
		}
		first = codec.Transfer{Handle: first.Handle}
	}
}

// await reads until a frame of a kind comes.
func await[B codec.Body](f *frames) B {
	f.t.Helper()
	for {
		body, err := codec.ReadFrame(f.nc)
		if err != nil {
			f.t.Fatalf("%v, want a %T", err, *new(B))
		}
		if b, ok := body.(B); ok {
			return b
		}
	}
}
