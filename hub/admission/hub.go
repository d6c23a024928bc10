package admission

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
)

// ClockSkew is how long after its end a device's token still passes: devices'
// clocks drift (azure-iot-wire 1.2).
const ClockSkew = 5 * time.Minute

// Hub admits device sessions: it verifies credentials and joins what ingest
// asks for with what the node offers.
type Hub struct {
	node     *actors.Node
	hosts    []string // in lower case
	policies *Policies
	sealer   *credential.Sealer
	logger   *slog.Logger
	Now      func() time.Time
	open     openLinks
	cas      *DeviceCAs      // nil: no CA is trusted for devices
	issuer   issuance.Issuer // nil: the hub issues no certificates
	onEdge   bool            // see ActAsEdge
	Limiter  *Limiter
	Accepts  func(netip.Addr) bool // addresses of devices
}

var _ ingest.Hub = (*Hub)(nil)

func New(node *actors.Node, hosts []string, p *Policies, s *credential.Sealer, limiter *Limiter, accepts func(netip.Addr) bool, logger *slog.Logger) *Hub {
	g := &Hub{node: node, policies: p, sealer: s, Limiter: limiter, Accepts: accepts, logger: logger, Now: time.Now}
	limiter.logger = logger
	for _, h := range hosts {
		g.hosts = append(g.hosts, strings.ToLower(h))
	}
	p.onChange(func(name string) { g.recheck("policy", name) })
	return g
}

// TrustDeviceCAs lets devices in whose certificates lead to one of the CAs. It is
// called before the first connect.
func (g *Hub) TrustDeviceCAs(d *DeviceCAs) {
	g.cas = d
	d.onChange(func() { g.recheck("device CAs", groupDeviceCA) })
}

// Connect verifies the credential and makes the connection the device's
// session.
func (g *Hub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	l, err := g.connect(ctx, c, s, nil)
	if err != nil {
		return nil, err
	}
	return l, nil
}

