package engine

import (
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestARestoreClearsTheAlarmsOfDevicesThatTheBackupLacks(t *testing.T) {
	slow(t)
	t.Parallel()
	old := newRig(t, true)
	old.apply(hot(30))
	n := old.start()
	old.send("a", 31)
	old.wantEvents("hot a raised")
	old.send("b", 31)
	old.wantEvents("hot a raised", "hot b raised")
	n.stop()

	r := newRig(t, true)
	r.createTopic(n.state)
	for _, record := range old.read(n.state.Name) {
		if string(record.Key) != positionsKey {
			r.append(&eventlog.Record{Topic: n.state.Name, Key: record.Key, Value: record.Value})
		}
	}
	rule := old.List()[0]
	rule.Start = nil
	r.replace("hot", rule)
	r.gone["b"] = true
	r.start()
	r.wantEvents("hot b cleared device-deleted")
}
