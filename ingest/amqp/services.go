package amqp

import (
	"context"
	"maps"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Services lets back ends in by the tokens of the hub's policies.
type Services interface {
	// Admit verifies a token that has the right to speak to devices, for an audience: the segments of
	// an address, none for all of the hub.
	Admit(token string, audience []string, remote netip.AddrPort) (Service, error)
	// AdmitKey verifies the name and a key of a policy. The Service covers all of the hub.
	AdmitKey(policy, key string, remote netip.AddrPort) (Service, error)
}

// Service is a back end that was let in.
type Service interface {
	Expires() time.Time
	// Revoked reports whether it would no longer be let in, as after a change of its policy.
	Revoked() bool
	// Covers reports whether the token is good for an address, by its segments.
	Covers(address []string) bool
	// SendCommand queues a command for a device or module.
	SendCommand(ctx context.Context, c device.NewCommand) error
	// Feedback locks what became of commands; nil when there is nothing to tell.
	Feedback(ctx context.Context) (*device.FeedbackBatch, error)
	// AwaitFeedback and AwaitFile return when there may be something, or with the error of ctx.
	AwaitFeedback(ctx context.Context) error
	AwaitFile(ctx context.Context) error
	// SettleFeedback ends a lock.
	SettleFeedback(ctx context.Context, lock string, o device.Outcome) error
	// File locks the notice of a file that a device has uploaded; nil when there is none.
	File(ctx context.Context) (*device.FileDelivery, error)
	// SettleFile ends a lock.
	SettleFile(ctx context.Context, lock string, o device.Outcome) error
}

// The addresses of services.
const (
	commandsAddress = "messages/devicebound"
	commandCredit   = 100
	maxCommand      = device.MaxCommandBytes + 16<<10
	serviceTime     = 20 * time.Second // that the hub may take for a command
)

// serviceSession is a back end with its links.
type serviceSession struct {
	n        *connection
	commands turns // of each device

	mu       sync.Mutex              // guards the following
	byKey    Service                 // if the back end has signed in with a key that is still valid, else nil
	admitted map[string]Service      // by the audience of the token; a client of Event Hubs puts one for each link
	links    map[*peer.Link][]string // with the segments of their addresses
}

// maxAudiences bounds the tokens of a connection.
const maxAudiences = 1024

// renew takes a token for an audience, or a newer one. It is false when there are too many.
func (s *serviceSession) renew(audience []string, admitted Service) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := strings.ToLower(strings.Join(audience, "/"))
	if s.admitted[key] == nil && len(s.admitted) >= maxAudiences {
		return false
	}
	s.admitted[key] = admitted
	return true
}

// service is the back end by the token that is longest good for an address, nil if there is none.
func (s *serviceSession) service(address []string) Service {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.serviceLocked(address)
}

func (s *serviceSession) serviceLocked(address []string) (best Service) {
	if s.byKey != nil {
		return s.byKey
	}
	for _, one := range s.admitted {
		if one.Covers(address) && (best == nil || one.Expires().After(best.Expires())) {
			best = one
		}
	}
	return best
}

// expire ends the links that no token is good for any more. If the key that the connection has
// signed in with is no longer valid, expire ends the connection, because a key cannot be renewed.
func (s *serviceSession) expire(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey != nil && s.byKey.Revoked() {
		s.byKey = nil
		go s.n.conn.Close(peer.Errorf(peer.Unauthorized, "the key is no longer valid, because its shared access policy or the IP filter has changed; reconnect with a valid key"))
	}
	before := len(s.admitted)
	maps.DeleteFunc(s.admitted, func(_ string, one Service) bool { return !now.Before(one.Expires()) || one.Revoked() })
	if len(s.admitted) == before {
		return
	}
	for l, address := range s.links {
		if s.serviceLocked(address) == nil {
			go l.End(peer.Errorf(peer.Unauthorized, "the token has expired, or its shared access policy has changed"))
		}
	}
}

// errNoService refuses a link that no token is good for.
var errNoService = peer.Errorf(peer.Unauthorized, "this address requires a token with the ServiceConnect permission; send the token to $cbs first")

// isService reports whether an address is one of services.
func isService(address string) bool {
	at := strings.ToLower(strings.Join(path(address), "/"))
	_, _, events := eventsPlace(address)
	return at == commandsAddress || noticesAt[at].next != nil || events || isRedirected(path(address))
}

func newServiceSession(n *connection, byKey Service) *serviceSession {
	return &serviceSession{n: n, byKey: byKey, admitted: make(map[string]Service), links: make(map[*peer.Link][]string)}
}

// attach accepts a link of the service.
func (s *serviceSession) attach(l *peer.Link) {
	segments := path(addressOf(l.Attach))
	s.mu.Lock()
	if s.serviceLocked(segments) == nil {
		s.mu.Unlock()
		l.Refuse(errNoService)
		return
	}
	s.links[l] = segments
	s.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	closed := func() {
		cancel()
		s.mu.Lock()
		delete(s.links, l)
		s.mu.Unlock()
	}
	address := strings.ToLower(strings.Join(segments, "/"))
	group, partition, reads := eventsPlace(addressOf(l.Attach))
	switch {
	case isRedirected(segments):
		closed()
		l.Refuse(s.n.redirect(l))
	case reads && s.n.s.events != nil && l.Attach.Receiver:
		go s.giveEvents(ctx, l, group, partition, closed)
	case address == commandsAddress && !l.Attach.Receiver:
		l.Take(peer.Inbound{Credit: commandCredit, MaxSize: maxCommand, Take: s.takeCommand, Closed: closed})
	case noticesAt[address].next != nil && l.Attach.Receiver:
		s.giveNotices(ctx, l, noticesAt[address], closed)
	default:
		closed()
		l.Refuse(peer.Errorf(peer.NotAllowed, "the address %s does not support links in this direction", addressOf(l.Attach)))
	}
}
