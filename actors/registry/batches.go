package registry

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/persistence/eventlog"
)

// batchKeys begins the keys of the records of the kind device.KindBatch.
const batchKeys = "/batches"

// Forwarded is a message of an edge gateway's batch on its way to the log.
type Forwarded struct {
	Telemetry
	Place devices.BatchPlace
	// A message with a Reason goes to the dead-letter topic. Its record is in the gateway's partition,
	// and is no telemetry of the device that it names.
	Reason, Detail string
}

// AppendForwarded appends messages of a gateway, in their order within each partition. Even if ctx
// ends, it returns only when the log has acknowledged or given up on each message. After an error,
// any of the messages may be in the log.
func (reg *Registry) AppendForwarded(ctx context.Context, gateway string, messages []Forwarded) error {
	clock, stamp := reg.clockHeader()
	via := eventlog.Header{Key: device.HeaderGateway, Value: []byte(gateway)}
	var refusedKey string
	byPartition := map[int32][]eventlog.Record{}
	for i := range messages {
		m := &messages[i]
		var r eventlog.Record
		if m.Reason == "" {
			m.Channel = Relay
			h, err := reg.appendReadings(ctx, appendHeaders(make([]eventlog.Header, 0, telemetryHeaders+2), &m.Telemetry), &m.Telemetry)
			if err != nil {
				return err
			}
			h = append(h, via, eventlog.Header{Key: device.HeaderBatch, Value: m.Place.AppendText(make([]byte, 0, 56))})
			r = eventlog.Record{Topic: reg.topics.DeviceLog, Key: []byte(m.DeviceID), Value: m.Body, Headers: h}
		} else {
			if refusedKey == "" {
				refusedKey = reg.KeyIn(batchKeys, reg.PartitionOf(gateway))
			}
			r = *ControlRecord(reg.topics.DeviceLog, device.KindBatch, refusedKey, m.Body, devices.RefusedHeaders(gateway, m.Place, m.DeviceID, m.Reason, m.Detail))
		}
		r.Headers, r.Timestamp = append(r.Headers, clock), stamp
		p := eventlog.Partition(r.Key, reg.Partitions())
		byPartition[p] = append(byPartition[p], r)
	}
	results := make(chan error, len(byPartition))
	for _, records := range byPartition {
		reg.appender.AppendAll(ctx, records, func(err error) { results <- err })
	}
	var failed error
	for range byPartition {
		if err := <-results; err != nil {
			failed = err
		}
	}
	reg.noteAppend(ctx, failed)
	return failed
}

// AppliedOfBatch asks the cores of partitions which messages of a gateway's batch they have applied. The
// question is a record, so the result covers everything that the log had acknowledged before the call.
func (reg *Registry) AppliedOfBatch(ctx context.Context, gateway string, batch uint64, partitions []int32) (map[devices.BatchItem]bool, error) {
	var mu sync.Mutex // guards applied
	applied := map[devices.BatchItem]bool{}
	err := fanout.Each(ctx, int32(len(partitions)), func(ctx context.Context, i int32) error {
		reply, err := reg.Call(ctx, device.KindBatch, reg.KeyIn(batchKeys, partitions[i]), nil, devices.AskBatchHeaders(gateway, batch))
		if err != nil {
			return err
		}
		items, err := devices.DecodeBatchItems(reply.Stored)
		mu.Lock()
		defer mu.Unlock()
		for _, item := range items {
			applied[item] = true
		}
		return err
	})
	return applied, err
}

// Sender is what decides whether a gateway may forward the messages of a device or module.
type Sender struct {
	Generation string // empty if the device or module does not exist
	// The other fields are those of the device, also for a module.
	DeviceExists, Disabled, IoTEdge bool
	Scope                           string // of an edge device
	ParentScopes                    []string
	StatusUpdated                   time.Time // zero if the status never changed
	LastDeletion                    time.Time // of an earlier device with the ID; zero if there was none
}

// sendersPerRequest keeps a request from holding up its core for long.
const sendersPerRequest = 256

// Senders looks up devices and modules with valid IDs, with few requests to each partition.
func (reg *Registry) Senders(ctx context.Context, refs []device.Ref) (map[device.Ref]Sender, error) {
	byPartition := map[int32][]device.Ref{}
	for _, ref := range refs {
		p := reg.PartitionOf(ref.Device)
		byPartition[p] = append(byPartition[p], ref)
	}
	var mu sync.Mutex // guards senders
	senders := make(map[device.Ref]Sender, len(refs))
	err := fanout.Each(ctx, reg.Partitions(), func(ctx context.Context, p int32) error {
		for part := range slices.Chunk(byPartition[p], sendersPerRequest) {
			found, err := Ask(ctx, reg, p, getSenders{part})
			if err != nil {
				return err
			}
			mu.Lock()
			for i, s := range found {
				senders[part[i]] = s
			}
			mu.Unlock()
		}
		return nil
	})
	return senders, err
}

type getSenders struct{ Refs []device.Ref }

func (q getSenders) Serve(c *devices.Core) ([]Sender, error) {
	senders := make([]Sender, len(q.Refs))
	for i, ref := range q.Refs {
		d, err := c.Get(device.Ref{Device: ref.Device})
		if d != nil {
			senders[i] = Sender{
				DeviceExists: true, Disabled: d.Identity.Status != device.Enabled, StatusUpdated: d.Identity.StatusUpdated,
				IoTEdge: d.Identity.IoTEdge, Scope: d.Identity.DeviceScope, ParentScopes: d.Identity.Scopes(),
			}
			senders[i].LastDeletion, err = c.LastDeletion(ref.Device)
		}
		if d != nil && err == nil {
			d, err = c.Get(ref)
		}
		if err != nil {
			return nil, err
		}
		if d != nil {
			senders[i].Generation = d.Identity.GenerationID
		}
	}
	return senders, nil
}

type getLatestBatches struct{ After string }

func (q getLatestBatches) Serve(c *devices.Core) ([]devices.LatestBatch, error) {
	return c.LatestBatches(q.After, sendersPerRequest)
}

// ForgetDeletedGateways deletes what the cores of this process remember of the batches of deleted
// gateways, and returns how many memories it has deleted. A core cannot do that by itself, because the
// gateway may belong to any partition.
func (reg *Registry) ForgetDeletedGateways(ctx context.Context) (forgotten int, err error) {
	for p := range reg.Partitions() {
		if owners := reg.group.Owners; owners != nil && !owners.Here(p) {
			continue
		}
		for after := ""; ; {
			page, err := Ask(ctx, reg, p, getLatestBatches{after})
			if err != nil {
				return forgotten, err
			}
			if len(page) == 0 {
				break
			}
			n, err := reg.forgetDeleted(ctx, p, page)
			if forgotten += n; err != nil {
				return forgotten, err
			}
			after = page[len(page)-1].Gateway
		}
	}
	return forgotten, nil
}

func (reg *Registry) forgetDeleted(ctx context.Context, p int32, page []devices.LatestBatch) (forgotten int, err error) {
	refs := make([]device.Ref, len(page))
	for i, g := range page {
		refs[i].Device = g.Gateway
	}
	senders, err := reg.Senders(ctx, refs)
	if err != nil {
		return 0, err
	}
	for i, g := range page {
		if senders[refs[i]].DeviceExists {
			continue
		}
		if _, err := reg.Call(ctx, device.KindBatch, reg.KeyIn(batchKeys, p), nil, devices.ForgetBatchesHeaders(g)); err != nil {
			return forgotten, err
		}
		forgotten++
	}
	return forgotten, nil
}
