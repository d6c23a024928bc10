package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/logtest"
)

// importAndUndo imports two readings and removes them again. It returns an error unless both counts are right.
func (n historyNode) importAndUndo(day int) error {
	var imported editapi.Imported
	status, answer := n.Admin("POST", "/history/import", importOf(day, day+2))
	if status != http.StatusOK || json.Unmarshal([]byte(answer), &imported) != nil || imported.Added != 2 || imported.Import == nil {
		return fmt.Errorf("the import gives %d %s", status, answer)
	}
	var undone editapi.Undone
	status, answer = n.Admin("DELETE", "/history/imports/"+imported.Import.ID, "")
	if status != http.StatusOK || json.Unmarshal([]byte(answer), &undone) != nil || undone.Removed != 2 {
		return fmt.Errorf("undoing the import gives %d %s", status, answer)
	}
	return nil
}

func TestImportsCountTheirReadingsWhileNodesJoin(t *testing.T) {
	t.Parallel()
	address, shared := logtest.Serve(t, logtest.Options{}).Addr(), t.TempDir()
	var editing sync.WaitGroup
	var done atomic.Bool
	defer editing.Wait()
	defer done.Store(true)
	for i, name := range []string{"a", "b", "c"} {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.History.Location = name, "127.0.0.1:0", shared
		n := startHistoryNode(t, c, hub.Options{})
		hubtest.Eventually(t, "the gate of raw imports", func() bool {
			status, _ := n.Admin("POST", "/history/import", `{"raw":true,`+importOf(100, 101)[1:])
			return status == http.StatusOK
		})
		var rounds atomic.Int64
		editing.Go(func() {
			for !done.Load() && !t.Failed() && rounds.Add(1) < 10_000 {
				if err := n.importAndUndo(10 * i); err != nil {
					t.Errorf("node %s: %v", name, err)
				}
			}
		})
		hubtest.Eventually(t, "ten rounds through the new node", func() bool { return rounds.Load() > 10 || t.Failed() })
	}
}
