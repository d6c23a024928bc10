package logserver

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/access"
)

const (
	// txnPoolBytes is the size of the pool for the transactional IDs of accounts.
	txnPoolBytes = 16 << 20
	// txnBytes is what one transactional ID is charged, in addition to its length.
	txnBytes = 1 << 10
	// txnMinIdle is how long a transactional ID must be unused before it can expire early.
	txnMinIdle = time.Hour
)

// txnShares charges transactional IDs, which the log keeps in memory, to the accounts that they are
// named for. Only a new ID can be refused, so a producer can always restart with its ID. As with
// offsetShares, the server counts the stored IDs again before it refuses.
//
// Some clients take a new ID for every run or checkpoint, and Kafka has no request that deletes an
// ID. A plain limit would stop such a client for days, until its IDs expire. So when an account has
// used its share, its least recently used IDs expire early.
type txnShares struct {
	mu      sync.Mutex              // guards the following fields
	ids     map[string]*share.Lease // nil until the first count
	counted time.Time
	minIdle time.Duration
}

func txnSize(id string) int64 { return txnBytes + int64(len(id)) }

// chargeTxn makes room for a transactional ID that a client is about to initialize. It returns
// CoordinatorNotAvailable, after which clients retry, if the client is an account that has used its
// share. Admins are not limited.
func (s *server) chargeTxn(r *request, id string) error {
	holder := r.conn.holder()
	if id == "" || r.conn.session.principal().Account == "" || holder.Kind == share.KindAdmin {
		return nil
	}
	shares := &s.pools.txnShares
	shares.mu.Lock()
	defer shares.mu.Unlock()
	if shares.ids == nil {
		s.recountTxns()
	}
	if shares.ids[id] != nil {
		return nil
	}
	lease := s.pools.txns.Open(holder)
	fits := lease.TryGrow(txnSize(id))
	if !fits && time.Since(shares.counted) >= recountEvery {
		s.recountTxns()
		if fits = lease.TryGrow(txnSize(id)); !fits {
			if err := s.expireTxnsOf(r.ctx, holder); err != nil {
				return err
			}
		}
	}
	if !fits {
		if err := lease.Grow(txnSize(id)); err != nil {
			s.warnRefused(err)
			return kerr.CoordinatorNotAvailable
		}
	}
	shares.ids[id].Release() // the count may have found the ID
	shares.ids[id] = lease
	return nil
}

// expireTxnsOf expires up to an eighth of a holder's IDs. The lock of txnShares must be held.
func (s *server) expireTxnsOf(ctx context.Context, holder share.Holder) error {
	shares := &s.pools.txnShares
	var ids []string
	for id, lease := range shares.ids {
		if lease.Holder() == holder {
			ids = append(ids, id)
		}
	}
	defer s.recountTxns()
	return s.log.ExpireOldestTxns(ctx, ids, len(ids)/8, shares.minIdle)
}

// recountTxns charges each account for the IDs that are stored now. The lock of txnShares must be held.
func (s *server) recountTxns() {
	shares := &s.pools.txnShares
	for _, lease := range shares.ids {
		lease.Release()
	}
	shares.ids = map[string]*share.Lease{}
	all := s.guard.accounts.Load()
	for _, t := range s.log.Transactions() {
		if a, ok := all.byName[s.namedFor(t.TxnID)]; ok && a.May < access.Admin {
			lease := s.pools.txns.Open(share.User(a.Name))
			lease.TryGrow(txnSize(t.TxnID)) // an ID beyond the share is stored already, and stays
			shares.ids[t.TxnID] = lease
		}
	}
	shares.counted = time.Now()
}
