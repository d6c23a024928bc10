package sharing

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/store"
)

// node is a Watch with a manual clock whose only peer is "b".
type node struct {
	*Watch
	t      *testing.T
	peers  []Peer
	report func() (Report, error) // of b; nil if b does not answer
	asks   int
	now    time.Time
	log    strings.Builder
}

func openStore(t *testing.T, dir string) *store.Store {
	t.Helper()
	s, err := store.Open(store.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func newNode(t *testing.T, dir string, assumeShared bool) *node {
	n := &node{t: t, now: time.Unix(1e9, 0)}
	n.Watch = New(Options{
		Store: openStore(t, dir), Node: "a", AssumeShared: assumeShared, Peers: func() []Peer { return n.peers }, Ask: n.ask,
		Logger: slog.New(slog.NewTextHandler(&n.log, nil)), Now: func() time.Time { return n.now },
	})
	return n
}

func (n *node) ask(context.Context) []Report {
	if n.asks++; n.report == nil {
		return nil
	}
	report, err := n.report()
	if err != nil {
		n.t.Fatal(err)
	}
	return []Report{report}
}

// startPeer starts a new process of node b on a directory.
func (n *node) startPeer(process, dir string) {
	n.peers, n.report = []Peer{{"b", process}}, New(Options{Store: openStore(n.t, dir), Node: "b"}).Report
}

// expect lets time pass, and then checks whether the node accepts writes.
func (n *node) expect(accepts bool, after time.Duration, when string) {
	n.t.Helper()
	n.now = n.now.Add(after)
	n.look(n.t.Context())
	err := n.CheckWrite()
	if accepts && err != nil || !accepts && (!errors.Is(err, ErrNotShared) || !strings.Contains(err.Error(), "node b; set files.dir")) {
		n.t.Errorf("%s: the error is %v", when, err)
	}
}

func TestTheDefaultDirectoryIsNotSharedUntilProven(t *testing.T) {
	dir := t.TempDir()
	n := newNode(t, dir, false)
	n.expect(true, 0, "alone")
	n.peers = []Peer{{"b", "b-1"}}
	n.expect(false, 0, "with a node that has not answered")
	n.startPeer("b-1", t.TempDir())
	n.expect(false, retryAfter, "with a node on another directory")
	n.peers[0].Process, n.report = "", nil
	n.expect(false, recheckAfter, "while that node is down")
	if s := n.Status(); !s.Rejected.Equal(n.now) || n.asks != 2 || strings.Count(n.log.String(), "files.dir is not set on node a") != 1 {
		t.Errorf("the status is %+v after %d requests, and the log is:\n%s", s, n.asks, &n.log)
	}
	n.startPeer("b-2", dir)
	n.expect(true, retryAfter, "with a node on the same directory")
	n.peers[0].Process, n.report = "", nil
	n.expect(true, recheckAfter, "while that node restarts")
}

func TestAConfiguredDirectoryIsSharedUntilDisproven(t *testing.T) {
	dir, copied := t.TempDir(), t.TempDir()
	n := newNode(t, dir, true)
	n.peers = []Peer{{"b", "b-0"}}
	for range 60 {
		n.expect(true, time.Second, "with a node of an earlier version")
	}
	if n.asks != 5 {
		t.Errorf("a node that never answers was asked %d times in a minute, want 5", n.asks)
	}
	for _, process := range []string{"b-1", "b-2"} {
		n.startPeer(process, dir)
		n.expect(true, retryAfter, "with a node on the same directory")
	}
	if markers, err := os.ReadDir(filepath.Join(dir, ".gemello", "nodes")); err != nil || len(markers) != 1 {
		t.Errorf("after a restart, the markers are %v (error %v)", markers, err)
	}
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	n.startPeer("b-3", copied)
	n.expect(false, retryAfter, "with a node on a copy of the directory")
	n.startPeer("b-4", dir)
	n.expect(true, retryAfter, "after the mistake was corrected")
	n.startPeer("b-4", copied)
	n.expect(true, retryAfter, "before the next check")
	n.expect(false, recheckAfter, "after the node's volume has changed")
	n.startPeer("b-5", dir)
	n.expect(true, 0, "after the volume was mounted again")
	n.peers, n.report = []Peer{{"b", "b-6"}}, func() (Report, error) { return Report{Node: "b"}, nil }
	n.expect(false, retryAfter, "with a node that uses an external account")
	n.peers = nil
	n.expect(true, 0, "after the node has left")
}
