package historyapi

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/outage"
)

const (
	// singleLookups is how many twins of a partition are fetched one by one. A query about a few
	// devices reads no other twins.
	singleLookups = 4
	twinPage      = 100
	twinTimeout   = 30 * time.Second
	// twinOverhead is about what a map entry takes beyond the bytes of its IDs and its twin.
	twinOverhead = 100
)

// twins provides $twin for one query. It is safe for concurrent use.
//
// In a cluster, each request for a twin goes to the node that owns the device's partition, which would
// be slow for a large fleet. History files are sorted by device, so a miss also fetches a page of the
// twins that follow. When the memory for twins is used up, further twins are fetched one by one and not
// kept. Evicting twins instead would fetch a whole page for each message of an unsorted part.
type twins struct {
	devices    Devices
	room       atomic.Int64 // bytes
	partitions []twinPartition
}

type twinPartition struct {
	// mu guards the following. It is held during a fetch, because the workers of a query tend to miss
	// the same twin at the same time.
	mu     sync.Mutex
	known  map[device.Ref][]byte // nil for a sender that does not exist
	misses int
}

func newTwins(devices Devices, memory int64) *twins {
	t := &twins{devices: devices, partitions: make([]twinPartition, devices.Partitions())}
	t.room.Store(memory)
	return t
}

// get returns the binary device.Twin of a sender, or nil if the sender does not exist.
func (t *twins) get(ctx context.Context, sender device.Ref) ([]byte, error) {
	if valid := sender.Valid() == nil; !valid { // any Kafka client can write a key
		return nil, nil
	}
	number := t.devices.PartitionOf(sender.Device)
	p := &t.partitions[number]
	p.mu.Lock()
	defer p.mu.Unlock()
	if twin, ok := p.known[sender]; ok {
		return twin, nil
	}
	ctx, cancel := context.WithTimeout(ctx, twinTimeout)
	defer cancel()
	ctx, release := outage.Bound(ctx)
	defer release()
	twin, err := t.fetch(ctx, sender)
	if p.misses++; err == nil && t.keep(p, sender, twin) && p.misses > singleLookups {
		err = t.readAhead(ctx, number, sender)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the twin of %s for the query: %w", sender, err)
	}
	return twin, nil
}

// getOrRemains is like get, but also returns what a deleted sender has left.
func (t *twins) getOrRemains(ctx context.Context, sender device.Ref) ([]byte, error) {
	twin, err := t.get(ctx, sender)
	if twin != nil || err != nil || sender.Valid() != nil {
		return twin, err
	}

	ctx, cancel := context.WithTimeout(ctx, twinTimeout)
	defer cancel()
	return t.devices.Remains(ctx, sender)
}

func (t *twins) fetch(ctx context.Context, sender device.Ref) ([]byte, error) {
	doc, err := t.devices.Twin(ctx, sender)
	switch {
	case isNotFound(err):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return doc.Twin.AppendBinary(nil)
}

// readAhead keeps the twins that follow a sender. The partition's lock must be held.
func (t *twins) readAhead(ctx context.Context, partition int32, after device.Ref) error {
	docs, err := t.devices.Documents(ctx, partition, after, twinPage)
	if err != nil {
		return err
	}
	for i := range docs {
		twin, err := docs[i].Twin.AppendBinary(nil)
		if err != nil || !t.keep(&t.partitions[partition], docs[i].Identity.Ref(), twin) {
			return err
		}
	}
	return nil
}

// keep stores a twin, and reports false if the memory is used up. It never replaces a twin, so that all
// messages of a device see the same version. The partition's lock must be held.
func (t *twins) keep(p *twinPartition, ref device.Ref, twin []byte) bool {
	if _, ok := p.known[ref]; ok {
		return true
	}
	if t.room.Add(-int64(len(ref.Device)+len(ref.Module)+cap(twin)+twinOverhead)) < 0 {
		return false
	}
	if p.known == nil {
		p.known = map[device.Ref][]byte{}
	}
	p.known[ref] = twin
	return true
}
