package admission

import (
	"context"
	"net/netip"
	"sync/atomic"
	"time"
	"unique"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
)

// link is an admitted session. A node may hold a million links, and the garbage collector follows each
// of their pointers in every cycle. So a link is one object: it stores nothing that it can compute when
// needed, and has neither closures nor strings to itself.
type link struct {
	*Hub
	session       ingest.Session
	ref           device.Ref
	number        registry.SessionNumber
	generation    string // of the identity; set before proof.verified, and never changed
	modelID       unique.Handle[string]
	remote        netip.AddrPort
	proof         atomic.Pointer[proof]
	edge          atomic.Pointer[Edge] // set once the session acts as a gateway
	ctx           lifetime             // ends when the session is closed
	usage         Usage
	subscriptions string      // of the earlier session, if it was resumed
	expiry        *uint32     // that the client has left with, if it said one
	sessionExpiry uint32      // that the client has connected with
	recorded      atomic.Bool // the log has been told that it has begun
	open          atomic.Bool // the session has been admitted, so a change of the rules must recheck it
	resumed       bool
}

var _ ingest.Link = (*link)(nil)

func (l *link) ID() string         { return l.node.SessionName(l.number) }
func (l *link) Expires() time.Time { return l.proof.Load().expires }

func (l *link) audit() device.Audit {
	return device.Audit{Actor: "device:" + l.ref.String(), Credential: l.proof.Load().credential, Address: l.remote.String(), RequestID: l.ID()}
}

func (l *link) Publish(m ingest.Message, done func(error)) {
	l.Limiter.delayCompressed(&l.ctx, l.ref.Device, m.Body)
	l.Limiter.Messages(&l.ctx, &l.usage, 1)
	l.publish(&l.ctx, m, done)
}

func (l *link) publish(ctx context.Context, m ingest.Message, done func(error)) {
	t := l.telemetry()
	t.Bag, t.Body = m.Bag, m.Body
	l.node.Publish(ctx, t, func(err error) { done(IngestError(err)) })
}

// telemetry is what all messages of the session have in common.
func (l *link) telemetry() registry.Telemetry {
	return registry.Telemetry{
		DeviceID: l.ref.Device, ModuleID: l.ref.Module,
		Auth: l.proof.Load().auth, GenerationID: l.generation, ModelID: l.modelID.Value(),
	}
}

// Twin reads the twin on a new goroutine, because the caller is the connection's reader. The session
// limits the number of reads in progress.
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
	l.node.PatchReportedIf(&l.ctx, l.ref, patch, ifVersion, l.audit(), func(v int64, err error) { done(v, IngestError(err)) })
}

func (l *link) MethodResponse(rid string, status int, payload []byte) {
	l.node.MethodResponse(l.ref, rid, status, payload)
}

func (l *link) Ready(f ingest.Feature, on bool) { l.node.Ready(l.ref, l.ID(), f, on) }

func (l *link) Settle(lock string, o device.Outcome, done func(error)) {
	l.node.SettleDelivery(l.ref, l.ID(), lock, o, l.audit(), func(err error) { done(IngestError(err)) })
}

func (l *link) Close(_ ingest.Reason, will *ingest.Message) {
	if !l.ctx.end() {
		return
	}
	if will != nil {
		l.Will(*will)
	}
	id := l.ID()
	l.node.DetachWith(l.ref, id, l.expiry)
	l.node.RecordDisconnect(context.Background(), registry.Connection{Ref: l.ref, Session: id, Expiry: l.expiry, Audit: l.audit()})
}

func (l *link) Will(m ingest.Message) {
	l.publish(context.Background(), m, func(err error) {
		if err != nil {
			l.logger.Warn("cannot write a device's MQTT will message to the log; the will message may be lost", "device", l.ref.String(), "err", err)
		}
	})
}
