package eventlog_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// commits follows the commits of partition 0 and returns them as "offset:key=value".
func (u *underTest) commits(t *testing.T, topic string, from int64) <-chan string {
	t.Helper()
	ctx, cancel := context.WithCancel(within(t))
	got, ended := make(chan string, 100), make(chan error, 1)
	go func() {
		ended <- u.FollowCommits(ctx, topic, map[int32]int64{0: from}, func(r *eventlog.Record) { got <- word(r) }, nil)
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("FollowCommits ended with %v", err)
		}
	})
	return got
}

func expect(t *testing.T, got <-chan string, want ...string) {
	t.Helper()
	for _, w := range want {
		select {
		case g := <-got:
			if g != w {
				t.Errorf("got %s, want %s", g, w)
			}
		case <-time.After(10 * time.Second):
			t.Fatalf("%s did not come", w)
		}
	}
}

func (u *underTest) commit(t *testing.T, term *eventlog.Term, records ...eventlog.Record) {
	t.Helper()
	if err := term.Commit(within(t), records); err != nil {
		t.Fatal(err)
	}
}

func TestCommitsComeBesideTheOpenTransactionOfAnother(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "checkpoints", eventlog.TopicSpec{Compacted: true})
	got := u.commits(t, topic, 0)
	u.openTransaction(t, "dead", record(topic, 0, "a", "open")) // 0
	term := u.term(t, "alive")
	u.commit(t, term, record(topic, 0, "b", "old"), record(topic, 0, "c", "1"), record(topic, 0, "b", "new")) // 1-4
	expect(t, got, "2:c=1", "3:b=new")
	appendAll(t, u.appender(t, eventlog.AppenderOptions{}), &eventlog.Record{Topic: topic, Key: []byte("d"), Value: []byte("plain")}) // 5
	expect(t, got, "5:d=plain")
	next := u.term(t, "dead") // fences the dead one and aborts: 6
	u.commit(t, next, record(topic, 0, "a", "after"))
	expect(t, got, "7:a=after")
}

func TestLastCommittedDoesNotWaitAndFollowCommitsGoesOnFromThere(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "checkpoints", eventlog.TopicSpec{Compacted: true})
	term := u.term(t, "alive")
	u.commit(t, term, record(topic, 0, "a", "1"))               // 0-1
	u.openTransaction(t, "dead", record(topic, 0, "b", "open")) // 2
	u.commit(t, term, record(topic, 0, "a", "2"))               // 3-4
	r, next, found, err := u.LastCommitted(within(t), topic, 0, []byte("a"))
	if err != nil || !found || word(r) != "0:a=1" || next != 2 {
		t.Fatalf("got %v, %d, %v, %v", r, next, found, err)
	}
	if r, next, found, err := u.LastCommitted(within(t), topic, 0, []byte("b")); err != nil || found || next != 2 {
		t.Errorf("an open transaction gave %v, %d, %v", r, next, err)
	}
	expect(t, u.commits(t, topic, next), "3:a=2")
}

func TestATransactionTooLargeToHoldIsReadAgain(t *testing.T) {
	t.Parallel()
	u := newLog(t)
	topic := u.topic(t, "checkpoints", eventlog.TopicSpec{Compacted: true})
	got := u.commits(t, topic, 0)
	u.openTransaction(t, "dead", record(topic, 0, "dead", "open")) // 0
	var records []eventlog.Record
	for key := range 12 {
		records = append(records, eventlog.Record{Topic: topic, Key: []byte{'a' + byte(key)}, Value: make([]byte, 800_000)})
	}
	term := u.term(t, "alive")
	u.commit(t, term, records...)                  // 1-13
	u.commit(t, term, record(topic, 0, "m", "is")) // 14
	for offset := range 12 {
		select {
		case g := <-got:
			if want := fmt.Sprintf("%d:%c=\x00", offset+1, 'a'+offset); !strings.HasPrefix(g, want) || len(g) < 800_000 {
				t.Errorf("got %.20q of %d bytes, want %q", g, len(g), want)
			}
		case <-time.After(10 * time.Second):
			t.Fatalf("record %d did not come", offset)
		}
	}
	expect(t, got, "14:m=is")
}

func TestFollowersGoOnAtTheStartWhereTheirPositionIsGone(t *testing.T) {
	u := newLog(t)
	topic := u.topic(t, "checkpoints", eventlog.TopicSpec{Compacted: true})
	u.commit(t, u.term(t, "alive"), record(topic, 0, "a", "1"))
	expect(t, u.commits(t, topic, 1000), "0:a=1")
}

func TestFollowersOfAMissingTopicSaySo(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	u := newLog(t)
	err := u.FollowCommits(within(t), u.prefix+".missing", map[int32]int64{0: 0}, func(*eventlog.Record) {}, nil)
	if !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("got %v", err)
	}
}

// A log that goes away takes its connections along and refuses new ones.
func TestFollowersGoOnWhenTheLogComesBack(t *testing.T) {
	t.Parallel() // it mostly waits for the Kafka client to retry
	u := newLog(t)
	topic := u.topic(t, "checkpoints", eventlog.TopicSpec{Compacted: true})
	line := &cutLine{}
	cut := &underTest{Log: u.connect(t, eventlog.Options{Seeds: []string{u.seed}, DialContext: line.dial})}
	got := cut.commits(t, topic, 0)
	term := u.term(t, "alive")
	u.commit(t, term, record(topic, 0, "a", "1"))
	expect(t, got, "0:a=1")
	line.set(true)
	u.commit(t, term, record(topic, 0, "a", "2"))
	line.awaitRefused(t)
	line.set(false)
	expect(t, got, "2:a=2")
}

// cutLine is a network that can be cut.
type cutLine struct {
	mu      sync.Mutex // guards the following
	cut     bool
	conns   []net.Conn
	refused int
}

func (l *cutLine) dial(ctx context.Context, network, address string) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut {
		l.refused++
		return nil, errors.New("the line is cut")
	}
	c, err := (&net.Dialer{}).DialContext(ctx, network, address)
	if err == nil {
		l.conns = append(l.conns, c)
	}
	return c, err
}

func (l *cutLine) set(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = cut
	for _, c := range l.conns {
		c.Close()
	}
	l.conns = nil
}

// awaitRefused returns when the line has refused several connections.
func (l *cutLine) awaitRefused(t *testing.T) {
	t.Helper()
	for ctx := within(t); ; {
		l.mu.Lock()
		refused := l.refused
		l.mu.Unlock()
		if refused > 5 {
			return
		}
		if !pause.For(ctx, 10*time.Millisecond) {
			t.Fatal("the follower does not try to connect")
		}
	}
}
