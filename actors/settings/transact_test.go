package settings

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestChangesOfTwoNodesAtTheSameTimeAreAllMade(t *testing.T) {
	log := newLog(t)
	const each = 10
	nodes := []*Settings{node(t, log), node(t, log)}
	var wg sync.WaitGroup
	for i, s := range nodes {
		wg.Go(func() {
			for j := range each {
				err := s.Change(within(t), device.SettingChange{Setting: "list"}, func(old []byte) ([]byte, error) {
					return fmt.Appendf(slices.Clone(old), "%d.%d ", i, j), nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	last := node(t, log)
	got := strings.Fields(string(last.Get("list")))
	if len(got) != len(nodes)*each {
		t.Errorf("%d of %d changes are there: %v", len(got), len(nodes)*each, got)
	}
	for i := range nodes {
		if !slices.IsSorted(slices.DeleteFunc(slices.Clone(got), func(c string) bool { return c[0] != '0'+byte(i) })) {
			t.Errorf("changes of node %d are out of order: %v", i, got)
		}
	}
}

func TestAWriterThatStoodStillIsRefusedAndStartsAgain(t *testing.T) {
	log := newLog(t)
	frozen, other := node(t, log), node(t, log)
	put(t, frozen, "a", "0")
	var audited int
	frozen.Audit = func(_ context.Context, changes ...device.SettingChange) error {
		audited += len(changes)
		return nil
	}
	var seen []string
	err := frozen.Change(within(t), device.SettingChange{Setting: "a"}, func(old []byte) ([]byte, error) {
		seen = append(seen, string(old))
		if len(seen) == 1 {
			put(t, other, "a", "1")
		}
		return append(slices.Clone(old), '+'), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(seen, []string{"0", "1"}) || string(frozen.Get("a")) != "1+" {
		t.Errorf("it saw %q and wrote %s", seen, frozen.Get("a"))
	}
	if audited != 1 {
		t.Errorf("%d audit records for one change", audited)
	}
}

func TestAChangeWhoseAnswerWasLostIsNotMadeTwice(t *testing.T) {
	log := newLog(t)
	s, other := node(t, log), node(t, log)
	tx := transaction{Settings: s, id: "mine", change: func(map[string][]byte) ([]Entry, error) {
		return nil, errors.New("called again")
	}}
	s.expect(tx.id)
	term, err := log.NewTerm(within(t), log.topic, eventlog.TermOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer term.Close()
	if err := term.Commit(within(t), tx.records([]Entry{{Key: "a", Value: []byte("1")}})); err != nil {
		t.Fatal(err)
	}
	put(t, other, "a", "2") // over it
	if err := tx.attempt(within(t)); err != nil {
		t.Error(err)
	}
}

func TestAWriterThatIsAlwaysFencedGivesUp(t *testing.T) {
	log := newLog(t)
	s, other := node(t, log), node(t, log)
	s.takeTurn = func(context.Context, int) bool { return true }
	calls := 0
	err := s.Transact(within(t), func(map[string][]byte) ([]Entry, error) {
		calls++
		put(t, other, "a", "theirs")
		return []Entry{{Key: "a", Value: []byte("mine")}}, nil
	})
	if !errors.Is(err, device.ErrUnavailable) || !errors.Is(err, errContended) || calls != transactAttempts {
		t.Errorf("after %d calls: %v", calls, err)
	}
	if got := string(s.Get("a")); got != "theirs" {
		t.Errorf("a is %s", got)
	}
}

func TestWithoutAnAuditRecordThereIsNoChange(t *testing.T) {
	s := node(t, newLog(t))
	full := errors.New("the log is full")
	s.Audit = func(context.Context, ...device.SettingChange) error { return full }
	err := s.Change(within(t), device.SettingChange{Setting: "a"}, func([]byte) ([]byte, error) { return []byte("1"), nil })
	if !errors.Is(err, full) || s.Get("a") != nil {
		t.Errorf("got %v, and a is %q", err, s.Get("a"))
	}
}

func TestAFailedWriteIsAudited(t *testing.T) {
	log := newLog(t)
	s, other := node(t, log), node(t, log)
	s.takeTurn = func(context.Context, int) bool { return false }
	var audited []device.SettingChange
	s.Audit = func(_ context.Context, changes ...device.SettingChange) error {
		audited = append(audited, changes...)
		return nil
	}
	err := s.Change(within(t), device.SettingChange{Setting: "a"}, func([]byte) ([]byte, error) {
		put(t, other, "a", "theirs")
		return []byte("mine"), nil
	})
	if want := []device.SettingChange{{Setting: "a"}, {Setting: "a", Failed: true}}; err == nil || !slices.Equal(audited, want) {
		t.Errorf("got %v and the records %+v", err, audited)
	}
}
