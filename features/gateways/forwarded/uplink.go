package forwarded

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/edgebatch"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

// Uplink is a link on which a gateway sends batches, one at a time.
//
// # Steps for a repeat
//
//  1. End the gateway's other uplinks, on all nodes, and wait until their appends have settled or their
//     node is gone.
//  2. Ask the cores which messages of the batch they have applied. The question is a record, so it
//     follows those appends in the log.
//  3. Append the other messages.
//
// # Invariants
//
//   - An uplink is registered before the gateway can send on it, so step 1 finds every earlier attempt.
//   - An uplink that has ended begins no batch, and it counts as settled only when the log has
//     acknowledged or given up on all its appends.
//   - A repeat is an ordinary attempt for the next repeat. If two attempts overlap, each ends the other in
//     step 1, so at most one of them reaches step 3.
//   - A part of a batch is appended only after the log has acknowledged the part before. So a failure
//     leaves no gap that a repeat would fill out of order.
//
// Why not append everything and let the devices cores drop repeats: the pipelines cores and other
// readers of the log would each need the same memory.
type Uplink struct {
	receiver *Receiver
	gateway  string
	listener string
	remote   netip.AddrPort
	ctx      context.Context // ends with the uplink
	cancel   context.CancelFunc
	idle     chan struct{} // closed when the current batch has settled; nil without a batch

	usage map[device.Ref]*admission.Usage // of the rate limits; belongs to the current batch
}

const (
	// settleTimeout bounds step 1. It exceeds the 30 s for which a node retries an append.
	settleTimeout = 45 * time.Second
	// lastRequestWait is how long a log that is responding gets to read the last request of a node
	// that is gone. It also covers the time until a node behind a network cut is heard through the log.
	lastRequestWait = 2 * time.Second
	// maxUsages bounds the senders whose rates an uplink counts.
	maxUsages = 2 * edgebatch.MaxMessages
	// decodedOverhead is about the memory that a message takes on its way to the log, beside its bytes.
	decodedOverhead = 512
)

var (
	errEnded    = fmt.Errorf("the hub stopped processing a batch of messages from an edge gateway, because the gateway disconnected or reconnected; the gateway will send the batch again%.0w", ingest.ErrClosed)
	errOverlaps = fmt.Errorf("%w: the gateway must wait for the hub to acknowledge a message batch before sending the next batch", ingest.ErrInvalid)
)

// Close ends the uplink. Appends that are in flight go on.
func (u *Uplink) Close() {
	r := u.receiver
	r.mu.Lock()
	defer r.mu.Unlock()
	u.cancel()
	r.pruneLocked(u.gateway)
}

// Take appends the messages of an encoded batch, and returns when the log has them all. After an error,
// some messages may be in the log, and the gateway must repeat the batch.
func (u *Uplink) Take(payload []byte) (edgebatch.Answer, error) {
	m := u.receiver.metrics
	m.bytes.Add(float64(len(payload)))
	answer, err := u.take(payload)
	switch {
	case err == nil:
		m.taken.Inc()
	case errors.Is(err, edgebatch.ErrInvalid):
		m.invalid.Inc()
		err = fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
		u.refused(u.gateway, "batch", err)
	default:
		m.failed.Inc()
		u.receiver.o.Logger.Info("cannot take a batch from an edge gateway; the gateway will repeat it", "gateway", u.gateway, "err", err)
	}
	return answer, admission.IngestError(err)
}

func (u *Uplink) take(payload []byte) (answer edgebatch.Answer, err error) {
	r := u.receiver
	header, err := edgebatch.ReadHeader(payload)
	if err != nil {
		return answer, err
	}
	if err := u.begin(); err != nil {
		return answer, err
	}
	defer u.finish()
	self, err := u.identity()
	if err != nil {
		return answer, err
	}
	confirmed := true
	if header.Repeat {
		r.metrics.repeats.Inc()
		if confirmed, err = u.endOthers(); err != nil {
			return answer, err
		}
	}
	batch, lease, err := u.decode(payload, header.Size)
	if err != nil {
		return answer, err
	}
	defer lease.Release()
	messages, err := u.judge(batch, self)
	if err == nil && batch.Repeat {
		messages, err = u.lacking(batch.ID, messages, confirmed)
	}
	if err != nil {
		return answer, err
	}
	answer = edgebatch.Answer{ID: batch.ID, Known: len(batch.Messages) - len(messages)}
	r.metrics.known.Add(float64(answer.Known))
	err = u.append(messages, &answer)
	return answer, err
}

