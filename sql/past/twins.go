package past

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// twinCache keeps the twin columns of senders for all workers of a query. When it is full, it keeps what it
// has: every file lists the devices in the same order, so evicting old entries would leave no hits at all.
type twinCache struct {
	load func(context.Context, device.Ref) ([]byte, error)

	mu      sync.Mutex
	columns map[device.Ref][]windows.Value
	room    int64 // in bytes
}

// twinEntryBytes is about the memory of an entry without its texts.
const twinEntryBytes = 256

// twinReader finds twin columns for one worker.
type twinReader struct {
	cache *twinCache
	paths [][]string

	sender  device.Ref // of the previous record, which is usually that of the next record too
	columns []windows.Value
}

func newTwinReader(cache *twinCache, paths [][]string) *twinReader {
	return &twinReader{cache: cache, paths: paths}
}

// find returns the twin columns of a sender, whose texts may be reused afterwards.
func (t *twinReader) find(ctx context.Context, sender device.Ref) ([]windows.Value, error) {
	if t.columns != nil && sender == t.sender {
		return t.columns, nil
	}
	c := t.cache
	t.sender = device.Ref{Device: strings.Clone(sender.Device), Module: strings.Clone(sender.Module)}
	c.mu.Lock()
	t.columns = c.columns[t.sender]
	c.mu.Unlock()
	if t.columns != nil {
		return t.columns, nil
	}
	var twin *device.Twin
	encoded, err := c.load(ctx, t.sender)
	if err == nil && len(encoded) > 0 {
		twin = new(device.Twin)
		err = twin.UnmarshalBinary(encoded)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the twin of the device %s: %w", sender.Device, err)
	}
	t.columns, _ = twinpath.Values(twin, t.paths)
	size := int64(twinEntryBytes + len(sender.Device) + len(sender.Module))
	for i := range t.columns {
		if v := &t.columns[i]; v.Kind() < windows.Record {
			size += int64(32 + sql.SizeOf(v))
		} else {
			size += int64(32 * sql.SizeOf(v)) // a member takes far more than its text
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if size <= c.room {
		c.columns[t.sender], c.room = t.columns, c.room-size
	}
	return t.columns, nil
}
