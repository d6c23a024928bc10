package engine

import (
	"fmt"
	"sync"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestAnEditTakesEffectAtItsOffsets(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		r.apply(hot(30))
		n := r.start()
		r.sync(n)
		n.stop()
		r.send("a", 25) // fine for the first version
		r.send("b", 31)
		r.apply(hot(20))
		r.send("c", 25)
		r.send("b", 25) // would clear the alarm of the first version
		r.send("b", 20)
		r.start()
		events := r.wantEventsOf(3)
		if fmt.Sprint(events) != "map[b:[raised cleared] c:[raised]]" {
			r.Errorf("the events are %v", events)
		}
	})
}

// wantEventsOf waits for a number of events, and returns their states by key.
func (r *rig) wantEventsOf(count int) map[string][]alarm.State {
	r.Helper()
	r.eventually("the events", func() bool { return len(r.events()) >= count })
	states := map[string][]alarm.State{}
	for _, e := range r.events() {
		states[e.Key] = append(states[e.Key], e.State)
	}
	return states
}

func TestAnEditWaitsForAnEngineThatLags(t *testing.T) {
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	stalled, resume := make(chan struct{}), make(chan struct{})
	stall := sync.OnceFunc(func() {
		close(stalled)
		<-resume
	})
	r.start(func(o *Options) {
		o.Faults.BeforeCommit = func([]alarm.Event) error {
			stall()
			return nil
		}
	})
	<-stalled
	r.send("a", 31)
	r.send("a", 25)
	r.apply(hot(20))
	r.send("a", 25)
	close(resume)
	r.wantEvents("hot a raised", "hot a cleared", "hot a raised")
}

func TestARuleMovesToAnotherTopic(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		r.createTopic(eventlog.TopicSpec{Name: "rows", Partitions: 2})
		r.produce("rows", "", `{"site":"old","t":99}`)
		r.apply(hot(30))
		n := r.start()
		r.send("a", 31)
		r.wantEvents("hot a raised")
		r.apply(alarm.Rule{Name: "hot", Topic: "rows", Key: "site", When: "t > 30"})
		r.sync(n)
		r.send("b", 31)
		r.produce("rows", "", `{"site":"milan","t":31}`)
		r.wantEvents("hot a raised", "hot a cleared rule-changed", "hot milan raised")
	})
}

func TestARuleThatWasDeletedDuringAnOutageRaisesNothingMore(t *testing.T) {
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	n := r.start()
	r.send("a", 31)
	r.wantEvents("hot a raised")
	n.stop()
	r.replace("hot")
	r.send("b", 31)
	r.sync(r.start())
	r.wantEvents("hot a raised", "hot a cleared rule-deleted")
}

func TestOnlyAnAcceptedDeletionClearsADevicesAlarm(t *testing.T) {
	t.Parallel()
	r := newRig(t, true)
	request := func(kind, body string, refused bool, headers ...string) {
		record := deviceRecord(kind, "a", body, append(headers, device.HeaderRefusalList, "s")...)
		r.append(record)
		r.refused[fmt.Sprint(record.Partition, " ", record.Offset)] = refused
	}
	create, err := (&device.Change{Wanted: device.Identity{DeviceID: "a"}}).AppendBinary(nil)
	r.must(err)
	r.apply(hot(30))
	r.send("a", 31)
	request(device.KindDelete, "", true, device.HeaderIfMatch, "stale")
	request(device.KindDelete, "", false, device.HeaderModule, "m")
	r.send("a", 20)
	r.send("a", 31)
	request(device.KindDelete, "", false, device.HeaderIfMatch, "current")
	request(device.KindIdentity, string(create), true)
	r.send("a", 32) // a straggler
	request(device.KindIdentity, string(create), false)
	r.send("a", 33)
	request(device.KindDelete, "", false)
	r.start()
	events := r.wantEvents("hot a raised", "hot a cleared", "hot a raised", "hot a cleared device-deleted", "hot a raised", "hot a cleared device-deleted")
	if string(events[4].Values) != `{"t":33}` {
		t.Errorf("the new device's alarm has the values %s", events[4].Values)
	}
}

func TestARestoredHubKeepsItsAlarmsWithoutPositions(t *testing.T) {
	t.Parallel()
	old := newRig(t, true)
	old.apply(hot(30))
	n := old.start()
	for range 10 {
		old.send("a", 31)
	}
	old.wantEvents("hot a raised")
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
	r.send("a", 31)
	r.send("a", 20)
	r.start()
	r.wantEvents("hot a cleared")
}