// connect is Connect. If carrier is not nil, that gateway vouches for the client.
func (g *Hub) connect(ctx context.Context, c ingest.Credentials, s ingest.Session, carrier *Edge) (*link, error) {
	if !g.Accepts(c.Remote.Addr()) {
		return nil, fmt.Errorf("%w: %w %s", ingest.ErrUnauthorized, errFiltered, c.Remote.Addr())
	}
	v := &verifier{hub: g, carrier: carrier}
	if carrier == nil {
		var err error
		if v, err = g.verifier(ctx, &c); err != nil {
			return nil, err
		}
	}
	l := &link{
		Hub: g, session: s, ref: device.Ref{Device: c.DeviceID, Module: c.ModuleID}, id: g.node.NewSession(c.Silence),
		modelID: c.ModelID, remote: c.Remote, sessionExpiry: c.SessionExpiry,
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.verifier.Store(v)
	err := g.node.Attach(ctx, l.ref, actors.Attachment{
		ID: l.id, Session: actorSession{g.openingPasswords(l.ref, s)}, Expiry: c.SessionExpiry, Clean: c.CleanStart, Commands: c.Commands,
		Begin:  func(b actors.Beginning) { l.resumed, l.subscriptions = b.Resumed, b.Subscriptions },
		Record: l.record,
		Check:  l.check,
	})
	if err == nil {
		err = v.recordFirstUse(ctx, l.ref.Device, l.admitted.Load(), l.audit())
	}
	if err != nil && l.recorded.Load() {
		l.Close(ingest.ReasonBusy, nil)
	}
	if c.Key != "" && errors.Is(err, device.ErrNotFound) {
		err = unknownNameError{err}
	}
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if err != nil {
		return nil, IngestError(err)
	}
	l.watchAddress()
	l.closeIfRevoked() // a policy or CA may have changed before the session was registered
	return l, nil
}

// check verifies the session's credential when the client connects, and after each change of its identity.
func (l *link) check(id *device.Identity) error {
	got, err := l.verifier.Load().verify(id)
	if err != nil {
		return err
	}
	switch was := l.admitted.Load(); {
	case was == nil:
		if err := l.Limiter.Connection(l.ref.Device); err != nil {
			return err
		}
		got.generation = strings.Clone(got.generation) // the original keeps the whole stored identity in memory
		l.admitted.Store(&got)
	case was.generation != got.generation:
		return fmt.Errorf("%w: %s was deleted and created again after it connected; the device must connect again", ingest.ErrUnauthorized, l.ref)
	case was.etags != got.etags:
		return fmt.Errorf("%w: %s %w", ingest.ErrUnauthorized, l.ref, errChanged)
	case got.etags != "" && hasIssued(id):
		l.announceRenewal()
	}
	return l.checkEdge()
}

// verifier holds what of a credential does not depend on the identity.
type verifier struct {
	hub *Hub
	// token is the text of a well-formed token, or "". A session keeps its verifier, and the parsed
	// token would take more memory than a text that thousands of devices may share.
	token        string
	policy       string // that the token names, or ""
	key          string // the device's own key, which a generic MQTT client sends instead of a token
	certificates []*x509.Certificate
	carrier      *Edge // the gateway that vouches for the client in place of a credential
	// unlessEdge is the refusal of a token for $edgeHub, which only an edge device may use as its own.
	unlessEdge error
}

// admitted is a credential that an identity accepts.
type admitted struct {
	auth       string // "scope;type" for the log
	credential string // which key or certificate
	generation string
	etags      string         // of the identities that a carried session depends on
	byCA       bool           // the certificate counts for the CA that signed it
	pending    bool           // the certificate is an issued one that has not been used before
	origin     *device.Origin // set if the device registered with a certificate, which can be revoked
	expires    time.Time
}

func (g *Hub) verifier(ctx context.Context, c *ingest.Credentials) (*verifier, error) {
	v := &verifier{hub: g, key: c.Key, certificates: c.PeerCertificates}
	ref := device.Ref{Device: c.DeviceID, Module: c.ModuleID}
	if err := ref.Valid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if c.Token == "" {
		if c.Key == "" && len(c.PeerCertificates) == 0 {
			return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, errNoProof)
		}
		return v, nil
	}
	t, err := credential.ParseToken(c.Token)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
	}
	if err := g.covers(ctx, t, ref); errors.Is(err, device.ErrBusy) {
		return nil, err
	} else if err != nil {
		v.unlessEdge = fmt.Errorf("%w: %w", ingest.ErrUnauthorized, err)
		if !g.coversHubModule(t, ref) {
			return nil, v.unlessEdge
		}
	}
	v.token, v.policy = c.Token, t.Policy
	if t.Policy != "" {
		if _, err := v.policyKeys(); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// parsedToken returns the fields of the verifier's token.
func (v *verifier) parsedToken() credential.Token {
	t, _ := credential.ParseToken(v.token) // the text was parsed before, and no key verifies the zero Token
	return t
}

// verify checks the credential against an identity as it is now.
func (v *verifier) verify(id *device.Identity) (admitted, error) {
	refuse := func(format string, args ...any) (admitted, error) {
		return admitted{}, fmt.Errorf("%w: "+format, append([]any{ingest.ErrUnauthorized}, args...)...)
	}
	if v.carrier != nil {
		return v.verifyCarried(id)
	}
	if v.unlessEdge != nil && !id.IoTEdge {
		return admitted{}, v.unlessEdge
	}
	if err := checkStatus(id); err != nil {
		return admitted{}, err
	}
	a := admitted{generation: id.GenerationID}
	sas, byCertificate := "device;sas", "device;x509"
	if id.ModuleID != "" {
		sas, byCertificate = "module;sas", "module;x509"
	}
	if v.key != "" {
		if id.Auth.Type != device.AuthSAS {
			return admitted{}, noKeys(id)
		}
		keys, err := v.hub.sealer.OpenDevice(id)
		if err != nil {
			return admitted{}, err
		}
		if a.credential, err = keys.Match(v.key); err != nil {
			return refuse("%w of %s: %w", errPassword, id.Ref(), err)
		}
		a.auth = sas // Azure's name for authentication with a symmetric key
		return a, nil
	}
	if v.token == "" {
		a.auth, a.credential = byCertificate, "certificate"
		if leaf := v.issued(); leaf != nil {
			var err error
			a.expires = leaf.NotAfter
			a.pending, err = verifyIssued(leaf, id, v.hub.Now())
			return a, err
		}
		if hasIssued(id) {
			return refuse("%w %s, which %w", errCertificate, id.Ref(), errNeedsIssued)
		}
		if id.Auth.Type == device.AuthCA {
			var err error
			if a.expires, err = v.chain(id.Ref()); err != nil {
				return refuse("%w", err)
			}
			a.byCA = true
			return a, nil
		}
		if !credential.MatchThumbprint(v.certificates[0].Raw, &id.Auth) {
			return refuse("%w %s", errCertificate, id.Ref())
		}
		if registeredByCertificate(id) {
			if err := v.hub.cas.checkProvisioned(v.certificates, id.Origin, v.hub.Now()); err != nil {
				return refuse("%w", err)
			}
			a.origin, a.expires = id.Origin, v.certificates[0].NotAfter
		}
		return a, nil
	}
	var keys credential.Keys
	if v.policy != "" {
		var err error
		if keys, err = v.policyKeys(); err != nil {
			return admitted{}, err
		}
		a.auth = "hub;sas"
	} else if ofDevice, ok, err := v.deviceKeysOf(id); err != nil {
		return admitted{}, err
	} else if ok {
		keys, a.auth = ofDevice, sas
	} else {
		if id.Auth.Type != device.AuthSAS {
			return admitted{}, noKeys(id)
		}
		var err error
		if keys, err = v.hub.sealer.OpenDevice(id); err != nil {
			return admitted{}, err
		}
		a.auth = sas
	}
	token := v.parsedToken()
	which, err := token.Verify(keys, v.hub.Now(), ClockSkew)
	if err != nil {
		return refuse("%w: %s", err, token.About())
	}
	a.credential, a.expires = which, token.Expires.Add(ClockSkew)
	return a, nil
}

// actorSession lets the device actor close a connection in ingest's terms.
type actorSession struct{ ingest.Session }

func (s actorSession) Close(reason string) {
	switch reason {
	case actors.ClosedTakenOver:
		s.Session.Close(ingest.ReasonTakenOver)
	case actors.ClosedAside:
		s.Session.Close(ingest.ReasonShutdown)
	case actors.ClosedMoved:
		s.Session.Close(ingest.ReasonBusy)
	default:
		s.Session.Close(ingest.ReasonDisabled)
	}
}

// link is an admitted session. A node may hold a million links, so a link stores nothing that it can
// compute when needed.
type link struct {
	*Hub
	ref           device.Ref
	id            string
	modelID       string
	remote        netip.AddrPort
	session       ingest.Session
	verifier      atomic.Pointer[verifier]
	admitted      atomic.Pointer[admitted]
	edge          atomic.Pointer[Edge] // set once the session acts as a gateway
	ctx           context.Context      // ends when the session is closed
	cancel        context.CancelFunc
	usage         Usage
	subscriptions string  // of the earlier session, if it was resumed
	expiry        *uint32 // that the client has left with, if it said one
	sessionExpiry uint32  // that the client has connected with
	closed        sync.Once
	recorded      atomic.Bool // the log has been told that it has begun
	resumed       bool
}

var _ ingest.Link = (*link)(nil)

func (l *link) ID() string         { return l.id }
func (l *link) Expires() time.Time { return l.admitted.Load().expires }

func (l *link) audit() device.Audit {
	return device.Audit{Actor: "device:" + l.ref.String(), Credential: l.admitted.Load().credential, Address: l.remote.String(), RequestID: l.id}
}

func (l *link) Publish(m ingest.Message, done func(error)) {
	l.Limiter.delayCompressed(l.ctx, l.ref.Device, m.Body)
	l.Limiter.Messages(l.ctx, &l.usage, 1)
	l.publish(l.ctx, m, done)
}

func (l *link) publish(ctx context.Context, m ingest.Message, done func(error)) {
	t := l.telemetry()
	t.Bag, t.Body = m.Bag, m.Body
	l.node.Publish(ctx, t, func(err error) { done(IngestError(err)) })
}

// telemetry is what all messages of the session have in common.
func (l *link) telemetry() registry.Telemetry {
	a := l.admitted.Load()
	return registry.Telemetry{
		DeviceID: l.ref.Device, ModuleID: l.ref.Module,
		Auth: a.auth, GenerationID: a.generation, ModelID: l.modelID,
	}
}

// Twin reads the twin on a goroutine of its own: the caller is the connection's
// reader, and the number under way is bounded by the session.
func (l *link) Twin(done func([]byte, error)) {
	if err := l.Limiter.Request(throttle.TwinReads, &l.usage); err != nil {
		done(nil, err)
		return
	}
	go func() {
		// Most devices read their twin. A child of l.ctx would leave a channel and a map in l.ctx for as
		// long as the session lasts.
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		doc, err := l.node.Twin(ctx, l.ref)
		if err != nil {
			done(nil, IngestError(err))
			return
		}
		done(l.deviceView(&doc), nil)
	}()
}

func (l *link) PatchReported(patch []byte, ifVersion int64, done func(int64, error)) {
	if err := l.Limiter.Request(throttle.TwinUpdates, &l.usage); err != nil {
		done(0, err)
		return
	}
	l.node.PatchReportedIf(l.ctx, l.ref, patch, ifVersion, l.audit(), func(v int64, err error) { done(v, IngestError(err)) })
}

func (l *link) MethodResponse(rid string, status int, payload []byte) {
	l.node.MethodResponse(l.ref, rid, status, payload)
}

func (l *link) Ready(f ingest.Feature, on bool) { l.node.Ready(l.ref, l.id, f, on) }

func (l *link) Settle(lock string, o device.Outcome, done func(error)) {
	l.node.SettleDelivery(l.ref, l.id, lock, o, l.audit(), func(err error) { done(IngestError(err)) })
}

func (l *link) Close(_ ingest.Reason, will *ingest.Message) {
	l.closed.Do(func() {
		background := context.WithoutCancel(l.ctx)
		l.cancel()
		if will != nil {
			l.Will(*will)
		}
		l.open.remove(l)
		l.node.DetachWith(l.ref, l.id, l.expiry)
		l.node.RecordDisconnect(background, registry.Connection{Ref: l.ref, Session: l.id, Expiry: l.expiry, Audit: l.audit()})
	})
}

func (l *link) Will(m ingest.Message) {
	l.publish(context.WithoutCancel(l.ctx), m, func(err error) {
		if err != nil {
			l.logger.Warn("cannot write a device's MQTT will message to the log; the will message may be lost", "device", l.ref.String(), "err", err)
		}
	})
}

// IngestError maps the node's errors to those of ingest.
func IngestError(err error) error {
	if err == nil {
		return nil
	}
	for _, m := range [...]struct{ from, to error }{
		{device.ErrNotFound, ingest.ErrNotFound}, {device.ErrModuleNotFound, ingest.ErrNotFound}, {device.ErrTooLarge, ingest.ErrTooLarge},
		{device.ErrArgument, ingest.ErrInvalid}, {device.ErrFormat, ingest.ErrInvalid}, {device.ErrPrecondition, ingest.ErrPrecondition},
		{device.ErrUnavailable, device.ErrBusy},
	} {
		if errors.Is(err, m.from) && !errors.Is(err, m.to) {
			return fmt.Errorf("%w: %w", m.to, err)
		}
	}
	return err
}
