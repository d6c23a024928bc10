package share

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestAPoolTakesPlacesOnlyFromAStalledClient(t *testing.T) {
	for name, c := range map[string]struct {
		holder, asker Holder
		pause         time.Duration // of each transfer
		bytes         int
		want          bool
	}{
		"silent":               {User("a"), User("b"), time.Hour, 0, true},
		"a byte each second":   {User("a"), User("b"), time.Second + time.Millisecond, 1, true},
		"slow but steady":      {User("a"), User("b"), time.Second, 64 << 10, false},
		"of the same holder":   {User("a"), User("a"), time.Hour, 0, false},
		"in an admin's places": {Admin("a"), User("b"), time.Hour, 0, false},
	} {
		for _, waits := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				p, client := New(Options{Size: 1, Reserved: 1}), new(Client)
				lease, _ := p.Wait(WithClient(t.Context(), client), c.holder, 1)
				grab(p, User("busy"), 1)
				connection, cut := context.WithCancel(t.Context())
				ended := make(chan error)
				go func() {
					var err error
					for err == nil {
						_, err = client.Transfer(func() (int, error) {
							select {
							case <-time.After(c.pause):
							case <-connection.Done():
							}
							return c.bytes, connection.Err()
						}, cut)
					}
					lease.Release()
					ended <- err
				}()
				ctx, cancel := context.WithTimeout(WithClient(NewContext(t.Context(), c.asker), new(Client)), time.Minute)
				defer cancel()
				var got *Lease
				if waits {
					got, _ = p.Wait(ctx, c.asker, 1)
				} else {
					<-ctx.Done()
					got, _ = p.TakeFor(ctx, 1)
				}
				got.Release()
				cut()
				if err := <-ended; (got != nil) != c.want || errors.Is(err, ErrStalled) != c.want || len(p.withClient) > 0 {
					t.Errorf("%s: the asker got %v, the client got %v, and %d leases are left", name, got, err, len(p.withClient))
				}
			})
		}
	}
}

func TestHoldersWithManyWaitersTakeTurnsWithOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const arrivals = "aaabbbc"
		p, granted := New(Options{Size: 1}), make(chan *Lease)
		for _, name := range arrivals {
			go func() {
				l, _ := p.Wait(t.Context(), User(string(name)), 1)
				granted <- l
			}()
			synctest.Wait()
		}
		order := ""
		for range arrivals {
			l := <-granted
			order += l.Holder().Name
			l.Release()
		}
		if order != "abcaabb" {
			t.Errorf("the holders were served in the order %s", order)
		}
	})
}
