package recorder

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestTheLedgerHasTheDocumentedBytes(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.send(1)
	must(t, r.node().Flush(t.Context()))
	record, _, err := r.log.LastByKey(t.Context(), "hub.sink-files", 0, []byte("history.devices"))
	must(t, err)
	page, err := os.ReadFile("../../../docs/internals/formats/history.md")
	must(t, err)
	if value := strings.Replace(string(record.Value), filepath.ToSlash(r.dir), "/data/history", 1); !strings.Contains(string(page), "\n"+value+"\n") {
		t.Errorf("the page lacks %s", value)
	}

	r.append(eventlog.Record{Topic: record.Topic, Key: record.Key, Value: []byte(`{"version":2}`)})
	wantError(t, r.node().work(), "upgrade this node")
}
