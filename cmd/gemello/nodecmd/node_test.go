package nodecmd_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/datadir"
)

func TestADrainedNodeEndsWithCode0(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir())
	if out := n.Must(t, "node", "drain"); !strings.HasPrefix(out, "the node stopped after ") {
		t.Errorf("it prints %q", out)
	}
	if _, err := datadir.ReadRunInfo(n.Data); err == nil {
		t.Error("the command returned before the node had ended")
	}
	n.Stop() // tells the exit code
}
