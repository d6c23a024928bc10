package verify

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/persistence/recovery"
)

// owners follows the committed checkpoints of a hub. The newest one of a core names its
// owner: a process, whose name begins with that of its node.
type owners struct {
	mu       sync.Mutex        // guards the following
	names    map[string]string // what the run calls nodes, by the names that they have given themselves
	cores    map[string]tenure
	outdated []string
	changes  []ownerChange
}

// tenure is the newest checkpoint of a core.
type tenure struct {
	process  string
	offset   int64
	journal  uint64
	released bool
}

// ownerChange is a core that another process has now.
type ownerChange struct {
	at         time.Time
	core, node string
	fenced     bool // the owner before had not released it
}

func newOwners() *owners { return &owners{names: map[string]string{}, cores: map[string]tenure{}} }

// call gives a node the name that it has in the run.
func (o *owners) call(node, name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.names[node] = name
}

// nodeLocked returns the name of a process's node.
func (o *owners) nodeLocked(process string) string {
	node := process
	if i := strings.LastIndexByte(process, '-'); i > 0 {
		node = process[:i]
	}
	if name := o.names[node]; name != "" {
		return name
	}
	return node
}

// committed takes a checkpoint. Whoever takes a core goes on where its last owner stopped,
// so a checkpoint that falls back is one of an owner that nobody had stopped.
func (o *owners) committed(c *recovery.Checkpoint, now time.Time) (change *ownerChange) {
	o.mu.Lock()
	defer o.mu.Unlock()
	before, known := o.cores[c.Core]
	if known && (c.Offset < before.offset || c.JournalSeq < before.journal) {
		o.outdated = append(o.outdated, fmt.Sprintf("%s committed %s up to offset %d and journal entry %d at %s, but %s had already committed it up to offset %d and entry %d",
			o.nodeLocked(c.Node), c.Core, c.Offset, c.JournalSeq, clock(now), o.nodeLocked(before.process), before.offset, before.journal))
		return nil
	}
	o.cores[c.Core] = tenure{c.Node, c.Offset, c.JournalSeq, c.Released}
	if before.process == c.Node {
		return nil
	}
	o.changes = append(o.changes, ownerChange{now, c.Core, o.nodeLocked(c.Node), known && !before.released})
	return &o.changes[len(o.changes)-1]
}

// has lists the cores whose owner is a process of the node.
func (o *owners) has(node string) (cores []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for core, t := range o.cores {
		if o.nodeLocked(t.process) == node && !t.released {
			cores = append(cores, core)
		}
	}
	return cores
}

// fenced returns the cores that were taken since a time from owners that had not released them.
func (o *owners) fenced(since time.Time) (list []ownerChange) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, c := range o.changes {
		if c.fenced && c.at.After(since) {
			list = append(list, c)
		}
	}
	return list
}

func (v *ClusterVerdict) judgeOwners(o *owners) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, what := range o.outdated {
		v.find(&v.Outdated, "%s", what)
	}
}
