package access

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

const (
	// nobody is the session of a code whose user has been signed out. Such a code stays in the table, so
	// that it cannot be added again.
	nobody = "-"
	// maxSignOuts limits the stored marks of sign-outs.
	maxSignOuts = 1000
)

// signOut ends the sessions and codes of an owner (see ownerOf) on all nodes.
//
// Removing the stored entries is not enough. A login can create a link, the link a session, and the
// session another login, so a person could always have one entry that is not stored yet. Two rules
// close that gap, and neither compares the clocks of two nodes:
//
//  1. The stored table gets a new mark for the owner. A node that sees a new mark drops the owner's
//     entries that it has not stored.
//  2. An entry is added only while the session or code that it comes from is still valid.
func (t *table) signOut(ctx context.Context, owner string, change device.SettingChange) error {
	return t.store.ChangeSignIns(ctx, change, func() []byte {
		at := t.lock()
		defer t.mu.Unlock()
		stored := t.storedLocked(at)
		for id, s := range stored.SignIns {
			switch {
			case ownerOf(s.User) != owner:
			case s.Code:
				s.Session = nobody
				stored.SignIns[id] = s
			default:
				delete(stored.SignIns, id)
				t.removeLocked(id)
			}
		}
		marks := stored.SignOuts
		if len(marks) >= maxSignOuts {
			delete(marks, slices.MinFunc(slices.Collect(maps.Keys(marks)), func(a, b string) int { return cmp.Compare(marks[a], marks[b]) }))
		}
		marks[owner] = max(t.now().UnixMilli(), t.signOuts[owner]+1)
		return rest.Marshal(stored)
	})
}

// mergeSignOutsLocked applies the first rule of signOut. It spares a user who is showing a credential at
// this moment, because this node may hear of a sign-out just after the user has signed in again.
func (t *table) mergeSignOutsLocked(marks map[string]int64, at time.Duration) {
	for id, e := range t.entries {
		owner, signingIn := ownerOf(e.User), e.parent == "" && at-e.added < storeTimeout
		if e.stored == nil && marks[owner] > t.signOuts[owner] && !signingIn {
			delete(t.entries, id)
		}
	}
	t.signOuts = marks
}

// isOrphanLocked reports whether a new entry breaks the second rule of signOut.
func (t *table) isOrphanLocked(s signIn) bool {
	parent := t.entries[s.parent]
	return s.parent != "" && (parent == nil || parent.Session == nobody)
}

// recentSignOutsLocked returns the marks that are younger than the oldest possible session.
func (t *table) recentSignOutsLocked() map[string]int64 {
	recent, oldest := map[string]int64{}, t.now().Add(-sessionFor).UnixMilli()
	for owner, mark := range t.signOuts {
		if mark >= oldest {
			recent[owner] = mark
		}
	}
	return recent
}
