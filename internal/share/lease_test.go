package share

import (
	"testing"
	"testing/synctest"
)

func TestOneLeaseAtATimeUsesTheOverdraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(Options{Size: 80, Overdraft: true})
		first, second := p.Open(User("a")), p.Open(User("a"))
		if !first.TryGrow(40) || !second.TryGrow(30) || !first.TryGrow(500) || !first.TryGrow(1) || second.TryGrow(1) {
			t.Fatalf("the leases have %d and %d places, want 541 and 30", first.Places(), second.Places())
		}
		if !p.Open(User("b")).TryGrow(8) || !p.Open(Admin("c")).TryGrow(100) {
			t.Error("the overdraft of one user keeps another user or an admin out")
		}
		waited := make(chan error)
		go func() { waited <- second.Await(t.Context(), 200) }()
		synctest.Wait()
		if u := p.Usage(1); u.Used != 679 || u.Waiting != 1 || u.Refused != 0 || u.Top[0] != (Holding{User("a"), 571}) {
			t.Errorf("while the second lease waits: %+v", u)
		}
		first.Resize(40)
		if err := <-waited; err != nil || second.Places() != 230 {
			t.Errorf("the second lease has %d places, want 230: %v", second.Places(), err)
		}
		first.Release()
		second.Release()
		if u := p.Usage(0); u.Used != 108 || u.Holders != 2 {
			t.Errorf("after the release: %+v", u)
		}
	})
}

func TestOnlyResizeExceedsAShare(t *testing.T) {
	for perHolder, want := range map[int64]int64{0: 70, 5: 5} {
		p := New(Options{Size: 80, PerHolder: perHolder})
		l := p.Open(User("a"))
		if l.GrowUpTo(1000); l.Places() != want {
			t.Errorf("the lease has %d places, want %d", l.Places(), want)
		}
		if l.Resize(90); p.Held(User("a")) != 90 || p.Open(User("b")).TryGrow(1) {
			t.Errorf("90 places are in use, but the pool reports %+v", p.Usage(2))
		}
	}
}
