package host

import (
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// news is what the owner of a core has committed lately, for its copy.
type news struct {
	changed chan struct{} // holds one token after a change
	// newest is the newest checkpoint that this process knows of, also where it keeps no copy.
	newest atomic.Pointer[recovery.Checkpoint]
	// awaited is closed when newest changes; nil: nobody waits for that.
	awaited atomic.Pointer[chan struct{}]

	mu         sync.Mutex // guards the following
	wanted     bool
	checkpoint *recovery.Checkpoint // the newest; nil: none since begin
	entries    []recovery.JournalEntry
	missed     bool // there were more entries than are held
}

// maxNews bounds the journal entries that wait for a copy.
const maxNews = 64 << 10

// begin has what is committed from now on collected.
func (n *news) begin() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wanted, n.checkpoint, n.entries, n.missed = true, nil, nil, false
}

func (n *news) end() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wanted, n.checkpoint, n.entries = false, nil, nil
}

// tell adds what f notes, unless nobody wants it.
func (n *news) tell(f func()) {
	n.mu.Lock()
	if n.wanted {
		f()
	}
	n.mu.Unlock()
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

// next returns the newest checkpoint with the journal entries up to it that come after the
// one with number applied; nil while they have not all come. It is not ok when some never
// will.
func (n *news) next(applied uint64) (c *recovery.Checkpoint, entries []partition.Entry, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for len(n.entries) > 0 && n.entries[0].Seq <= applied {
		n.entries = n.entries[1:]
	}
	c = n.checkpoint
	if n.missed || c == nil || c.JournalSeq <= applied {
		return c, nil, !n.missed
	}
	if len(n.entries) == 0 || n.entries[len(n.entries)-1].Seq < c.JournalSeq {
		return nil, nil, true
	}
	if n.entries[0].Seq != applied+1 {
		return nil, nil, false
	}
	for _, e := range n.entries {
		if e.Seq <= c.JournalSeq {
			entries = append(entries, entryOf(&e))
		}
	}
	return c, entries, true
}

func entryOf(e *recovery.JournalEntry) partition.Entry {
	return partition.Entry{Position: e.Position, Kind: partition.EntryKind(e.Kind), Time: windows.Tick(e.Time), Payload: e.Payload}
}

// Committed tells the copy of a core about a committed checkpoint.
func (g *Group) Committed(core string, c *recovery.Checkpoint) {
	if h := g.host(core); h != nil {
		h.noteCommitted(c)
		h.news.tell(func() { h.news.checkpoint = c })
	}
}

// Journaled tells the copy of a core about a committed record of the journal.
func (g *Group) Journaled(core string, record []byte) error {
	h := g.host(core)
	if h == nil {
		return nil
	}
	var err error
	h.news.tell(func() {
		err = recovery.DecodeJournal(record, func(e recovery.JournalEntry) error {
			if h.news.missed = h.news.missed || len(h.news.entries) == maxNews; !h.news.missed {
				h.news.entries = append(h.news.entries, e)
			}
			return nil
		})
	})
	return err
}

func (g *Group) host(core string) *Host {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.byName[core]
}
