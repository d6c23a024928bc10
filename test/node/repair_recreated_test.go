package node

import (
	"fmt"
	"testing"
	"time"
)

func TestARecreatedPipelineFillsTheWindowsSinceItsDeletion(t *testing.T) {
	slowInParallel(t)
	n := startRepairNode(t, "a", historyConfig(t), nil)
	send := func(value int) {
		n.Message("d", fmt.Sprintf(`{"t":%q,"n":%d}`, time.Now().Format(time.RFC3339Nano), value))
	}
	n.Device("d")
	n.applySum("witness", "n", "devices", "second")
	n.applySum("sums", "n", "devices", "second")
	send(1)
	n.awaitSum("sums", 1)

	n.Must("DELETE", "/pipelines/sums", "")
	send(10)
	n.awaitSum("witness", 11) // the reading's window has closed
	n.applySum("sums", "n", "devices", "second")
	n.awaitSum("sums", 11)
}
