package budget

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
)

var errYield = fmt.Errorf("an admin's query needed the last free place among the SQL queries; the hub will try again%.0w", device.ErrUnavailable)

// waitingAdmin is a query of an admin that waits for a place.
type waitingAdmin struct {
	holder share.Holder
	since  time.Time
}

// QueueRepair is [Budget.QueueQuery] for a piece of a repair or a reread. The piece may take the reserved
// place, so that the queries of users cannot stop it. An admin may need that place to look into an overload,
// and a piece has no time limit, so [Grant.Pace] ends the piece once an admin has waited for a while.
func (b *Budget) QueueRepair(ctx context.Context) (*Grant, error) {
	g, err := b.QueueQuery(share.NewContext(ctx, share.Hub("repairs")))
	if err == nil {
		g.yields = true
	}
	return g, err
}

// awaitPlace waits for the place of a query, and lets repairs see if the caller is an admin.
func (b *Budget) awaitPlace(ctx context.Context) (*share.Lease, error) {
	holder := share.FromContext(ctx)

	// The hub's own queries do not count: a dashboard asks again and again, so a long piece would never end.
	if holder.Kind == share.KindAdmin && !holder.IsHub() {
		waiting := &waitingAdmin{holder: holder, since: time.Now()}
		b.mu.Lock()
		b.admins = append(b.admins, waiting)
		b.mu.Unlock()

		defer func() {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.admins = slices.DeleteFunc(b.admins, func(w *waitingAdmin) bool { return w == waiting })
		}()
	}
	return b.queries.Wait(ctx, holder, 1)
}

// adminIsStuck reports whether an admin has waited too long. An admin who already runs a query can wait for
// that query.
func (b *Budget) adminIsStuck() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.ContainsFunc(b.admins, func(w *waitingAdmin) bool {
		return time.Since(w.since) >= yieldAfter && b.queries.Held(w.holder) == 0
	})
}
