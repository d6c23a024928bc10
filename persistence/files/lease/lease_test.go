package lease

import (
	"errors"
	"testing"
	"time"
)

var now = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func after(seconds int) time.Time { return now.Add(time.Duration(seconds) * time.Second) }

// The rows and columns are those of the tables in Azure's reference for Lease Blob.
func TestEveryActionInEveryState(t *testing.T) {
	states := []State{Available, Leased, Breaking, Broken, Expired}
	leases := []Lease{
		{},
		{ID: "A", Duration: 30, Expires: after(20)},
		{ID: "A", Duration: Infinite, Breaks: after(10)},
		{ID: "A", Duration: Infinite, Breaks: now},
		{ID: "A", Duration: 30, Expires: now},
	}
	type action = func(Lease) (Lease, error)
	acquire := func(id string) action { return func(l Lease) (Lease, error) { return l.Acquire(id, 15, now) } }
	renew := func(id string) action { return func(l Lease) (Lease, error) { return l.Renew(id, now) } }
	change := func(id, to string) action { return func(l Lease) (Lease, error) { return l.Change(id, to, now) } }
	release := func(id string) action { return func(l Lease) (Lease, error) { return l.Release(id) } }
	breakIn := func(period int) action { return func(l Lease) (Lease, error) { return l.Break(period, now) } }
	write := func(id string) action { return func(l Lease) (Lease, error) { return l, l.CheckWrite(id, now) } }
	read := func(id string) action { return func(l Lease) (Lease, error) { return l, l.CheckRead(id, now) } }
	for _, c := range []struct {
		name string
		do   action
		want [5]any // for each state, an error or the resulting state and ID
	}{
		{"acquire A", acquire("A"), [5]any{"leased A", "leased A", ErrAcquireBreaking, "leased A", "leased A"}},
		{"acquire B", acquire("B"), [5]any{"leased B", ErrPresent, ErrPresent, "leased B", "leased B"}},
		{"break now", breakIn(0), [5]any{ErrAbsent, "broken A", "broken A", "broken A", "broken A"}},
		{"break later", breakIn(5), [5]any{ErrAbsent, "breaking A", "breaking A", "broken A", "broken A"}},
		{"change A to B", change("A", "B"), [5]any{ErrAbsent, "leased B", ErrChangeBreaking, ErrAbsent, ErrAbsent}},
		{"change B to A", change("B", "A"), [5]any{ErrAbsent, "leased A", ErrOtherID, ErrAbsent, ErrAbsent}},
		{"change B to C", change("B", "C"), [5]any{ErrAbsent, ErrOtherID, ErrOtherID, ErrAbsent, ErrAbsent}},
		{"renew A", renew("A"), [5]any{ErrOtherID, "leased A", ErrRenewBroken, ErrRenewBroken, "leased A"}},
		{"renew B", renew("B"), [5]any{ErrOtherID, ErrOtherID, ErrOtherID, ErrOtherID, ErrOtherID}},
		{"release A", release("A"), [5]any{ErrOtherID, "available ", "available ", "available ", "available "}},
		{"release B", release("B"), [5]any{ErrOtherID, ErrOtherID, ErrOtherID, ErrOtherID, ErrOtherID}},
		{"write with A", write("A"), [5]any{ErrNotLeased, "leased A", "breaking A", ErrLost, ErrLost}},
		{"write with B", write("B"), [5]any{ErrNotLeased, ErrIDMismatch, ErrIDMismatch, ErrLost, ErrLost}},
		{"write without an ID", write(""), [5]any{"available ", ErrIDMissing, ErrIDMissing, "broken A", "expired A"}},
		{"read with A", read("A"), [5]any{ErrNotLeased, "leased A", "breaking A", ErrLost, ErrLost}},
		{"read with B", read("B"), [5]any{ErrNotLeased, ErrIDMismatch, ErrIDMismatch, ErrLost, ErrLost}},
		{"read without an ID", read(""), [5]any{"available ", "leased A", "breaking A", "broken A", "expired A"}},
	} {
		for i, before := range leases {
			l, err := c.do(before)
			got := string(l.State(now)) + " " + l.ID
			if want, fails := c.want[i].(error); fails && (!errors.Is(err, want) || l != before) || !fails && (err != nil || got != c.want[i]) {
				t.Errorf("%s when %s: got %q and the error %v, want %v", c.name, states[i], got, err, c.want[i])
			}
		}
	}
}

func TestABreakNeverExtendsALease(t *testing.T) {
	finite, infinite := start("A", 20, now), start("A", Infinite, now)
	breaking := Lease{ID: "A", Duration: Infinite, Breaks: after(10)}
	for _, c := range []struct {
		before       Lease
		period, want int
	}{
		{finite, UntilExpiry, 20}, {finite, 5, 5}, {finite, 60, 20},
		{infinite, UntilExpiry, 0}, {infinite, 60, 60},
		{breaking, UntilExpiry, 10}, {breaking, 3, 3}, {breaking, 30, 10},
	} {
		if l, err := c.before.Break(c.period, now); err != nil || !l.Breaks.Equal(after(c.want)) {
			t.Errorf("breaking %+v with the period %d: got %+v and the error %v, want an end after %d s", c.before, c.period, l, err, c.want)
		}
	}
}
