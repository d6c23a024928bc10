package actors

import (
	"context"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestNodesThatStartAtOnceOnAnEmptyLogAreOneHub(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "hub.settings", Partitions: 1, Compacted: true}); err != nil {
		t.Fatal(err)
	}
	var nodes [3]*Node
	for i := range nodes {
		s, err := settings.Open(t.Context(), log, "hub.settings")
		if err != nil {
			t.Fatal(err)
		}
		reader, err := log.NewReader(eventlog.ReaderOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		ctx, cancel := context.WithCancel(t.Context())
		followed := make(chan error, 1)
		go func() { followed <- s.Follow(ctx, reader) }()
		defer func() {
			cancel()
			if err := <-followed; err != nil {
				t.Error(err)
			}
		}()
		nodes[i] = &Node{options: Options{Data: t.TempDir()}, settings: s}
	}
	var starts errgroup.Group
	for _, n := range nodes {
		starts.Go(func() error { return n.writeHubIDs(t.Context(), "", "") }) // as all found the log empty
	}
	if err := starts.Wait(); err != nil {
		t.Fatal(err)
	}
	first, _, _ := nodes[0].hubIDs()
	for i, n := range nodes {
		remote, local, err := n.hubIDs()
		if err != nil || remote == "" || remote != first || local != first {
			t.Errorf("node %d belongs to hub %q, the log to %q, the first node's to %q (%v)", i, local, remote, first, err)
		}
	}
}
