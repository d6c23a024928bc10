package amqp

import (
	"net/netip"
	"slices"

	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/internal/edgebatch"
)

// OpenBatches begins a link on which an edge gateway forwards messages. The hub calls ended, on another
// goroutine, when it takes no more batches from the link.
type OpenBatches func(gateway, listener string, remote netip.AddrPort, ended func()) BatchLink

// BatchLink is the hub's side of such a link.
type BatchLink interface {
	// Take returns when the log has all messages of an encoded batch.
	Take(payload []byte) (edgebatch.Answer, error)
	Close()
}

// batchFraming is room for what AMQP adds to a batch.
const batchFraming = 1 << 10

// attachForwarded accepts a link to the address for batches, if the gateway itself has signed in. It
// reports whether the link has that address.
func (n *connection) attachForwarded(l *peer.Link, address string) bool {
	parts := path(address)
	if n.s.batches == nil || len(parts) != 4 || parts[0] != "devices" || parts[2]+"/"+parts[3] != edgebatch.AddressSuffix {
		return false
	}
	n.attachUplink(l, parts[1], func(d *deviceSession) { d.attach(l, forwarded) })
	return true
}

// attachBatches accepts a link for a gateway's batches, or for the answers to them.
func (d *deviceSession) attachBatches(l *peer.Link) {
	if l.Attach.Receiver {
		d.give(l, forwarded)
		return
	}
	// The link is opened first, so that a repeat on another link finds it before it has credit.
	link := d.n.s.batches(d.id.device, peer.ListenerOf(d.n.protocol), d.n.conn.Remote(), func() {
		l.End(peer.Errorf(peer.DetachForced, "another link of gateway %s has replaced this link", d.id))
	})
	end := func() {
		link.Close()
		d.detached(l)
	}
	take := func(del peer.Delivery) {
		// The payload is only borrowed, and the connection must go on serving the gateway's children.
		del.Payload = slices.Clone(del.Payload)
		go d.takeForwarded(link, del)
	}
	if !l.Take(peer.Inbound{Credit: 1, MaxSize: edgebatch.MaxPayload + batchFraming, Take: take, Closed: end}) {
		end()
	}
}

// takeForwarded hands a batch to the hub, settles the delivery, and then sends the answer.
func (d *deviceSession) takeForwarded(link BatchLink, del peer.Delivery) {
	m, err := codec.ReadMessage(del.Payload)
	if err != nil {
		del.Settle(outcomeOf(peer.Errorf(peer.Decode, "%v", err)))
		return
	}
	answers := d.queue(forwarded)
	if answers == nil {
		del.Settle(outcomeOf(peer.Errorf(peer.NotAllowed, "attach the link for answers before sending a batch")))
		return
	}
	answer, err := link.Take(m.Body())
	del.Settle(outcomeOf(err))
	if err != nil {
		return
	}
	reply := codec.Message{Data: [][]byte{answer.Append(nil)}}
	if !answers.Send(peer.Message{Payload: reply.Append(nil), Settled: true}) {
		answers.Link.End(peer.Errorf(peer.DetachForced, "the gateway does not read the answers to its batches"))
	}
}
