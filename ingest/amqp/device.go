package amqp

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// deviceSession is a device or module that has signed in, with its links. A node may have a million
// sessions, so a session with one link is a single object.
type deviceSession struct {
	n    *connection
	id   identity
	link ingest.Link

	// n.mu guards the following.
	expires   int64 // Unix milliseconds; 0 if the session has no expiry, or is being closed for it
	forgotten bool  // the connection knows that the session has ended

	unsettled atomic.Int32 // commands that were passed to a link and have no outcome yet

	mu            sync.Mutex // guards the following; no link is called under it
	ended         bool
	desired       bool // the device wants to hear of desired properties
	links         []deviceLink
	firstLink     [1]deviceLink // the array of links, until there is a second link
	reason        ingest.Reason // of a close that came before begin
	commandsMoved signal        // raised when a command was passed to a link or settled; nil before the first drain

	inputs      *peer.Link    // on which a module receives its inputs
	inputsReady func(on bool) // see ingest.InputSession; nil: the hub has no inputs
}

// deviceLink is one link of a device.
type deviceLink struct {
	link  *peer.Link
	queue *peer.Queue // set for the newest link by which the messages of a place leave
	place place
}

var _ ingest.Session = (*deviceSession)(nil)

// begin gives the session what it asks of the hub. It is false when the hub has closed it since.
func (d *deviceSession) begin(link ingest.Link) bool {
	d.mu.Lock()
	d.link = link
	ended := d.ended
	d.mu.Unlock()
	if ended {
		link.Close(d.reason, nil)
		return false
	}
	d.n.s.metrics.devices.Inc()
	return true
}

// Close implements ingest.Session: the device loses its links, and the connection goes on. Only
// when the node serves no device any more does the connection end: a client would otherwise attach
// its links here again and again, and never try another node.
func (d *deviceSession) Close(r ingest.Reason) {
	c := peer.Unauthorized
	switch r {
	case ingest.ReasonTakenOver:
		c = peer.Stolen
	case ingest.ReasonBusy, ingest.ReasonSlow: // SDKs connect again after this condition
		c = peer.DetachForced
	case ingest.ReasonShutdown:
		go d.n.conn.Close(peer.Errorf(peer.ConnectionForced, "this node is not serving devices at the moment; reconnect"))
		return
	}
	go d.end(r, peer.Errorf(c, "the session of %s has ended: %s", d.id, r))
}

// end closes the links and tells the hub, once.
func (d *deviceSession) end(r ingest.Reason, e *codec.Error) {
	d.mu.Lock()
	if d.ended {
		d.mu.Unlock()
		return
	}
	d.ended, d.reason = true, r
	link, links := d.link, d.links
	d.links = nil
	d.mu.Unlock()
	d.n.forget(d)
	own := make(map[*peer.Link]bool, len(links))
	for _, l := range links {
		own[l.link] = true
	}
	mine := func(l *peer.Link) bool { return own[l] || d.id.owns(l) }
	for _, l := range links {
		if e == nil || !l.link.EndSession(mine, e) {
			l.link.End(e)
		}
	}
	if link != nil {
		d.n.s.metrics.devices.Dec()
		link.Close(r, nil)
	}
}

// attach accepts a link of the device.
func (d *deviceSession) attach(l *peer.Link, p place) {
	d.mu.Lock()
	if d.ended {
		d.mu.Unlock()
		l.Refuse(peer.Errorf(peer.Unauthorized, "%s must authenticate again", d.id))
		return
	}
	d.addLocked(deviceLink{link: l, place: p})
	d.mu.Unlock()
	defer l.ForgetAttach()
	take := func(in peer.Inbound) {
		if !l.Take(in) { // the client has detached the link while the device was signing in
			d.detached(l)
		}
	}
	receives := l.Attach.Receiver
	switch {
	case p == forwarded:
		d.attachBatches(l)
	case p == events && !receives:
		take(peer.Inbound{Credit: telemetryCredit, MaxSize: maxEncoded, Slack: batchSlack, Receiver: telemetryLink{linkOf{d}}})
	case p == methods && !receives:
		take(peer.Inbound{Credit: requestCredit, MaxSize: maxRequest, Receiver: methodsLink{linkOf{d}}})
	case p == twin && !receives:
		take(peer.Inbound{Credit: requestCredit, MaxSize: maxRequest, Slack: twinSlack, Receiver: twinLink{linkOf{d}}})
	case receives && (p == devicebound || p == methods || p == twin):
		d.give(l, p)
	case receives && p == events && d.id.module != "":
		d.giveInputs(l)
	default:
		d.detached(l)
		l.Refuse(peer.Errorf(peer.NotAllowed, "the address %s does not support links in this direction", addressOf(l.Attach)))
	}
}

// Bounds of methods and twins: requests under way, and the bytes of one.
const (
	requestCredit = 50
	maxRequest    = 192 << 10
	maxQueued     = 1 << 20 // of a link, that the device has not taken
	// twinSlack lets an oversized patch arrive, so that it gets a status. If its link were closed
	// instead, the Java SDK would reconnect and send the patch again.
	twinSlack = 1<<20 - maxRequest
)

// give makes a link the one by which commands, calls or twins leave.
func (d *deviceSession) give(l *peer.Link, p place) {
	q := &peer.Queue{Link: l, Most: maxQueued, Pooled: p == twin}
	d.mu.Lock()
	for i := range d.links {
		if other := &d.links[i]; other.link == l {
			other.queue = q
		} else if other.place == p {
			other.queue = nil
		}
	}
	d.mu.Unlock()
	var owner peer.Sender = linkOf{d}
	switch p {
	case devicebound:
		owner = commandsLink{linkOf{d}}
	case methods:
		owner = methodsLink{linkOf{d}}
	}
	if !q.Give(owner) {
		d.detached(l)
	}
}

func (d *deviceSession) addLocked(l deviceLink) {
	if d.links == nil {
		d.links = d.firstLink[:0]
	}
	if d.links = append(d.links, l); cap(d.links) > len(d.firstLink) {
		clear(d.firstLink[:])
	}
}

// queue is nil while the device has no link that receives from a place.
func (d *deviceSession) queue(p place) *peer.Queue {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, l := range d.links {
		if l.place == p && l.queue != nil {
			return l.queue
		}
	}
	return nil
}

// detached takes note of a link that has ended. A device without links has gone.
func (d *deviceSession) detached(l *peer.Link) {
	d.mu.Lock()
	i := slices.IndexFunc(d.links, func(other deviceLink) bool { return other.link == l })
	if i < 0 {
		d.mu.Unlock()
		return
	}
	p, off := d.links[i].place, d.links[i].queue != nil
	d.links = slices.Delete(d.links, i, i+1)
	left := len(d.links)
	d.mu.Unlock()
	switch {
	case left == 0:
		d.end(ingest.ReasonClient, nil)
	case off && p == devicebound:
		d.link.Ready(ingest.FeatureCommands, false)
	case off && p == methods:
		d.link.Ready(ingest.FeatureMethods, false)
	}
}
