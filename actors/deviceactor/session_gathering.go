package deviceactor

import (
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

const (
	gatherWithin = 10 * time.Second // how long a new owner waits for the next batch of sessions
	maxHeld      = 16 << 10         // notices of a partition whose sessions are not all known
)

// gathering is the first time of a partition in this process, until all processes have told
// which sessions they have there. Methods that are called meanwhile wait, and changes of
// desired properties are kept for the sessions that are still to come.
type gathering struct {
	since time.Time       // of the takeover, or of the newest batch of an unfinished announcement
	told  map[string]bool // processes
	held  map[string][]partition.Notice
	count int // of held
}

// gatherings are those of the partitions that this process has taken lately.
type gatherings struct {
	mu sync.Mutex // guards the map and its values; only the clock is called under it
	of map[int32]*gathering
}

// Gather begins to wait for the sessions of a partition that this process takes.
func (sys *System) Gather(p int32) {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()
	sys.gatherings.of[p] = &gathering{since: sys.now(), told: map[string]bool{}, held: map[string][]partition.Notice{}}
}

// gathered notes that a process has told a batch of its sessions, which may be the last.
func (sys *System) gathered(p int32, process string, last bool) {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()

	switch g := sys.gatherings.of[p]; {
	case g == nil: // the gathering is over
	case last:
		g.told[process] = true
	default: // more batches follow, so the wait begins again
		g.since = sys.now()
	}
}

// EndGatherings ends the gatherings that have heard from all of the processes, or have waited long enough.
// The node calls it periodically.
func (sys *System) EndGatherings(processes []string) {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()

	for p, g := range sys.gatherings.of {
		incomplete := slices.ContainsFunc(processes, func(process string) bool { return !g.told[process] })
		if !incomplete || sys.now().Sub(g.since) > gatherWithin {
			delete(sys.gatherings.of, p)
		}
	}
}

// StopGathering ends the gathering of a partition that this process has left.
func (sys *System) StopGathering(p int32) {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()
	delete(sys.gatherings.of, p)
}

// IsGathering reports whether a device may be connected to a process that has not said so.
func (sys *System) IsGathering(p int32) bool {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()
	return sys.gatherings.of[p] != nil
}

// mayHaveUnknownSession reports whether the device may be connected although its actor has not been told.
func (d *deviceActor) mayHaveUnknownSession() bool {
	return d.system.owners != nil && d.system.IsGathering(d.system.registry.PartitionOf(d.ref.Device))
}

// hold keeps a change of desired properties for a session that is not known yet.
func (sys *System) hold(notice partition.Notice) {
	if notice.Kind != partition.NoticeDesired {
		return
	}

	p := sys.registry.PartitionOf(notice.Ref.Device)
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()
	g := sys.gatherings.of[p]
	if g == nil || g.count == maxHeld {
		return
	}

	key := notice.Ref.String()
	g.held[key] = append(g.held[key], notice)
	g.count++
}

// held returns the changes that were kept for a device or module.
func (sys *System) held(p int32, ref device.Ref) []partition.Notice {
	sys.gatherings.mu.Lock()
	defer sys.gatherings.mu.Unlock()
	if g := sys.gatherings.of[p]; g != nil {
		return g.held[ref.String()]
	}
	return nil
}
