package scale

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/internal/pause"
)

// The links of a device. A link's handle is linksPerDevice times the device's place on its
// connection, plus one of these.
const (
	telemetryLink = iota
	answerLink
	methodLink
	linksPerDevice
)

const (
	// maxUnwritten is how many bytes may wait for a hub that does not read. Further messages are skipped.
	maxUnwritten = 1 << 20
	heartbeat    = 30 * time.Second
)

type linkState uint8

const (
	detached linkState = iota
	attaching
	attached
)

type link struct {
	state       linkState
	sent, limit uint32 // the link has credit until sent reaches limit
}

// connection is an AMQP connection with one session, which carries consecutive devices.
//
// Callers only append frames to a buffer, which a goroutine writes. If they wrote to the socket
// themselves, one slow connection would delay the whole fleet, and the reader could deadlock with
// a hub that waits for its own frames to be read.
type connection struct {
	socket  net.Conn
	first   int // the number of the first device
	tally   *tally
	wake    chan struct{} // there are frames to write
	settled chan struct{} // the last pending attach was answered
	ended   chan struct{} // closed when the reader has ended
	workers sync.WaitGroup

	mu       sync.Mutex // guards the following
	links    []link     // by handle
	pending  int        // links that are attaching
	out      []byte
	delivery uint32               // the ID of the next transfer
	unacked  map[uint32]time.Time // when each message was due, by delivery ID
}

// login is how a connection signs in for all devices.
type login struct{ host, user, token string }

// dial opens a connection for count devices, none of which is attached yet.
func dial(ctx context.Context, to bench.Endpoint, as login, first, count int, t *tally) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if to.TLS != nil {
		config = to.TLS.Clone()
	}
	config.ServerName = as.host
	socket, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", to.AMQP)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	frames, err := bench.OpenAMQP(socket, as.host, as.user, as.token)
	if err != nil {
		socket.Close()
		return nil, err
	}
	c := &connection{
		socket: socket, first: first, tally: t, links: make([]link, count*linksPerDevice), unacked: map[uint32]time.Time{},
		wake: make(chan struct{}, 1), settled: make(chan struct{}, 1), ended: make(chan struct{}),
	}
	// The hub ends a session in which a refused device is alone. This link keeps the session open.
	c.frameLocked(&codec.Attach{Name: "cbs", Handle: uint32(len(c.links)), Source: &codec.Source{}, Target: &codec.Target{Address: "$cbs"}})
	c.workers.Go(c.write)
	c.workers.Go(func() { c.end(c.read(frames)) })
	return c, nil
}

func (c *connection) close() {
	c.socket.Close()
	c.workers.Wait()
}

// open reports whether the connection works. A nil connection is not open.
func (c *connection) open() bool {
	if c == nil {
		return false
	}
	select {
	case <-c.ended:
		return false
	default:
		return true
	}
}

func (c *connection) frameLocked(body codec.Body) {
	b, at := codec.BeginFrame(c.out, codec.FrameAMQP, 0)
	c.out = codec.EndFrame(body.Append(b), at)
}

func (c *connection) handle(device, kind int) uint32 {
	return uint32((device-c.first)*linksPerDevice + kind)
}

// has reports whether a link of a device is attached.
func (c *connection) has(device, kind int) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.links[c.handle(device, kind)].state == attached
}

