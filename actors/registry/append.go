package registry

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Submit appends a control record to the device log and calls done once: with
// the answer of the core that applied it, with the error of the append, or, when
// ctx has no deadline, with device.ErrUnavailable after RequestTimeout at most; the record
// may still be applied then. cancel forgets the request, so that done is not called later.
func (reg *Registry) Submit(ctx context.Context, kind, deviceID string, body []byte, headers []partition.Header, done func(partition.Reply)) (cancel func()) {
	body, err := reg.sealedBody(ctx, kind, deviceID, body, headers)
	if err != nil {
		done(partition.Reply{Err: err})
		return func() {}
	}
	_, bounded := ctx.Deadline()
	request, err := reg.pending.add(done, bounded)
	if err != nil {
		reg.metrics.busy.Inc()
		done(partition.Reply{Err: fmt.Errorf("this node already has %d pending requests; try again later%.0w", maxPendingRequests, err)})
		return func() {}
	}
	r := ControlRecord(reg.topics.DeviceLog, kind, deviceID, body, headers)
	r.Headers = append(r.Headers, eventlog.Header{Key: device.HeaderRequest, Value: []byte(request)})
	r.Headers = append(r.Headers, eventlog.Header{Key: device.HeaderRefusalList, Value: []byte(devices.RefusalListOf(headers))})
	if mayChangeTags(kind) {
		r.Headers = append(r.Headers, eventlog.Header{Key: device.HeaderTagHistory, Value: []byte("true")})
	}
	reg.append(ctx, r, func(err error) {
		if err == nil {
			if reg.group.Owners != nil {
				reg.pending.appended(request, r.Partition, r.Offset)
			}
			return
		}
		if done := reg.pending.take(request); done != nil {
			done(partition.Reply{Err: err})
		}
	})
	return func() { reg.pending.take(request) }
}

// Call is Submit for callers that wait for the reply.
func (reg *Registry) Call(ctx context.Context, kind, deviceID string, body []byte, headers []partition.Header) (partition.Reply, error) {
	ctx, stop := context.WithTimeout(ctx, RequestTimeout)
	defer stop()
	answer := make(chan partition.Reply, 1)
	cancel := reg.Submit(ctx, kind, deviceID, body, headers, func(r partition.Reply) { answer <- r })
	select {
	case r := <-answer:
		if r.Next > 0 {
			device.NoteChange(ctx, device.LogPosition{Partition: reg.PartitionOf(deviceID), Next: r.Next})
		}
		return r, r.Err
	case <-ctx.Done():
		cancel()
		return partition.Reply{}, fmt.Errorf("the hub did not confirm the '%s' request for device %s in time (device log partition %d is slow or unavailable); the request may still take effect, so check before you try again%.0w", kind, deviceID, reg.PartitionOf(deviceID), device.ErrUnavailable)
	}
}

// ControlRecord returns a control record of a device log. Its slice of headers has room for
// those that Submit and append add.
func ControlRecord(topic, kind, key string, body []byte, headers []partition.Header) *eventlog.Record {
	h := make([]eventlog.Header, len(headers), len(headers)+4)
	for i := range headers {
		h[i] = eventlog.Header(headers[i])
	}
	return &eventlog.Record{
		Topic: topic, Key: []byte(key), Value: body,
		Headers: append(h, eventlog.Header{Key: device.HeaderKind, Value: []byte(kind)}),
	}
}

// append adds a record to the device log; done runs after all in-sync replicas
// have it.
func (reg *Registry) append(ctx context.Context, r *eventlog.Record, done func(error)) {
	clock, stamp := reg.clockHeader()
	r.Headers = append(r.Headers, clock)
	r.Timestamp = stamp
	reg.appender.Append(ctx, r, func(_ *eventlog.Record, err error) {
		reg.noteAppend(ctx, err)
		done(err)
	})
}

// IsTelemetry reports whether a record of the device log holds telemetry. Only these records may
// wait for a shared sync, because a caller is waiting for the reply to most other records.
func IsTelemetry(r *eventlog.Record) bool {
	for _, h := range r.Headers {
		if h.Key == device.HeaderKind {
			return string(h.Value) == device.KindTelemetry
		}
	}
	return false
}

// clockHeader returns the header with the wall clock of this node, and the time that stands for
// the log's until that sets the timestamp.
func (reg *Registry) clockHeader() (eventlog.Header, time.Time) {
	now := reg.group.Clocks()
	return eventlog.Header{Key: device.HeaderClock, Value: strconv.AppendInt(nil, now.At.UnixMilli(), 10)}, now.Stamp
}

// noteAppend keeps whether appends succeed.
func (reg *Registry) noteAppend(ctx context.Context, err error) {
	switch {
	case err != nil && ctx.Err() == nil:
		reg.appendErr.Store(&err)
	case reg.appendErr.Load() != nil:
		reg.appendErr.Store(nil)
	}
}
