package queries

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// livePart is the state of one live query in one partition: which of the partition's rows
// the reader holds. It is owned by the feed's goroutine.
type livePart struct {
	query   *LiveQuery
	modules bool
	members map[string]uint64 // rows that the reader holds: their checksums by key; 0: not known

	reading bool     // the partition is being scanned
	after   string   // last key scanned
	known   []string // sorted keys that the scan has not reached, of rows that the reader may hold
	// resuming: the reader holds the rows from before, so the scan sends events only for
	// the keys that markChanged has added.
	resuming bool
	devices  map[string]bool // while resuming: devices any of whose modules may have changed
	blocked  bool            // the scan waits for release
	attached chan struct{}   // closed once no change is missed any more

	isAttached bool // attached is closed
}

// newLivePart returns the part of a new query.
func newLivePart(s *LiveQuery) *livePart {
	return &livePart{query: s, modules: s.query.From == query.Modules, members: map[string]uint64{}, reading: true}
}

func (p *livePart) readsLatest() bool { return p.query.merger != nil }

// restart scans the partition from its beginning. Rows that the reader holds and that the
// scan does not find are removed.
func (p *livePart) restart() {
	p.reading, p.after = true, ""
	p.known = slices.Sorted(maps.Keys(p.members))
}

// markChanged adds a key that may have changed since the position from which the query
// resumes.
func (p *livePart) markChanged(key string) {
	if !p.resuming || (device.ParseKey(key).Module != "") != p.modules {
		return
	}
	if _, ok := p.members[key]; ok {
		return
	}
	if !p.query.reserveRows(1) {
		p.query.cut(CutRows)
		return
	}
	p.members[key] = 0
	i, _ := slices.BinarySearch(p.known, key)
	p.known = slices.Insert(p.known, i, key)
}

// upsert adds or updates a row of the result. fresh is the event of a row that the reader
// does not hold, query.Ready for no event.
func (p *livePart) upsert(f *liveFeed, key string, row []byte, next int64, fresh query.EventKind, events []query.Event) []query.Event {
	sum := f.sum(row)
	old, held := p.members[key]
	kind := query.Changed
	switch {
	case held && old == sum:
		return events
	case held && old == 0:
		kind = query.Added
	case !held:
		if !p.query.reserveRows(1) {
			p.query.cut(CutRows)
			return events
		}
		if kind = fresh; kind == query.Ready && p.devices[device.ParseKey(key).Device] {
			kind = query.Added
		}
	}
	p.members[key] = sum
	if kind == query.Ready {
		return events
	}
	return append(events, query.Event{Kind: kind, Ref: device.ParseKey(key), Row: row, Position: f.logPosition(next)})
}

// remove removes a row from the result.
func (p *livePart) remove(f *liveFeed, key string, next int64, events []query.Event) []query.Event {
	if _, held := p.members[key]; !held {
		return events
	}
	delete(p.members, key)
	p.query.reserveRows(-1)
	return append(events, query.Event{Kind: query.Removed, Ref: device.ParseKey(key), Position: f.logPosition(next)})
}

// removeSkipped removes the rows below a key that the scan has not found, with inclusive
// also that of the key.
func (p *livePart) removeSkipped(f *liveFeed, key string, inclusive bool, next int64, events []query.Event) []query.Event {
	for len(p.known) > 0 && (p.known[0] < key || inclusive && p.known[0] == key) {
		events = p.remove(f, p.known[0], next, events)
		p.known = p.known[1:]
	}
	return events
}

func (f *liveFeed) logPosition(next int64) device.LogPosition {
	return device.LogPosition{Partition: f.partition, Next: next}
}
