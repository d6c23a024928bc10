package access

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxPerUser limits the sessions of one user, and separately the user's codes.
	maxPerUser = 64
	// maxSignIns limits all sessions and codes together, so that they fit into one record of the log.
	maxSignIns = 2000
)

// trimLocked deletes obsolete entries and enforces the limits.
//
// A user with too many sessions or codes loses those that have been idle for longest. If the whole table
// is too large, the people of single sign-on give way before any local user does, because their number
// has no limit, and local users must be able to work when something is wrong with the provider. Within
// each of the two kinds, codes that no longer work go first. Then the user with the most entries loses
// one, so one user cannot sign the others out.
func (t *table) trimLocked(at time.Duration) {
	type owner struct {
		user string
		code bool
	}
	groups := map[owner][]string{}
	for id, e := range t.entries {
		if e.isObsolete(at) {
			t.removeLocked(id)
		} else {
			o := owner{ownerOf(e.User), e.Code}
			groups[o] = append(groups[o], id)
		}
	}
	type candidate struct {
		id           string
		local, works int // 0 or 1
		newer        int // the number of the owner's entries that were used later
	}
	candidates := make([]candidate, 0, len(t.entries))
	for o, ids := range groups {
		slices.SortFunc(ids, func(a, b string) int { return cmp.Compare(t.entries[b].used, t.entries[a].used) })
		for newer, id := range ids {
			if newer >= maxPerUser {
				t.removeLocked(id)
				continue
			}
			c := candidate{id: id, newer: newer}
			if !isPerson(o.user) {
				c.local = 1
			}
			if e := t.entries[id]; !e.Code || e.Session == "" && at < e.expires {
				c.works = 1
			}
			candidates = append(candidates, c)
		}
	}
	if len(candidates) <= maxSignIns {
		return
	}
	slices.SortFunc(candidates, func(a, b candidate) int {
		return cmp.Or(a.local-b.local, a.works-b.works, b.newer-a.newer, cmp.Compare(t.entries[a.id].used, t.entries[b.id].used))
	})
	for _, c := range candidates[:len(candidates)-maxSignIns] {
		t.removeLocked(c.id)
	}
}

// removeOtherNames ends what a person has begun under an earlier label. So a person has one name at a
// time, and cannot multiply a limit that is kept by name.
func (t *table) removeOtherNames(name string) {
	t.lock()
	defer t.mu.Unlock()
	for id, e := range t.entries {
		if e.User != name && ownerOf(e.User) == ownerOf(name) {
			t.removeLocked(id)
		}
	}
}
