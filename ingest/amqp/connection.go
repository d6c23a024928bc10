package amqp

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// signInTime is how long the hub may take to admit a device.
const signInTime = 10 * time.Second

// connection is what a peer's connection is to the hub: who has signed in by it.
type connection struct {
	s        *Server
	conn     *peer.Conn
	protocol string
	cbs      *peer.Requests
	signIns  *signInQueue
	attaches turns // of devices that have no session yet

	management *peer.Requests // nil before its first link; used only by Attach
	watched    bool           // used only by Watch
	section    [1][]byte      // room for the data of the message that the reader decodes

	mu         sync.Mutex // guards the following
	devices    sessionTable
	modules    map[string][]*deviceSession // the sessions of modules, by device ID; nil before the first
	nextExpiry int64                       // Unix milliseconds, or 0; see expiries.go
	service    *serviceSession             // nil: no back end has signed in
	tokens     map[identity]string         // of devices that may attach links
	shared     string                      // token of a policy, for the devices that have put none
	closed     bool

	gateways []identity // edge devices whose tokens are in tokens; also guarded by mu
	replaced bool       // a session was taken over, so a device that is missing in gateways may be an edge device
}

var _ peer.Handler = (*connection)(nil)

func newConnection(s *Server, c *peer.Conn, protocol string) *connection {
	n := &connection{s: s, conn: c, protocol: protocol, signIns: newSignInQueue(s.spareSignIns, &s.signInBytes), tokens: make(map[identity]string)}
	n.cbs = peer.NewCBS(n.putToken)
	return n
}

// deviceOf returns the session of a device, and begins it with the first of its links.
func (n *connection) deviceOf(ctx context.Context, id identity, first *codec.Attach) (*deviceSession, error) {
	n.mu.Lock()
	d, token, gateways := n.devices.get(id), n.tokenLocked(id), n.gateways
	n.mu.Unlock()
	if d != nil {
		return d, nil
	}
	if token == "" && len(gateways) == 0 && len(n.conn.Certificates()) == 0 {
		return nil, ingest.ErrUnauthorized
	}
	id = id.clone(&n.s.ids)
	c := n.credentials(id, token)
	c.Agent, _ = codec.Text(first.Properties.Get("com.microsoft:client-version"))
	c.ModelID, _ = codec.Text(first.Properties.Get("com.microsoft:model-id"))
	d = &deviceSession{n: n, id: id}
	var link ingest.Link
	var err error
	if token == "" && len(gateways) > 0 {
		link, err = n.carry(ctx, gateways, c, d)
	} else {
		link, err = n.s.hub.Connect(ctx, c, d)
	}
	if err != nil {
		n.s.tellRefused(n.conn, n.protocol, id, err)
		return nil, err
	}
	if err := n.conn.TrustDevice(id.device); err != nil {
		link.Close(ingest.ReasonBusy, nil)
		return nil, err
	}
	if !d.begin(link) {
		return nil, ingest.ErrClosed
	}
	newest, ok := n.add(d)
	if !ok {
		d.end(ingest.ReasonLost, nil)
		return nil, ingest.ErrClosed
	}
	if token != "" && newest != "" && newest != token { // the renewal came while the device was signing in
		n.renewAll([]*deviceSession{d}, newest)
	}
	return d, nil
}

// add registers a session, and returns the token that is valid for it. It reports false if the session
// or the connection has ended.
func (n *connection) add(d *deviceSession) (token string, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed || d.forgotten {
		return "", false
	}
	n.devices.put(d)
	n.noteExpiryLocked(d)
	if d.id.module != "" {
		if n.modules == nil {
			n.modules = map[string][]*deviceSession{}
		}
		n.modules[d.id.device] = append(n.modules[d.id.device], d)
	}
	return n.tokenLocked(d.id), true
}

// signIn queues the work for the request that the connection's reader is handling. run must call its
// argument on another goroutine.
func (n *connection) signIn(run func(func()), work func(context.Context)) {
	n.signIns.add(n.conn.RequestSize(), func(done func()) {
		run(func() {
			defer done()
			ctx, cancel := context.WithTimeout(context.Background(), signInTime)
			defer cancel()
			work(ctx)
		})
	})
}

// inAnyOrder is for [connection.signIn].
func inAnyOrder(f func()) { go f() }

// inOrderOf is for [connection.signIn], and runs the work after the earlier work for the same identity.
func (n *connection) inOrderOf(id identity) func(func()) {
	return func(f func()) { n.attaches.run(id, f) }
}

// Attach implements peer.Handler.
func (n *connection) Attach(l *peer.Link) {
	address := addressOf(l.Attach)
	if strings.EqualFold(strings.Trim(address, "/"), peer.CBS) {
		n.cbs.Attach(l)
		return
	}
	if isManagement(address) {
		n.attachManagement(l)
		return
	}
	if isService(address) {
		s := n.signedInService()
		if s == nil {
			l.Refuse(errNoService)
			return
		}
		s.attach(l)
		return
	}
	if n.attachGateway(l, address) || n.attachForwarded(l, address) {
		return
	}
	id, p := parseAddress(address)
	if p == nowhere {
		l.Refuse(peer.Errorf(peer.NotFound, "unknown AMQP address %.200s", address))
		return
	}
	n.mu.Lock()
	d := n.devices.get(id)
	n.mu.Unlock()
	if d != nil {
		if err := n.s.admitLink(); err != nil {
			n.s.tellRefused(n.conn, n.protocol, id, err)
			l.Refuse(condition(err))
			l.ForgetAttach() // a refused link stays in memory until the client answers the detach
			return
		}
		d.attach(l, p)
		return
	}
	// The links of a device may come together: one of them begins its session.
	n.signIn(n.inOrderOf(id), func(ctx context.Context) {
		d, err := n.deviceOf(ctx, id, l.Attach)
		if err != nil {
			if e := condition(err); !l.EndSession(id.owns, e) {
				l.Refuse(e)
				l.ForgetAttach()
			}
			return
		}
		d.attach(l, p)
	})
}

// signedInService returns the session of the back end that has signed in, or nil.
func (n *connection) signedInService() *serviceSession {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.service
}

// addressOf is the end of a link that is ours.
func addressOf(a *codec.Attach) string {
	switch {
	case a.Receiver && a.Source != nil:
		return a.Source.Address
	case !a.Receiver && a.Target != nil:
		return a.Target.Address
	}
	return ""
}

// forget takes a session out that has ended.
func (n *connection) forget(d *deviceSession) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.devices.remove(d)
	d.forgotten = true
	if left := slices.DeleteFunc(n.modules[d.id.device], func(m *deviceSession) bool { return m == d }); len(left) > 0 {
		n.modules[d.id.device] = left
	} else {
		delete(n.modules, d.id.device)
	}
	if d.reason == ingest.ReasonTakenOver {
		// A link that is still in flight must not take the session back from the gateway's new uplink.
		n.dropGatewayLocked(d.id)
		n.replaced = true
	}
}

// Watch implements peer.Handler: it ends sessions whose token has expired.
func (n *connection) Watch(now time.Time) {
	if !n.watched && len(n.conn.Certificates()) > 0 && !n.conn.Trusted() {
		go n.trustCertificate()
	}
	n.watched = true
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.service != nil {
		n.service.expire(now)
	}
	n.closeExpiredLocked(now)
}

// Closed implements peer.Handler.
func (n *connection) Closed() {
	n.signIns.discard()
	n.mu.Lock()
	n.closed = true
	all := slices.Collect(n.devices.all())
	n.mu.Unlock()
	for _, d := range all {
		d.end(ingest.ReasonLost, nil)
	}
}
