package logserver

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/access"
)

func TestTransactionalIDsAreShared(t *testing.T) {
	const (
		idBytes = 31 << 10
		fitting = txnPoolBytes / 8 * 7 / (txnBytes + idBytes)
	)
	s := start(t, Options{})
	ana, bob, eve := viewer(t, "ana"), viewer(t, "bob"), viewer(t, "eve")
	ana.May, bob.May, eve.May = access.Write, access.Write, access.Admin
	s.SetAccounts("hub", []access.Account{ana, bob, eve})
	clients := map[string]*wire{}
	id := func(user string, n int) string { return fmt.Sprintf("%-*s", idBytes, fmt.Sprintf("%s-%04d", user, n)) }
	initialize := func(user string, n int, want int16) *kmsg.InitProducerIDResponse {
		t.Helper()
		if clients[user] == nil {
			clients[user] = signedIn(t, s, user, "secret")
		}
		req := kmsg.NewPtrInitProducerIDRequest()
		req.TransactionalID, req.TransactionTimeoutMillis = kmsg.StringPtr(id(user, n)), 60_000
		clients[user].nc.SetDeadline(time.Now().Add(time.Minute))
		resp := ask[*kmsg.InitProducerIDResponse](clients[user], req, 4)
		if resp.ErrorCode != want {
			t.Fatalf("ID %d of %s has the code %d, want %d", n, user, resp.ErrorCode, want)
		}
		return resp
	}
	wantStored := func(user string, n int, want bool) {
		t.Helper()
		if _, got := s.log.Transaction(id(user, n)); got != want {
			t.Errorf("ID %d of %s is stored: %t, want %t", n, user, got, want)
		}
	}
	shares := &s.pools.txnShares
	allowRecount := func(minIdle time.Duration) {
		shares.mu.Lock()
		defer shares.mu.Unlock()
		shares.counted, shares.minIdle = time.Time{}, minIdle
	}

	// The first ID is stored before the first count, as after a restart, and has an open transaction.
	producer, epoch, err := s.log.InitProducer(t.Context(), id("ana", 0), s.opts.MaxTransactionTimeout, -1, -1)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.log.AddGroup(t.Context(), id("ana", 0), producer, epoch, "ana"); err != nil {
		t.Fatal(err)
	}
	for n := 1; n < fitting; n++ {
		initialize("ana", n, 0)
	}
	initialize("ana", fitting, kerr.CoordinatorNotAvailable.Code)
	allowRecount(txnMinIdle)
	initialize("ana", fitting, kerr.CoordinatorNotAvailable.Code)
	wantStored("ana", fitting, false)
	if got := initialize("ana", fitting-1, 0).ProducerEpoch; got != 1 {
		t.Errorf("a restarted producer has the epoch %d, want 1", got)
	}
	initialize("bob", 0, 0)
	initialize("eve", 0, 0)

	// Once the IDs count as idle, the oldest eighth makes room.
	allowRecount(0)
	initialize("ana", fitting, 0)
	for n := range fitting + 1 {
		wantStored("ana", n, n == 0 || n > fitting/8)
	}
	wantStored("bob", 0, true)
}
