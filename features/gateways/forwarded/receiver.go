package forwarded

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// Node is what a Receiver needs of an *actors.Node.
type Node interface {
	PartitionOf(deviceID string) int32
	Senders(ctx context.Context, refs []device.Ref) (map[device.Ref]registry.Sender, error)
	AppendForwarded(ctx context.Context, gateway string, messages []registry.Forwarded) error
	EndUplinksElsewhere(ctx context.Context, gateway string) (confirmed bool, err error)
	AppliedOfBatch(ctx context.Context, gateway string, batch uint64, partitions []int32) (map[devices.BatchItem]bool, error)
	ForgetDeletedGateways(ctx context.Context) (forgotten int, err error)
}

// Options configure a Receiver. Node and Limiter are required.
type Options struct {
	Node       Node
	Limiter    *admission.Limiter
	Refused    func(ingest.Refusal)  // is told of each sender whose messages are refused; may be nil, must not block
	Pools      *share.Registry       // lists the shared limits; may be nil
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil registers nothing
}

const (
	// maxDecoded bounds the bytes that a node holds of decoded batches. More batches wait.
	maxDecoded = 64 << 20
	// forgetEvery is how often the cores forget the batches of deleted gateways.
	forgetEvery = time.Hour
)

// Receiver takes the batches that gateways send to this node. It is safe for concurrent use.
type Receiver struct {
	o       Options
	metrics *metrics
	room    *share.Pool

	mu sync.Mutex // guards uplinks, and Uplink.idle
	// uplinks has each gateway's open uplink, and its ended uplinks whose appends have not settled.
	uplinks map[string][]*Uplink
}

// New returns a Receiver.
func New(o Options) *Receiver {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Refused == nil {
		o.Refused = func(ingest.Refusal) {}
	}
	room := o.Pools.New(share.Options{Name: "gateway-batches", What: "batches from gateways", Bytes: true,
		Size: maxDecoded, Largest: edgebatch.MaxPayload + decodedOverhead*edgebatch.MaxMessages})
	return &Receiver{o: o, metrics: newMetrics(o.Registerer), room: room, uplinks: map[string][]*Uplink{}}
}

// Open begins an uplink of a gateway that has signed in, and ends the gateway's earlier uplinks on this
// node. The gateway must not be able to send on the link before Open has returned. ended is called once,
// on another goroutine, when the uplink ends.
func (r *Receiver) Open(gatewayID, listener string, remote netip.AddrPort, ended func()) *Uplink {
	u := &Uplink{receiver: r, gateway: gatewayID, listener: listener, remote: remote, usage: map[device.Ref]*admission.Usage{}}
	u.ctx, u.cancel = context.WithCancel(context.Background())
	context.AfterFunc(u.ctx, ended)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endLocked(gatewayID, nil)
	r.uplinks[gatewayID] = append(r.uplinks[gatewayID], u)
	return u
}

// EndUplinks ends the uplinks of a gateway on this node, and reports whether their appends have settled
// before ctx ended. It is an actors.EndUplinks.
func (r *Receiver) EndUplinks(ctx context.Context, gatewayID string) (settled bool) {
	r.mu.Lock()
	busy := r.endLocked(gatewayID, nil)
	r.mu.Unlock()
	return awaitAll(ctx, busy)
}

// endLocked ends the uplinks of a gateway, all but keep, and returns a channel for each of them that is
// still working on a batch. r.mu must be held.
func (r *Receiver) endLocked(gatewayID string, keep *Uplink) (busy []<-chan struct{}) {
	for _, u := range r.uplinks[gatewayID] {
		if u == keep {
			continue
		}
		if u.cancel(); u.idle != nil {
			busy = append(busy, u.idle)
		}
	}
	r.pruneLocked(gatewayID)
	return busy
}

// pruneLocked removes the uplinks of a gateway that have ended and settled. r.mu must be held.
func (r *Receiver) pruneLocked(gatewayID string) {
	left := slices.DeleteFunc(r.uplinks[gatewayID], func(u *Uplink) bool { return u.idle == nil && u.ctx.Err() != nil })
	if r.uplinks[gatewayID] = left; len(left) == 0 {
		delete(r.uplinks, gatewayID)
	}
}

// awaitAll reports whether all channels were closed before ctx ended.
func awaitAll(ctx context.Context, all []<-chan struct{}) bool {
	for _, c := range all {
		select {
		case <-c:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// Run has the cores of this node forget the batches of deleted gateways, until ctx ends.
func (r *Receiver) Run(ctx context.Context) {
	for pause.For(ctx, forgetEvery) {
		if _, err := r.o.Node.ForgetDeletedGateways(ctx); err != nil && ctx.Err() == nil {
			r.o.Logger.Warn("cannot clean up after deleted edge gateways; retrying in an hour", "err", err)
		}
	}
}
