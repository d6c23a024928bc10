package budget

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

func TestARepairGivesItsPlaceOnlyToAnAdminWithoutOne(t *testing.T) {
	ana, ben, admin := share.User("ana"), share.User("ben"), share.Admin("root")
	for name, c := range map[string]struct {
		running []share.Holder
		waiting share.Holder
		yields  bool
	}{
		"an admin":                  {running: []share.Holder{ana, ben}, waiting: admin, yields: true},
		"an admin who runs a query": {running: []share.Holder{ana, admin}, waiting: admin},
		"a user":                    {running: []share.Holder{ana, ben}, waiting: share.User("cem")},
		"a dashboard":               {running: []share.Holder{ana, ben}, waiting: share.Hub("dashboards")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newBudget(t, Options{Memory: 512 << 20})
				for _, h := range c.running {
					if _, err := admit(b, h); err != nil {
						t.Fatal(err)
					}
				}
				atOnce, cancel := context.WithCancel(t.Context())
				cancel()
				repair, err := b.QueueRepair(atOnce)
				if err != nil {
					t.Fatalf("beside two queries, a repair has no place: %v", err)
				}

				admitted := make(chan error)
				go func() {
					_, err := b.AdmitQuery(share.NewContext(t.Context(), c.waiting))
					admitted <- err
				}()
				<-time.After(yieldAfter / 2)
				if err := repair.Pace(t.Context()); err != nil {
					t.Errorf("a short piece cannot finish: %v", err)
				}

				<-time.After(yieldAfter)
				err = repair.Pace(t.Context())
				if errors.Is(err, device.ErrUnavailable) != c.yields {
					t.Errorf("a long piece gets the error %v", err)
				}
				if err != nil {
					repair.Release()
				}
				if err := <-admitted; (err == nil) != c.yields {
					t.Errorf("the waiting query gets the error %v", err)
				}
				if b.adminIsStuck() {
					t.Error("repairs still yield, although nobody waits")
				}
			})
		})
	}
}
