package twinfeed

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	stored "github.com/gemello/gemello/persistence/history"
)

// headTimeout is how long a lookup waits for a devices core that is behind.
const headTimeout = 30 * time.Second

// VersionsOptions configure [Versions].
type VersionsOptions struct {
	// Devices and Paths are the arguments of [stored.Twins].
	Devices []string
	Paths   [][]string
	// Full is the error of a lookup that would take more memory than MaxBytes.
	MaxBytes int64
	Full     error
	// Pace is called regularly while the history is read, and its error ends the lookup.
	Pace func(context.Context) error
	// Current returns a sender as it is now.
	Current func(context.Context, device.Ref) (device.Document, error)
}

// Versions finds the twins that past readings see, for one piece of a repair. It is safe for concurrent use.
//
// A [Feed] moves one table forward, but a repair asks in any order, because its files are sorted by device. So
// Versions loads the whole [epoch] that a lookup falls into, and keeps it. That takes little memory, because only
// the wanted devices count, a change of other members than the query's makes no version, and twins with equal
// columns share their bytes.
//
// Where the history is missing, a live pipeline takes the next twin. Versions does so only if that twin has not
// changed since the reading, because a repair must not replace a row on a guess.
type Versions struct {
	o          VersionsOptions
	log        *eventlog.Log
	topic      string
	deviceLog  string
	partitions int32
	awaitHead  func(context.Context, int32) (head, error)

	mu      sync.Mutex // guards the following, and is held while the log is read
	loaded  map[int32]*epochs
	twins   map[string][]byte // by the JSON of their columns
	created map[string]int64  // by device.Ref.Key, in Unix milliseconds; 0 if the sender does not exist
	bytes   int64
}

// NewVersions returns a Versions. It does no I/O.
func (k *Keeper) NewVersions(o VersionsOptions) *Versions {
	return &Versions{
		o: o, log: k.group.Log, topic: k.topic.Name, deviceLog: k.group.Topics.DeviceLog, partitions: k.group.Partitions, awaitHead: k.awaitHead,
		loaded: map[int32]*epochs{}, twins: map[string][]byte{}, created: map[string]int64{},
	}
}

// awaitHead returns a head that covers all records which a partition of the device log has now, unless the
// history is not being written.
func (k *Keeper) awaitHead(ctx context.Context, p int32) (head, error) {
	ctx, cancel := context.WithTimeout(ctx, headTimeout)
	defer cancel()
	log, err := k.group.Log.PartitionOffsets(ctx, k.group.Topics.DeviceLog, p)
	if err != nil {
		return head{}, err
	}
	for {
		h, moved, err := k.head(ctx, p)
		if !h.Running() {
			h.offset = max(h.offset, log.Stable)
		}
		inFirstSnapshot := h.Running() && h.Open == h.Start
		if err != nil || (h.offset >= log.Stable && !inFirstSnapshot) {
			return h, err
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return h, fmt.Errorf("the twin history of partition %d has not caught up with the messages: %w", p, ctx.Err())
		}
	}
}

// TwinAt is a [stored.TwinAt].
//
// A late or imported reading gets the twin of its arrival or import if punctual delivery was impossible, or would
// have found no history: that is, before the sender was created, and before the history first began.
func (v *Versions) TwinAt(ctx context.Context, r stored.TwinRequest) ([]byte, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	arrival := moment{axis: byOffset, at: r.Offset}
	if r.Imported != 0 {
		arrival = moment{axis: byTime, at: r.Imported}
	}
	all, err := v.epochsOf(ctx, eventlog.Partition([]byte(r.Sender.Device), v.partitions), arrival)
	if err != nil {
		return nil, err
	}
	if r.Late || r.Imported != 0 {
		// Columns that were never written do not prove that the sender existed at the event time.
		if f, _ := formerAt(all.former[r.Sender.Key()], point{noOffset, r.EventTime}); f != nil && f.written > 0 {
			return f.twin, nil
		}
	}
	twin, err := v.recorded(ctx, all, r, arrival)
	if errors.Is(err, stored.ErrTwinUnknown) {
		return v.unchanged(ctx, all, r)
	}
	return twin, err
}

// unchanged returns a [former] twin or the twin of the first snapshot after a reading, if the query's columns were
// last written before that reading.
func (v *Versions) unchanged(ctx context.Context, all *epochs, r stored.TwinRequest) ([]byte, error) {
	created, err := v.creationOf(ctx, r.Sender)
	if err != nil {
		return nil, err
	}
	at, offset := r.Arrived, r.Offset
	if r.Imported != 0 {
		at, offset = r.Imported, noOffset
	}
	if (r.Late || r.Imported != 0) && r.EventTime >= created {
		at, offset = r.EventTime, noOffset
	}
	existed := at >= created && (created > 0 || offset != noOffset)
	f, sees := formerAt(all.former[r.Sender.Key()], point{offset, at})
	if f != nil && (f.written > 0 || existed) {
		return f.twin, nil
	}
	for next := at; at >= created; {
		e, err := v.epochAt(ctx, all, moment{axis: byTime, at: next})
		if err != nil {
			return nil, err
		}
		isLater := e.versions != nil && e.from[byTime] >= at
		if list := e.versions[r.Sender.Key()]; isLater && len(list) > 0 && list[0].written <= sees {
			return list[0].twin, nil
		}
		if isLater || e.to[byTime] <= next || e.to[byTime] == math.MaxInt64 {
			break
		}
		next = e.to[byTime]
	}
	return nil, stored.ErrTwinUnknown
}

