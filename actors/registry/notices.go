package registry

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/windows"
)

// notices are of one kind: feedback on commands, or that files came. They wait in the partition
// of their device until a service has read them.
type notices struct {
	kind string // of the records that lock and settle them
	// find names the device of a partition whose notice is next, or has the lock; "" for none.
	find func(ctx context.Context, p int32, now windows.Tick, lock string) (string, error)
	next *atomic.Int32 // the partition that is asked first
}

func (reg *Registry) feedback() notices {
	return notices{device.KindFeedback, func(ctx context.Context, p int32, now windows.Tick, lock string) (string, error) {
		return Ask(ctx, reg, p, findFeedback{now, lock})
	}, &reg.feedbackNext}
}

func (reg *Registry) files() notices {
	return notices{device.KindFiles, func(ctx context.Context, p int32, now windows.Tick, lock string) (string, error) {
		return Ask(ctx, reg, p, findFile{now, lock})
	}, &reg.filesNext}
}

// ReceiveFeedback locks the oldest feedback of the first partition that has any;
// nil when there is none.
func (reg *Registry) ReceiveFeedback(ctx context.Context, a device.Audit) (*device.FeedbackBatch, error) {
	r, err := reg.receive(ctx, reg.feedback(), a, func(r *partition.Reply) bool { return r.Feedback != nil })
	return r.Feedback, err
}

// SettleFeedback ends the lock of a batch: it is done with, or it shall be read
// again. The error wraps device.ErrLockLost when the lock is not in force, and
// device.ErrUnavailable when a partition that may have it can't be asked now.
func (reg *Registry) SettleFeedback(ctx context.Context, lock string, o device.Outcome, a device.Audit) error {
	return reg.settle(ctx, reg.feedback(), lock, o, a)
}

// NotifyFile tells services that a device has uploaded a file, for at most so long. It returns
// when the log has the notice.
func (reg *Registry) NotifyFile(ctx context.Context, n device.FileNotice, ttl time.Duration, a device.Audit) error {
	b, err := n.AppendBinary(nil)
	if err != nil {
		return err
	}
	_, err = reg.Call(ctx, device.KindFile, n.DeviceID, b, devices.FileHeaders(a, ttl))
	return err
}

// ReceiveFile locks the oldest notice of a file of the first partition that has any; nil when
// there is none.
func (reg *Registry) ReceiveFile(ctx context.Context, a device.Audit) (*device.FileDelivery, error) {
	r, err := reg.receive(ctx, reg.files(), a, func(r *partition.Reply) bool { return r.File != nil })
	return r.File, err
}

// SettleFile ends the lock of a notice as SettleFeedback does.
func (reg *Registry) SettleFile(ctx context.Context, lock string, o device.Outcome, a device.Audit) error {
	return reg.settle(ctx, reg.files(), lock, o, a)
}

// search yields what q.find returns for each partition, beginning with the partition first.
func (reg *Registry) search(ctx context.Context, q notices, first int32, now windows.Tick, lock string) iter.Seq2[string, error] {
	return fanout.InOrder(ctx, reg.Partitions(), fanout.Width, func(ctx context.Context, i int32) (string, error) {
		return q.find(ctx, (first+i)%reg.Partitions(), now, lock)
	})
}

// receive locks what waits in the first partition that has any. The search begins behind the
// partition that answered last, so that none is passed over for long. A partition that can't be
// asked now holds up nothing of the others; its error is returned when they have none.
func (reg *Registry) receive(ctx context.Context, q notices, a device.Audit, got func(*partition.Reply) bool) (partition.Reply, error) {
	var unasked error
	for id, err := range reg.search(ctx, q, q.next.Load(), reg.StampTick(), "") {
		if errors.Is(err, device.ErrUnavailable) && ctx.Err() == nil {
			unasked = err
			continue
		}
		if err != nil {
			return partition.Reply{}, err
		}
		if id == "" {
			continue
		}
		r, err := reg.Call(ctx, q.kind, id, nil, devices.AuditHeaders(a))
		if err != nil || got(&r) {
			q.next.Store(reg.PartitionOf(id) + 1)
			return r, err
		}
	}
	return partition.Reply{}, unasked
}

func (reg *Registry) settle(ctx context.Context, q notices, lock string, o device.Outcome, a device.Audit) error {
	var unasked error
	// Most locks are settled right after this node has handed them out.
	last := q.next.Load() + reg.Partitions() - 1
	for id, err := range reg.search(ctx, q, last, 0, lock) {
		if errors.Is(err, device.ErrUnavailable) && ctx.Err() == nil {
			unasked = err
			continue
		}
		if err != nil {
			return err
		}
		if id != "" {
			_, err := reg.Call(ctx, q.kind, id, nil, devices.SettleHeaders(devices.AuditHeaders(a), lock, o))
			return err
		}
	}
	if unasked != nil {
		return unasked
	}
	return fmt.Errorf("%w: %.64q", device.ErrLockLost, lock)
}