// decode waits for memory and decodes a batch. The caller must release the lease.
func (u *Uplink) decode(payload []byte, size int) (*edgebatch.Batch, *share.Lease, error) {
	r := u.receiver
	most := int64(size + decodedOverhead*edgebatch.MaxMessages)
	if room := r.room.Usage(0); room.Used+most > room.Size {
		r.metrics.delayed.Inc()
	}
	lease, err := r.room.Wait(u.ctx, share.Device(u.gateway), most)
	if err != nil {
		return nil, nil, errEnded // a gateway has one batch at a time, so only the link's end stops the wait
	}
	batch, err := edgebatch.Decode(payload)
	if err != nil {
		lease.Release()
		return nil, nil, err
	}
	lease.Shrink(int64(decodedOverhead * (edgebatch.MaxMessages - len(batch.Messages))))
	return batch, lease, nil
}

// begin marks the uplink as busy. It first waits for the gateway's earlier uplinks on this node, also
// before a batch that is no repeat: a gateway that reconnects quickly cannot pile up batches that way.
func (u *Uplink) begin() error {
	r := u.receiver
	for {
		r.mu.Lock()
		var busy []<-chan struct{}
		var err error
		if u.ctx.Err() != nil {
			err = errEnded
		} else if u.idle != nil {
			err = errOverlaps
		} else if busy = r.endLocked(u.gateway, u); len(busy) == 0 {
			u.idle = make(chan struct{})
		}
		r.mu.Unlock()
		if len(busy) == 0 {
			return err
		}
		awaitAll(u.ctx, busy)
	}
}

func (u *Uplink) finish() {
	r := u.receiver
	r.mu.Lock()
	defer r.mu.Unlock()
	close(u.idle)
	u.idle = nil
	r.pruneLocked(u.gateway)
}

// endOthers is step 1 for the other nodes. It reports whether all of them have confirmed it.
func (u *Uplink) endOthers() (confirmed bool, err error) {
	ctx, cancel := context.WithTimeout(u.ctx, settleTimeout)
	defer cancel()
	return u.receiver.o.Node.EndUplinksElsewhere(ctx, u.gateway)
}

// lacking is step 2. It returns the messages that no earlier attempt has appended.
//
// A node that is gone cannot confirm step 1. If the log has stalled, that node's last request may still
// wait in a socket, and the question could overtake it. The first answer then only shows that the log is
// responding, and the question is asked again a little later.
func (u *Uplink) lacking(batch edgebatch.ID, messages []message, confirmed bool) ([]message, error) {
	messages, err := u.ask(batch, messages)
	if err != nil || confirmed || len(messages) == 0 {
		return messages, err
	}
	if !pause.For(u.ctx, lastRequestWait) {
		return nil, errEnded
	}
	if _, err := u.endOthers(); err != nil {
		return nil, err
	}
	return u.ask(batch, messages)
}

// ask returns the messages that the cores have not applied. An earlier attempt may have judged a message
// differently, so both its sender's partition and the gateway's partition are asked.
func (u *Uplink) ask(batch edgebatch.ID, messages []message) ([]message, error) {
	o := &u.receiver.o
	partitions := []int32{o.Node.PartitionOf(u.gateway)}
	for i := range messages {
		if p := o.Node.PartitionOf(messages[i].DeviceID); p >= 0 && !slices.Contains(partitions, p) {
			partitions = append(partitions, p)
		}
	}
	// Questions are records too, so they count against the gateway's rate.
	o.Limiter.Messages(u.ctx, u.usageOf(device.Ref{Device: u.gateway}), min(len(partitions), o.Limiter.PartSize()))
	applied, err := o.Node.AppliedOfBatch(u.ctx, u.gateway, uint64(batch), partitions)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(messages, func(m message) bool { return applied[m.Place.BatchItem] }), nil
}

// append is step 3. Each part waits for the rate limits as if its senders were connected to the hub.
func (u *Uplink) append(messages []message, answer *edgebatch.Answer) error {
	r := u.receiver
	for part := range admission.Parts(u.ctx, r.o.Limiter, messages, func(m *message) (device.Ref, []byte) { return m.payer, m.Body }) {
		records, counts, refused := make([]registry.Forwarded, len(part)), map[device.Ref]int{}, 0
		for i := range part {
			records[i] = part[i].Forwarded
			counts[part[i].payer]++
			if part[i].Reason != "" {
				refused++
			}
		}
		for payer, n := range counts {
			if u.ctx.Err() == nil {
				r.o.Limiter.Messages(u.ctx, u.usageOf(payer), n)
			}
		}
		if u.ctx.Err() != nil {
			return errEnded
		}
		if err := r.o.Node.AppendForwarded(u.ctx, u.gateway, records); err != nil {
			return err
		}
		answer.Appended, answer.Refused = answer.Appended+len(part)-refused, answer.Refused+refused
		r.metrics.appended.Add(float64(len(part) - refused))
		r.metrics.refused.Add(float64(refused))
	}
	u.listRefused(messages)
	return nil
}

func (u *Uplink) usageOf(payer device.Ref) *admission.Usage {
	if u.usage[payer] == nil {
		if len(u.usage) >= maxUsages {
			clear(u.usage)
		}
		u.usage[payer] = &admission.Usage{}
	}
	return u.usage[payer]
}
