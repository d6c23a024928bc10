package host

import (
	"context"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// TestAFencedHostWaitsToSeeByWhom: the one that took over shows with its first commit.
// What is the newest checkpoint until then would send the older process back in.
func TestAFencedHostWaitsToSeeByWhom(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	log := newTestLog(t, nil, eventlog.TopicSpec{Name: "c", Partitions: 1})
	start := time.Unix(1_800_000_000, 0)
	lives := []string{NewLife("n", start), NewLife("n", start.Add(time.Second)), NewLife("n", start.Add(2*time.Second))}
	commit := func(life string) (offset int64) {
		t.Helper()
		r := &eventlog.Record{Topic: "c", Key: []byte("core"), Value: recovery.AppendCheckpoint(nil, &recovery.Checkpoint{Core: "core", Node: life})}
		log.append(r)
		return r.Offset
	}
	g := &Group{GroupOptions: GroupOptions{Log: log.Log, Clock: log.Now, Topics: eventlog.TopicNames{Checkpoints: "c"}, Life: lives[1], Partitions: 1, Heartbeat: time.Hour}}
	h := &Host{Options: Options{Name: "core"}, group: g}

	for _, c := range []struct {
		what    string
		before  string // whose checkpoint is the newest when it is fenced
		by      string
		earlier bool
	}{
		{"a later process, before the first commit of either", lives[0], lives[2], false},
		{"a later process, after a commit", lives[1], lives[2], false},
		{"an earlier process that came back", lives[1], lives[0], true},
	} {
		at := commit(c.before)
		if h.begun = at; c.before == g.Life {
			h.begun = at - 1
		}
		got := make(chan bool, 1)
		go func() { got <- h.earlierOwner(ctx) }()
		select {
		case <-got:
			t.Errorf("%s: decided before it can be known", c.what)
			continue
		case <-time.After(100 * time.Millisecond):
		}
		commit(c.by)
		if earlier := <-got; earlier != c.earlier {
			t.Errorf("%s: taken for an earlier owner: %t", c.what, earlier)
		}
	}
}
