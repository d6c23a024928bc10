package registry

import (
	"context"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
)

// mayChangeTags reports whether records of a kind need [device.HeaderTagHistory].
func mayChangeTags(kind string) bool {
	return kind == device.KindTwin || kind == device.KindJobStep || kind == device.KindDelete
}

// Remains returns the binary twin with the earlier tags of a deleted device or module, or nil.
func (reg *Registry) Remains(ctx context.Context, ref device.Ref) ([]byte, error) {
	encoded, err := Ask(ctx, reg, reg.PartitionOf(ref.Device), getRemains{ref})
	if len(encoded) == 0 {
		return nil, err
	}
	return encoded, err
}

// ExpireRemains deletes the tags of the devices that were deleted before a time.
func (reg *Registry) ExpireRemains(ctx context.Context, before time.Time) error {
	body := strconv.AppendInt(nil, before.UnixMilli(), 10)
	headers := devices.AuditHeaders(device.Audit{Actor: "hub"})

	return fanout.Each(ctx, reg.Partitions(), func(ctx context.Context, p int32) error {
		more, err := Ask(ctx, reg, p, hasOldRemains{before})
		for more && err == nil {
			reply, failure := reg.Call(ctx, devices.KindExpire, KeyIn("/remains", p, reg.Partitions()), body, headers)
			more, err = reply.Version == devices.MaxExpired, failure
		}
		return err
	})
}

type getRemains struct{ Ref device.Ref }

func (q getRemains) Serve(c *devices.Core) ([]byte, error) { return c.Remains(q.Ref) }

type hasOldRemains struct{ Before time.Time }

func (q hasOldRemains) Serve(c *devices.Core) (bool, error) { return c.HasRemainsBefore(q.Before) }
