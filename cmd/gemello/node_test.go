package main

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/datadir"
)

func TestADrainedNodeEndsWithCode0(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := startTestNode(t, t.TempDir())
	if out := n.must(t, "node", "drain"); !strings.HasPrefix(out, "the node stopped after ") {
		t.Errorf("it prints %q", out)
	}
	if _, err := datadir.ReadRunInfo(n.data); err == nil {
		t.Error("the command returned before the node had ended")
	}
	n.stop() // tells the exit code
}
