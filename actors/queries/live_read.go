package queries

import (
	"context"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device/query"
)

// scanned are rows that a scan has found.
type scanned struct {
	foundRows
	unreadable error // why a stored twin can't be read
}

// do returns the changes that were collected before the core read the next rows, if any are
// asked for.
func (f *liveFeed) do(ctx context.Context, scan *findRows) (b liveBatch, found scanned, err error) {
	if f.away {
		return f.askOwner(ctx, scan)
	}
	err = f.live.registry.Do(ctx, f.partition, func(c *devices.Core) {
		f.mu.Lock()
		f.attendLocked(c)
		b = f.own.take()
		f.mu.Unlock()
		if scan != nil {
			found.foundRows, found.unreadable = scan.Serve(c)
		}
	})
	return b, found, err
}

// attendLocked gives the buffers all that the core has changed.
func (f *liveFeed) attendLocked(c *devices.Core) {
	if !c.Watching() {
		f.watchLocked(c)
	}
	f.collectLocked(c)
}

// slice scans the next rows for a part. It is false when the partition has no core now.
func (f *liveFeed) slice(ctx context.Context, p *livePart) bool {
	from := p.after
	b, found, err := f.do(ctx, &findRows{Query: p.query.query, After: from, Limit: scanSlice, Bytes: maxFoundBytes, search: p.query.search})
	if err != nil {
		return false
	}
	f.evaluate(&b)
	if b.partial || b.missed && from != "" {
		return true // resync has started the scan again
	}
	if found.unreadable != nil {
		f.live.logger.Error("a live query cannot read a device twin; repair the twin or delete the device", "partition", f.partition, "err", found.unreadable)
		p.query.cut(CutFailed)
		return true
	}
	var events []query.Event
	for i, key := range found.Keys {
		events = p.removeSkipped(f, key, false, b.position, events)
		kind := query.Added
		if p.resuming {
			kind = query.Ready // no event
		}
		events = p.upsert(f, key, found.Rows[i], b.position, kind, events)
		if len(p.known) > 0 && p.known[0] == key {
			p.known = p.known[1:]
		}
	}
	if found.More {
		events = p.removeSkipped(f, found.After, true, b.position, events)
		p.after = found.After
	} else {
		for len(p.known) > 0 {
			events = p.remove(f, p.known[0], b.position, events)
			p.known = p.known[1:]
		}
		p.reading, p.resuming, p.after, p.known, p.devices = false, false, "", nil, nil
	}
	p.query.push(f.partition, events, b.position, !p.reading, true)
	return true
}

// attach closes attached: from now on the part misses no change.
func (f *liveFeed) attach(ctx context.Context, p *livePart) {
	if p.isAttached {
		return
	}
	b, _, err := f.do(ctx, nil)
	if err != nil {
		return
	}
	f.evaluate(&b)
	p.isAttached = true
	close(p.attached)
}

// liveRelease starts the scan of a part that was blocked.
type liveRelease struct {
	part    *livePart
	changed map[string]bool
	resume  bool
}

// release starts the scan of a blocked part. With resume there are events only for the keys
// in changed and for those that change from now on.
func (f *liveFeed) release(p *livePart, changed map[string]bool, resume bool) {
	f.mu.Lock()
	f.released = append(f.released, liveRelease{p, changed, resume})
	f.mu.Unlock()
	f.signal()
}

func (r *liveRelease) apply() {
	p := r.part
	p.blocked = false
	if !r.resume {
		p.query.reserveRows(-len(p.members))
		p.resuming, p.members, p.known = false, map[string]uint64{}, nil
		return
	}
	if p.modules {
		p.devices = r.changed
	}
	for _, key := range slices.Sorted(maps.Keys(r.changed)) {
		p.markChanged(key)
	}
}

// sum is a row's checksum, never 0.
func (f *liveFeed) sum(row []byte) uint64 { return max(1, maphash.Bytes(f.seed, row)) }
