package topiccmd_test

import (
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/persistence/logserver"
)

func TestConnectSignsInToASeparateLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	log, seed := cmdtest.StartLogProgram(t, t.TempDir())
	flags := logserver.NodeFlags(log.Data).With("--kafka", seed, "--log.partitions", "1")
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"), flags...)
	n.Prints(t, cli.ExitDone, "totals", "topic", "create", "totals")

	n.Prints(t, cli.ExitDone, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-", "topic", "connect", "totals", "--user", "ana")
	n.Prints(t, cli.ExitDone, "gemello user create NAME", "topic", "connect", "totals")
}
