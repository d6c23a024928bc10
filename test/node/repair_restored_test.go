package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestRepairsAfterRestoresUseTheTwinsOfTheReadings(t *testing.T) {
	slowInParallel(t)
	c := historyConfig(t)
	n := startRepairNode(t, "a", c, nil)
	send := func(id string, at time.Time) {
		n.Message(id, fmt.Sprintf(`{"t":%q}`, at.Format(time.RFC3339Nano)))
	}
	moveAndSend := func(id string, factor int) {
		n.Must("PATCH", "/twins/"+id, fmt.Sprintf(`{"tags":{"factor":%d}}`, factor))
		send(id, time.Now())
	}
	restoreAndRepair := func(partitions int) {
		saved, files := n.Must("GET", "/backup", ""), os.DirFS(filepath.Join(c.Data, "history"))
		n.Stop()
		log, server := logtest.Start(t, logtest.Options{Remote: true})
		restore(t, []byte(saved), log, int32(partitions))
		c = historyConfig(t, server.Addr())
		c.Log.Partitions = partitions
		wiretest.PresetCertificates(t, c)
		if err := os.CopyFS(filepath.Join(c.Data, "history"), files); err != nil {
			t.Fatal(err)
		}
		n = startRepairNode(t, "a", c, nil)
		n.awaitText(n.requestRepair("bills"), `"state":"done"`)
	}
	n.Device("d")
	n.Device("removed")
	n.Must("PATCH", "/twins/d", `{"tags":{"factor":1}}`)
	n.applySum("bills", "$twin.tags.factor", "devices", "second")
	send("d", time.Now())
	moveAndSend("d", 10)
	moveAndSend("removed", 100)
	n.awaitSum("bills", 111)
	n.Must("DELETE", "/devices/removed", "")

	restoreAndRepair(3)
	n.awaitSum("bills", 111)
	moveAndSend("d", 1000)
	n.awaitSum("bills", 1111)

	restoreAndRepair(1)
	n.awaitSum("bills", 1111)
}
