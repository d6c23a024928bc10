package actors

import (
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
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

// gather begins with a partition that this process takes.
func (o *owners) gather(p int32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sessions[p] = &gathering{since: o.node.now(), told: map[string]bool{}, held: map[string][]partition.Notice{}}
}

// gathered notes that a process has told a batch of its sessions, which may be the last.
func (o *owners) gathered(p int32, process string, last bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.sessions[p]; g != nil && last {
		g.told[process] = true
	} else if g != nil {
		g.since = o.node.now()
	}
}

// endGatherings ends those that have heard from all members, or waited long enough.
func (o *owners) endGatherings() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for p, g := range o.sessions {
		all := true
		for _, m := range o.members {
			all = all && (g.told[m.Process] || o.table.HasSteppedAside(m.Process))
		}
		if all || o.node.now().Sub(g.since) > gatherWithin {
			delete(o.sessions, p)
		}
	}
}

// isGathering reports whether a device may be connected to a process that has not said so.
func (o *owners) isGathering(p int32) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.sessions[p] != nil
}

// hold keeps a change of desired properties for a session that is not known yet.
func (o *owners) hold(n partition.Notice) {
	if n.Kind != partition.NoticeDesired {
		return
	}
	p := o.node.PartitionOf(n.Ref.Device)
	o.mu.Lock()
	defer o.mu.Unlock()
	g := o.sessions[p]
	if g == nil || g.count == maxHeld {
		return
	}
	key := n.Ref.String()
	g.held[key] = append(g.held[key], n)
	g.count++
}

// held returns the changes that were kept for a device or module.
func (o *owners) held(p int32, ref device.Ref) []partition.Notice {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.sessions[p]; g != nil {
		return g.held[ref.String()]
	}
	return nil
}
