package logserver

import (
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

const (
	// offsetPoolBytes is the size of the pool for the committed offsets of accounts.
	offsetPoolBytes = 32 << 20
	// offsetBytes is the memory that one committed offset takes, without its metadata.
	offsetBytes = 256
	// recountEvery is the shortest time between two counts of the stored offsets.
	recountEvery = 10 * time.Second
)

// offsetShares charges committed offsets, which the log keeps in memory, to the accounts that own
// their groups. Only growth is charged, so a consumer can always move the offsets that it has.
//
// Offsets disappear in many ways: they expire, or are deleted alone, with their group or with their
// topic. Instead of following each way, the server counts the stored offsets again before it
// refuses a commit.
type offsetShares struct {
	mu      sync.Mutex               // guards the following fields
	groups  map[string]*groupOffsets // nil until the first count
	counted time.Time
}

// groupOffsets is what one group is charged for.
type groupOffsets struct {
	lease *share.Lease
	sizes map[storage.TopicPartition]int64
}

func offsetSize(o storage.Offset) int64 { return offsetBytes + int64(len(o.Metadata)) }

// chargeOffsets makes room for offsets that a client is about to commit. It returns
// InvalidCommitOffsetSize if the client is an account that has used its share. Admins are not limited.
func (s *server) chargeOffsets(c *conn, group string, offsets []storage.Offset) error {
	holder := c.holder()
	if c.session.principal().Account == "" || holder.Kind == share.KindAdmin {
		return nil
	}
	shares := &s.pools.offsetShares
	shares.mu.Lock()
	defer shares.mu.Unlock()
	if shares.groups == nil {
		s.recountOffsets()
	}
	err := s.offsetsOf(group, holder).grow(offsets)
	if err != nil && time.Since(shares.counted) >= recountEvery {
		s.recountOffsets()
		err = s.offsetsOf(group, holder).grow(offsets)
	}
	if err != nil {
		if len(shares.groups[group].sizes) == 0 {
			delete(shares.groups, group)
		}
		s.warnRefused(err)
		return kerr.InvalidCommitOffsetSize
	}
	return nil
}

// offsetsOf returns the entry of a group. A group with a new owner starts anew, because ownership
// changes only when a group has no offsets. The lock of offsetShares must be held.
func (s *server) offsetsOf(group string, holder share.Holder) *groupOffsets {
	groups := s.pools.offsetShares.groups
	if g := groups[group]; g != nil {
		if g.lease.Holder() == holder {
			return g
		}
		g.lease.Release()
	}
	groups[group] = &groupOffsets{s.pools.offsets.Open(holder), map[storage.TopicPartition]int64{}}
	return groups[group]
}

func (g *groupOffsets) grow(offsets []storage.Offset) error {
	var growth int64
	for _, o := range offsets {
		growth += max(0, offsetSize(o)-g.sizes[o.TopicPartition])
	}
	if err := g.lease.Grow(growth); err != nil {
		return err
	}
	for _, o := range offsets {
		g.sizes[o.TopicPartition] = max(g.sizes[o.TopicPartition], offsetSize(o))
	}
	return nil
}

// recountOffsets charges each account for the offsets that are stored now. The lock of offsetShares
// must be held.
func (s *server) recountOffsets() {
	shares := &s.pools.offsetShares
	for _, g := range shares.groups {
		g.lease.Release()
	}
	shares.groups = map[string]*groupOffsets{}
	for _, group := range s.log.Groups() {
		owner, owned := s.owners.of(group)
		if !owned {
			continue
		}
		g := s.offsetsOf(group, share.User(owner.User))
		for _, o := range s.log.CommittedOffsets(group) {
			g.sizes[o.TopicPartition] = offsetSize(o.Offset)
			g.lease.TryGrow(offsetSize(o.Offset)) // an offset beyond the share is stored already, and stays
		}
	}
	shares.counted = time.Now()
}
