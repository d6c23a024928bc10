package registry

import (
	"context"
	"fmt"
	"reflect"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/invariants"
)

// Request reads from the core of a partition. The request and its response R are plain
// data, so the two need not be in one process: see package wire and [RequestOf].
type Request[R any] interface {
	// Serve is called on the goroutine of the core.
	Serve(c *devices.Core) (R, error)
}

// RequestType is a type of request that other processes may send.
type RequestType struct {
	wire.Type
	of    reflect.Type
	serve func(*devices.Core, any) (any, error)
}

// RequestOf names a type of request, as [wire.Of] does.
func RequestOf[Q Request[R], R any](name string) RequestType {
	return RequestType{wire.Of[Q](name), reflect.TypeFor[Q](), func(c *devices.Core, q any) (any, error) { return q.(Q).Serve(c) }}
}

// response is the answer to a request of another process.
type response struct {
	Value []byte // of the type that the request names
	Next  int64  // position of the core
	Err   *wire.Error
}

// Ask sends a request to the core of a partition. The errors are those of the request,
// device.ErrBusy and device.ErrUnavailable.
func Ask[R any](ctx context.Context, reg *Registry, p int32, q Request[R]) (R, error) {
	r, _, err := ask(ctx, reg, p, q)
	return r, err
}

// AskAll sends a request to the cores of all partitions, and returns their responses by partition, or
// the first error.
func AskAll[R any](ctx context.Context, reg *Registry, q Request[R]) ([]R, error) {
	return fanout.Collect(ctx, reg.Partitions(), func(ctx context.Context, p int32) (R, error) { return Ask(ctx, reg, p, q) })
}

// Read is Ask for what a client gets to see: it notes the log position of the core in ctx.
func Read[R any](ctx context.Context, reg *Registry, p int32, q Request[R]) (R, error) {
	r, next, err := ask(ctx, reg, p, q)
	if next >= 0 {
		device.NotePosition(ctx, device.LogPosition{Partition: p, Next: next})
	}
	return r, err
}

// ReadDevice is Read from the core that owns an id.
func ReadDevice[R any](ctx context.Context, reg *Registry, deviceID string, q Request[R]) (r R, err error) {
	p := reg.PartitionOf(deviceID)
	if p < 0 {
		return r, device.ErrUnavailable
	}
	return Read(ctx, reg, p, q)
}

// ask returns the position of the core as well, -1 if the core was not reached.
func ask[R any](ctx context.Context, reg *Registry, p int32, q Request[R]) (r R, next int64, err error) {
	owners := reg.group.Owners
	if !invariants.Enabled() && (owners == nil || owners.Here(p)) {
		if e := reg.hosts[p].Do(ctx, func(c host.Core) {
			core := c.(*devicesCore).Core
			r, err = q.Serve(core)
			next = core.Position()
		}); e != nil {
			return r, -1, e
		}
		return r, next, err
	}
	var answer any
	if owners == nil || owners.Here(p) {
		var m any
		if m, err = reg.options.Codec.Copy(q); err == nil {
			answer, err = reg.Answer(ctx, p, m)
		}
	} else {
		answer, err = owners.Ask(ctx, p, q)
	}
	if err != nil {
		return r, -1, err
	}
	a, ok := answer.(*response)
	if !ok {
		return r, -1, fmt.Errorf("internal error: the node that processes partition %d sent a response of the unexpected type %T: %w", p, answer, device.ErrUnavailable)
	}
	if a.Err != nil {
		return r, a.Next, reg.options.Codec.Unpack(a.Err)
	}
	return r, a.Next, reg.options.Codec.DecodeValue(a.Value, &r)
}

// Answer serves a request that came from another process. The error says that the core was
// not reached; those of the request are in the answer.
func (reg *Registry) Answer(ctx context.Context, p int32, q any) (any, error) {
	if w, ok := q.(*awaitNotice); ok && p >= 0 && p < reg.Partitions() {
		found, err := reg.noticeAt(ctx, p, w.Kind)
		return &noticeAwaited{found}, err
	}
	serve := reg.serve[reflect.TypeOf(q)]
	if serve == nil || p < 0 || p >= reg.Partitions() {
		return nil, fmt.Errorf("%w: unexpected request type %T for partition %d; check that all nodes run the same version", device.ErrArgument, q, p)
	}
	var value any
	var failed error
	a := &response{}
	if err := reg.hosts[p].Do(ctx, func(c host.Core) {
		core := c.(*devicesCore).Core
		value, failed = serve(core, q)
		a.Next = core.Position()
	}); err != nil {
		return nil, err
	}
	if a.Err = reg.options.Codec.Pack(failed); failed != nil {
		return a, nil
	}
	var err error
	a.Value, err = reg.options.Codec.EncodeValue(value)
	return a, err
}
