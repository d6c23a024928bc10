package settings

import (
	"slices"
	"testing"
	"time"
)

func TestAddressesStandForADayAndGoWithTheirProcess(t *testing.T) {
	log := newLog(t)
	s := node(t, log)
	put(t, s, "policies", "x")
	put(t, s, Member+"broken", "{")
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	moved, version := s.NextChange(), s.version
	<-s.Changed
	advertise := func(process, address string) {
		t.Helper()
		if err := s.Advertise(within(t), process, address, now); err != nil {
			t.Fatal(err)
		}
	}
	check := func(want ...string) {
		t.Helper()
		if got := s.Advertised(now); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	advertise("n1-a", "10.0.0.1:7946")
	advertise("n2-a", "10.0.0.2:7946")
	check("10.0.0.1:7946", "10.0.0.2:7946")
	if _, ok := s.all()[Member+"broken"]; ok {
		t.Error("an entry without address was kept")
	}
	advertise("n2-b", "10.0.0.2:7946") // started again
	if _, ok := s.all()[Member+"n2-a"]; ok {
		t.Error("the earlier process at an address was kept")
	}
	now = now.Add(AdvertisedFor - time.Hour)
	advertise("n1-a", "10.0.0.1:7946") // in time
	now = now.Add(2 * time.Hour)
	check("10.0.0.1:7946")
	advertise("n3-a", "10.0.0.3:7946")
	if err := s.Withdraw(within(t), "n1-a", nil); err != nil {
		t.Fatal(err)
	}
	check("10.0.0.3:7946")
	if left := len(s.all()); left != 3 { // with the trace of n2, which never withdrew
		t.Errorf("%d entries are left, want 3: %v", left, s.all())
	}

	select {
	case <-moved:
		t.Error("members woke who follows the settings")
	case <-s.Changed:
		t.Error("members had the settings applied again")
	default:
	}
	if s.version != version {
		t.Errorf("members moved the version from %d to %d", version, s.version)
	}
	if values := s.Snapshot(); len(values) != 1 {
		t.Errorf("members are in the snapshot: %v", values)
	}
}

func TestANodeIsExpectedUntilItIsWithdrawnOrReplaced(t *testing.T) {
	s := node(t, newLog(t))
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	advertise := func(p Process, want ...Process) {
		t.Helper()
		if err := s.Advertise(within(t), p.Name, p.Address, now); err != nil {
			t.Fatal(err)
		}
		if got := s.Expected(); !slices.Equal(got, want) {
			t.Errorf("after %v: %v are expected, want %v", p, got, want)
		}
	}
	a, b := Process{"a-1", "a", "10.0.0.1:7946"}, Process{"b-1", "b", "10.0.0.2:7946"}
	advertise(a, a)
	if got, want := string(s.Get("member/a-1")), `{"address":"10.0.0.1:7946","until":"2030-01-02T00:00:00Z","node":"a"}`; got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	put(t, s, "member/old-1", `{"address":"10.0.0.9:7946","until":"2030-01-02T00:00:00Z"}`) // of a build that never withdraws
	advertise(a, a)
	now = now.Add(30 * AdvertisedFor)
	advertise(b, a, b)
	if got := s.Advertised(now); !slices.Equal(got, []string{b.Address}) {
		t.Errorf("nodes look for each other at %v", got)
	}
	moved, successor := Process{"a-2", "a", "10.0.0.3:7946"}, Process{"c-1", "c", b.Address}
	advertise(moved, moved, b)
	advertise(successor, moved, successor)
	if err := s.Withdraw(within(t), moved.Name, nil); err != nil || !slices.Equal(s.Expected(), []Process{successor}) {
		t.Errorf("after a withdrawal: %v, %v", s.Expected(), err)
	}
}
