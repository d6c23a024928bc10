package archive

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/files/sharing"
	"github.com/gemello/gemello/sinks/file"
)

func open(t *testing.T, o Options) *Archive {
	t.Helper()
	a, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestNodesMustShareTheDirectory(t *testing.T) {
	mine, other := filepath.Join(t.TempDir(), "archive"), t.TempDir()
	for _, c := range []struct {
		name, peerDir string // without a directory, the other node does not answer
		chosen        bool
		want          string
	}{
		{"same directory", mine, true, ""},
		{"same directory by default", mine, false, ""},
		{"other directory", other, true, "archive.dir on node a is not the directory used by node b"},
		{"default directories", other, false, "archive.dir is not set on node a"},
		{"no answer", "", true, ""},
		{"no answer by default", "", false, "archive.dir is not set on node a"},
	} {
		var peer otherNode
		if c.peerDir != "" {
			peer.calls = open(t, Options{Data: t.TempDir(), Node: "b", Sinks: file.Options{ArchiveDir: c.peerDir}}).Calls()
		}
		a := open(t, Options{
			Data: t.TempDir(), Node: "a", Chosen: c.chosen, Sinks: file.Options{ArchiveDir: mine},
			Peers:   func() []sharing.Peer { return []sharing.Peer{{Node: "b", Process: "1"}} },
			Cluster: peer,
		})
		if err := a.sinks.CheckShared(t.Context()); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

// otherNode is the node b, which is silent if it has no handlers.
type otherNode struct{ calls nodecall.Router }

func (n otherNode) CollectReports(_ context.Context, request []byte) ([][]byte, []string) {
	answer, err := n.calls.Answer(request)
	if err != nil {
		return nil, []string{"b"}
	}
	return [][]byte{answer}, nil
}

func TestOpenRemovesTheSpoolOfAKilledProcess(t *testing.T) {
	data := t.TempDir()
	if err := os.MkdirAll(filepath.Join(data, spoolDir, "left"), 0o700); err != nil {
		t.Fatal(err)
	}
	open(t, Options{Data: data})
	if left, err := os.ReadDir(data); len(left) > 0 || err != nil {
		t.Errorf("the data directory has %v: %v", left, err)
	}
}
