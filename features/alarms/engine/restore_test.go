package engine

import (
	"testing"

	"github.com/gemello/gemello/device"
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

	r := restoreOf(t, old, n)
	r.gone["b"] = true
	r.start()
	r.wantEvents("hot b cleared device-deleted")
}

// A backup can have a device that was created again, while its alarms know only of the deletion.
func TestARestoreJudgesADeviceThatWasCreatedAgainBeforeTheBackup(t *testing.T) {
	slow(t)
	t.Parallel()
	old := newRig(t, true)
	old.apply(hot(30))
	n := old.start()

	old.send("a", 31)
	old.append(deviceRecord(device.KindDelete, "a", ""))
	old.wantEvents("hot a raised", "hot a cleared device-deleted")
	n.stop()

	r := restoreOf(t, old, n)
	r.start()
	r.send("a", 31)
	r.wantEvents("hot a raised")
}

// restoreOf returns a new hub with the rule and the alarms of a stopped one, as a backup has them.
func restoreOf(t *testing.T, old *rig, n node) *rig {
	t.Helper()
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
	return r
}
