package udf

import (
	"errors"
	"fmt"
	"os"
)

// A guard restores snapshots, and skips the pages that no call writes to. Most of a snapshot consists of
// built-in objects that a given actor never touches.
//
//  1. After guardAfter consecutive calls from one snapshot, the guard makes the snapshot's pages read-only,
//     except those that a call is known to write.
//  2. Further calls restore only the writable pages.
//  3. A write to another page faults. The guard notes that page, and the engine repeats the call
//     without protection, from the whole snapshot.
//
// The processor enforces that a skipped page is unchanged, so every call starts from the same bytes as
// without a guard. A call is repeated at most once, and each page faults at most once for each snapshot.
//
// Comparing the pages with the snapshot would take as long as copying them. Protecting them for each call
// would take longer, so a machine that alternates between snapshots goes without protection.
type guard struct {
	memory   []byte
	snapshot *snapshot // that was restored last
	streak   int       // consecutive calls from that snapshot
	active   bool
	faulted  bool   // the last call has written to a protected page
	writable []part // the snapshot's parts on writable pages, while the guard is active
}

// guardAfter is so many calls that the system calls for the protection are cheap in comparison.
const guardAfter = 64

// errGuarded ends a call that has written to a protected page.
var errGuarded = errors.New("the call has written to a protected page")

// restore makes the memory equal to a snapshot. Only a repeatable call may end with errGuarded.
func (g *guard) restore(s *snapshot, repeatable bool) {
	if s != g.snapshot || !repeatable || g.faulted {
		g.lift()
		g.snapshot, g.streak, g.faulted = s, 0, false
	}
	if g.active {
		copyParts(g.memory, g.writable)
		return
	}
	copyParts(g.memory, s.parts)
	g.streak++
	if g.streak == guardAfter && s.pages() > 1 {
		g.protect()
	}
}

func pageSize() uintptr { return uintptr(os.Getpagesize()) }

// protect makes step 1. The guard never changes the rights of the first page, which every restore writes
// to. So a call still faults if the watchdog has revoked the memory in the meantime.
func (g *guard) protect() {
	s := g.snapshot
	g.active, g.writable = true, g.writable[:0]
	var next uintptr // the offset after the last protected page
	for page := uintptr(1); page < s.pages(); page++ {
		from := page * pageSize()
		for page < s.pages() && !s.written[page] {
			page++
		}
		// If the system refuses, the pages stay writable, and are restored.
		if to := page * pageSize(); from < to && protectMemory(g.memory[from:to], readOnly) == nil {
			g.writable, next = s.appendParts(g.writable, next, from), to
		}
	}
	g.writable = s.appendParts(g.writable, next, maxMemory)
}

func (g *guard) lift() {
	if !g.active {
		return
	}
	if err := protectMemory(g.memory[pageSize():g.snapshot.pages()*pageSize()], readWrite); err != nil {
		panic(fmt.Errorf("cannot make the interpreter's memory writable: %w", err))
	}
	g.active = false
}

// noteFault reports whether a fault at an address is due to the protection. If so, the page stays
// writable from then on.
func (g *guard) noteFault(address uintptr) bool {
	page := (address - addressOf(&g.memory[0])) / pageSize()
	if !g.active || page >= g.snapshot.pages() {
		return false
	}
	g.snapshot.written[page], g.faulted = true, true
	return true
}
