package actors

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/cluster/peers"
)

// narrowLink takes as many messages as it has credit for. Its fields are guarded by backlogs.mu.
type narrowLink struct {
	backlogs
	credit, lost int
	broken       bool
	sent         []int64
}

func newNarrowLink(credit int) *narrowLink {
	l := &narrowLink{credit: credit}
	l.dropped = func() { l.lost++ }
	l.send = func(_ string, m peers.Message) error {
		switch {
		case l.broken:
			return peers.ErrUnreachable
		case l.credit == 0:
			return peers.ErrBusy
		}
		l.credit--
		l.sent = append(l.sent, m.Claim)
		return nil
	}
	return l
}

func (l *narrowLink) change(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

func (l *narrowLink) awaitRetry() {
	<-time.After(backlogRetry)
	synctest.Wait()
}

func TestMessagesWaitInOrderForABusyLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newNarrowLink(2)
		post := func(numbers ...int64) {
			for _, n := range numbers {
				if err := l.post("b", peers.Message{Claim: n}); err != nil {
					t.Fatal(err)
				}
			}
		}
		post(1, 2, 3, 4, 5)
		l.change(func() { l.credit = 2 })
		post(6) // must not overtake, although the link has room
		l.awaitRetry()
		l.change(func() { l.credit = 10 })
		l.awaitRetry()
		post(7)
		if want := []int64{1, 2, 3, 4, 5, 6, 7}; !slices.Equal(l.sent, want) || l.lost != 0 || len(l.of) != 0 {
			t.Errorf("sent %v, lost %d and kept %d backlogs; want %v", l.sent, l.lost, len(l.of), want)
		}
	})
}

func TestABacklogIsBoundedAndEndsWithItsLink(t *testing.T) {
	for size, room := range map[int]int{1: maxBacklogMessages, 1 << 20: maxBacklogBytes >> 20} {
		synctest.Test(t, func(t *testing.T) {
			l, m := newNarrowLink(0), peers.Message{Body: make([]byte, size)}
			for range room {
				if err := l.post("b", m); err != nil {
					t.Fatal(err)
				}
			}
			if err := l.post("b", m); !errors.Is(err, peers.ErrBusy) {
				t.Errorf("a full backlog of %d messages answered %v", room, err)
			}
			l.change(func() { l.broken = true })
			l.awaitRetry()
			if err := l.post("b", m); !errors.Is(err, peers.ErrUnreachable) || l.lost != room {
				t.Errorf("after the link broke: %v, and %d of %d messages were counted as lost", err, l.lost, room)
			}
		})
	}
}