// recorded returns the twin that the history has for a reading.
func (v *Versions) recorded(ctx context.Context, all *epochs, r stored.TwinRequest, arrival moment) ([]byte, error) {
	key := r.Sender.Key()
	if !r.Late && r.Imported == 0 {
		return v.find(ctx, all, key, arrival)
	}
	twin, err := v.find(ctx, all, key, moment{axis: byTime, at: r.EventTime})
	unknown := errors.Is(err, stored.ErrTwinUnknown)
	if twin != nil || (err != nil && !unknown) {
		return twin, err
	}
	twin, err = v.find(ctx, all, key, arrival)
	if err != nil || !unknown || r.EventTime < all.began {
		return twin, err
	}
	created, err := v.creationOf(ctx, r.Sender)
	unregistered := created == 0 && twin == nil
	if err != nil || unregistered || r.EventTime < created {
		return twin, err
	}
	return nil, stored.ErrTwinUnknown
}

// epochsOf returns what is loaded of a partition. It starts over for a message that has arrived since.
func (v *Versions) epochsOf(ctx context.Context, p int32, arrival moment) (*epochs, error) {
	all := v.loaded[p]
	if all != nil && (arrival.axis == byTime || arrival.at < all.head.offset) {
		return all, nil
	}
	h, err := v.awaitHead(ctx, p)
	if err != nil {
		return nil, err
	}
	if all == nil || arrival.at < h.offset {
		all = &epochs{partition: p, head: h}
		all.former, err = v.loadFormer(ctx, p)
		if err != nil {
			return nil, err
		}
		v.loaded[p] = all
	}
	return all, nil
}

// find returns the twin of a key at a moment, or nil if the key had no twin then.
func (v *Versions) find(ctx context.Context, all *epochs, key string, m moment) ([]byte, error) {
	e, err := v.epochAt(ctx, all, m)
	if err != nil {
		return nil, err
	}
	if e.versions == nil || m.at >= e.ended[m.axis] {
		return nil, stored.ErrTwinUnknown
	}
	list := e.versions[key]
	next := sort.Search(len(list), func(i int) bool { return list[i].from[m.axis] > m.at })
	// A version is written some time after its change, so the next versions may have been valid already.
	for ; m.axis == byTime && next < len(list); next++ {
		version := &list[next]
		if version.changed == 0 {
			version.changed, err = v.timeBefore(ctx, all.partition, version.from)
			if err != nil {
				return nil, err
			}
		}
		if version.changed > m.at {
			break
		}
	}
	if next == 0 {
		return nil, nil
	}
	return list[next-1].twin, nil
}

// timeBefore returns when the record before a point's offset reached the device log. If that record has expired,
// timeBefore returns the point's own time.
func (v *Versions) timeBefore(ctx context.Context, p int32, at point) (int64, error) {
	c := v.log.NewCursor(v.deviceLog, p, max(at[byOffset]-1, 0))
	defer c.Close()
	r, err := c.Peek(ctx, at[byOffset])
	switch {
	case r != nil:
		return r.Timestamp.UnixMilli(), nil
	case err == nil || errors.Is(err, eventlog.ErrOffsetOutOfRange):
		return at[byTime], nil
	}
	return 0, err
}

// creationOf returns when a sender was created, or 0 if the sender does not exist.
func (v *Versions) creationOf(ctx context.Context, sender device.Ref) (int64, error) {
	created, known := v.created[sender.Key()]
	if valid := sender.Valid() == nil; known || !valid {
		return created, nil
	}
	sender = device.Ref{Device: strings.Clone(sender.Device), Module: strings.Clone(sender.Module)}
	doc, err := v.o.Current(ctx, sender)
	if err == nil {
		created = doc.Identity.Created().UnixMilli()
	} else if !errors.Is(err, device.ErrNotFound) && !errors.Is(err, device.ErrModuleNotFound) {
		return 0, fmt.Errorf("cannot find out when %s was created: %w", sender, err)
	}
	v.created[sender.Key()] = created
	return created, v.book(len(sender.Key()))
}

// book counts an entry that refers to some bytes.
func (v *Versions) book(bytes int) error {
	const entryBytes = 96
	v.bytes += int64(entryBytes + bytes)
	if v.bytes > v.o.MaxBytes {
		return v.o.Full
	}
	return nil
}