// attach attaches one kind of link for the devices that want it and lack it, and waits for the
// hub's answers. A device gets further links only after its telemetry link, so that link alone
// says whether the device is connected.
func (c *connection) attach(ctx context.Context, kind int, wants func(device int) bool) error {
	c.mu.Lock()
	for device := c.first; device < c.first+len(c.links)/linksPerDevice; device++ {
		allowed := kind == telemetryLink || c.links[c.handle(device, telemetryLink)].state == attached
		if allowed && c.links[c.handle(device, kind)].state == detached && wants(device) {
			c.attachLocked(device, kind)
		}
	}
	pending := c.pending
	c.mu.Unlock()
	if pending == 0 {
		return nil
	}
	pause.Wake(c.wake)
	select {
	case <-c.settled:
	case <-c.ended:
	case <-time.After(patience):
		return fmt.Errorf("the hub has neither accepted nor refused some devices within %s", patience)
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (c *connection) attachLocked(device, kind int) {
	handle, address := c.handle(device, kind), "/devices/"+deviceID(device)
	a := &codec.Attach{Name: "link-" + strconv.Itoa(int(handle)), Handle: handle, SendSettleMode: codec.SendMixed, Source: &codec.Source{}, Target: &codec.Target{}}
	switch kind {
	case telemetryLink:
		a.Target.Address = address + "/messages/events"
	case answerLink:
		a.Target.Address = address + "/methods/devicebound"
	case methodLink:
		a.Receiver, a.Source.Address = true, address+"/methods/devicebound"
	}
	c.frameLocked(a)
	if a.Receiver {
		const plenty = bench.AMQPWindow
		c.frameLocked(&codec.Flow{NextIncomingID: new(uint32), IncomingWindow: plenty, NextOutgoingID: c.delivery, OutgoingWindow: plenty, Handle: &handle, LinkCredit: plenty})
	}
	c.links[handle] = link{state: attaching}
	c.pending++
}

// send queues a message if the device is connected. The caller signals wake afterwards.
func (c *connection) send(device int, message []byte, due time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	handle := c.handle(device, telemetryLink)
	switch l := c.links[handle]; {
	case l.state != attached:
	case l.sent == l.limit || len(c.out) > maxUnwritten:
		c.tally.skipped.Add(1)
	default:
		c.unacked[c.delivery] = due
		c.transferLocked(handle, message, false)
	}
}

func (c *connection) transferLocked(handle uint32, message []byte, settled bool) {
	c.frameLocked(&codec.Transfer{Handle: handle, DeliveryID: &c.delivery, DeliveryTag: binary.BigEndian.AppendUint32(nil, c.delivery), Settled: settled, Payload: message})
	c.links[handle].sent++
	c.delivery++
}

func (c *connection) write() {
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	var frames []byte
	for {
		select {
		case <-c.ended:
			return
		case <-beat.C:
			frames = codec.EndFrame(codec.BeginFrame(nil, codec.FrameAMQP, 0))
		case <-c.wake:
			c.mu.Lock()
			frames, c.out = c.out, frames[:0]
			c.mu.Unlock()
		}
		if _, err := c.socket.Write(frames); err != nil {
			c.socket.Close() // ends the reader
			return
		}
	}
}

// read handles the hub's frames, and returns why the connection has ended.
func (c *connection) read(frames *bufio.Reader) error {
	for {
		body, err := codec.ReadFrame(frames)
		if err == nil {
			err = c.receive(body)
		}
		if err != nil {
			return err
		}
	}
}

func (c *connection) receive(body codec.Body) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	ofDevice := func(handle uint32) bool { return handle < uint32(len(c.links)) }
	switch f := body.(type) {
	case *codec.Attach: // a link that sends is ready only when its credit arrives
		if ofDevice(f.Handle) && f.Handle%linksPerDevice == methodLink && f.Source != nil {
			c.changeLocked(f.Handle, attached, "")
		}
	case *codec.Flow:
		if f.Handle != nil && ofDevice(*f.Handle) {
			c.links[*f.Handle].limit = f.DeliveryCount + f.LinkCredit
			c.changeLocked(*f.Handle, attached, "")
		}
	case *codec.Detach:
		c.frameLocked(&codec.Detach{Handle: f.Handle, Closed: true})
		pause.Wake(c.wake)
		if ofDevice(f.Handle) {
			c.changeLocked(f.Handle, detached, reason(f.Error))
		}
	case *codec.Disposition:
		for i := range f.Last - f.First + 1 {
			if due, ok := c.unacked[f.First+i]; ok {
				delete(c.unacked, f.First+i)
				c.tally.settle(f.State, time.Since(due))
			}
		}
	case *codec.Transfer:
		if ofDevice(f.Handle) && f.Handle%linksPerDevice == methodLink {
			return c.answerLocked(f)
		}
	case *codec.End:
		return fmt.Errorf("the hub ended the session: %s", reason(f.Error))
	case *codec.Close:
		return fmt.Errorf("the hub closed the connection: %s", reason(f.Error))
	}
	return nil
}

func reason(e *codec.Error) string {
	if e == nil {
		return "no reason was given"
	}
	return e.Error()
}

// answerLocked answers a direct method with its own payload.
func (c *connection) answerLocked(call *codec.Transfer) error {
	m, err := codec.ReadMessage(call.Payload)
	if err != nil {
		return err
	}
	answer := codec.Message{ApplicationProperties: codec.Map{{Key: "IoThub-status", Value: int32(200)}}, Data: m.Data}
	answer.Properties.CorrelationID = m.Properties.CorrelationID
	if handle := call.Handle - methodLink + answerLink; c.links[handle].state == attached {
		c.transferLocked(handle, answer.Append(nil), true)
		pause.Wake(c.wake)
	}
	return nil
}

// changeLocked records that a link is attached, or that it is detached and why.
func (c *connection) changeLocked(handle uint32, to linkState, why string) {
	from := c.links[handle].state
	c.links[handle].state = to
	switch {
	case from == to || handle%linksPerDevice != telemetryLink:
	case to == attached:
		c.tally.connected.Add(1)
	case from == attached:
		c.tally.connected.Add(-1)
		c.tally.problem("devices were disconnected", why)
	default:
		c.tally.problem("attempts to connect a device were refused", why)
	}
	if from == attaching {
		if c.pending--; c.pending == 0 {
			pause.Wake(c.settled)
		}
	}
}

// end marks all devices as disconnected.
func (c *connection) end(err error) {
	c.socket.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	why := err.Error()
	for handle := range c.links {
		c.changeLocked(uint32(handle), detached, why)
	}
	close(c.ended)
}
