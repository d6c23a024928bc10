package logserver

import (
	"errors"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/group"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

// restore makes the groups of the last life.
func (g *groups) restore() {
	stored, err := g.server.log.Members()
	g.server.owners.restore(stored)
	saved := make(map[group.Key][]byte, len(stored))
	for k, v := range stored {
		saved[group.Key(k)] = v
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := errors.Join(err, g.c.Restore(time.Now(), saved)); err != nil {
		g.server.opts.Logger.Warn("cannot restore the members of some consumer groups; they will join again", "error", err)
	}
	g.arm()
}

// expel removes all members of a group. Their sessions could otherwise last for half an hour.
func (g *groups) expel(name string) {
	g.mu.Lock()
	done := g.answered(g.c.Expel(time.Now(), name))
	g.mu.Unlock()
	done()
}

// changed takes over what the coordinator wants stored, and reports whether
// there is anything. The lock must be held.
func (g *groups) changed() bool {
	for k, v := range g.c.Unsaved() {
		if g.unsaved == nil {
			g.unsaved = make(map[storage.GroupMember][]byte)
		}
		g.unsaved[storage.GroupMember(k)] = v
	}
	return len(g.unsaved) > 0
}

// save stores who is in groups. When it returns nil, all that was to be stored
// before is, also by others.
func (g *groups) save() error {
	g.saving.Lock()
	defer g.saving.Unlock()
	g.mu.Lock()
	changes := g.unsaved
	g.unsaved = nil
	g.mu.Unlock()
	if len(changes) == 0 {
		return nil
	}
	err := g.server.log.SetMembers(g.server.ctx, changes)
	if err != nil {
		g.mu.Lock()
		maps.Copy(changes, g.unsaved) // what came since is newer
		g.unsaved = changes
		g.mu.Unlock()
	}
	return err
}

// settleMembers stores what the replies are about before they are sent. If it
// can't, members are told to ask again.
func (g *groups) settleMembers(replies []group.Reply) {
	if g.save() == nil {
		return
	}
	for _, r := range replies {
		switch r := r.Response.(type) {
		case *kmsg.SyncGroupResponse:
			if r.ErrorCode == 0 {
				r.ErrorCode, r.MemberAssignment = kerr.CoordinatorNotAvailable.Code, nil
			}
		case *kmsg.JoinGroupResponse:
			if r.ErrorCode == 0 {
				r.ErrorCode, r.Generation, r.Members = kerr.CoordinatorNotAvailable.Code, -1, nil
			}
		}
	}
}
