package fleet_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/fleet"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

const (
	deviceLog = "hub.device-log"
	inMilan   = "tags.site = 'milan'"
)

// rig plays the alarm engine on a node.
type rig struct {
	t       *testing.T
	log     *eventlog.Log
	node    *actors.Node
	view    *fleet.View
	reports []string
}

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func newRig(t *testing.T, changes ...func(*actors.Options)) *rig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := &rig{t: t}
	r.log, _ = logtest.Start(t, logtest.Options{}) // only a node's own log has floors
	r.node = hubtest.StartActors(t, r.log, t.TempDir(), changes...)
	t.Cleanup(func() { hubtest.StopActors(t, r.node) })
	return r
}

// apply stores a rule as the admin API does.
func (r *rig) apply(rule alarm.Rule) alarm.Stored {
	done, err := r.node.Catalog.StartTwinsFor(r.t.Context(), rule)
	r.check(err)
	defer done()
	stored := alarm.Stored{Rule: rule, Applied: time.Now(), Start: r.ends()}
	value, err := json.Marshal(stored)
	r.check(err)
	r.check(r.node.SharedSettings().Put(r.t.Context(), settings.Entry{Key: settings.AlarmRule + rule.Name, Value: value}))
	return stored
}

// open starts a new view, as a new owner of the engine does.
func (r *rig) open(rules ...alarm.Stored) {
	changed := func(id string, at time.Time) {
		if at.IsZero() {
			r.t.Errorf("%s was changed at no time", id)
		}
		r.reports = append(r.reports, fmt.Sprint(id, " changed ", r.view.Selects(inMilan, id)))
	}
	r.view = fleet.New(fleet.Options{Twins: r.node.TwinKeeper(), Partitions: r.node.Partitions(), Changed: changed})
	r.t.Cleanup(r.view.Close)
	r.check(r.view.SetRules(rules, [][]string{{"tags", "site"}}))
}

func (r *rig) ends() []int64 {
	ends, err := r.log.Offsets(r.t.Context(), deviceLog)
	r.check(err)
	return []int64{ends[0].High, ends[1].High}
}

// expect follows all partitions up to the given offsets until the view has made the wanted reports.
func (r *rig) expect(next []int64, want ...string) {
	r.t.Helper()
	hubtest.Eventually(r.t, fmt.Sprint(want), func() bool {
		for p, offset := range next {
			r.check(r.view.Follow(r.t.Context(), int32(p), offset))
		}
		return r.view.Ready() && len(r.reports) >= len(want)
	})
	if slices.Sort(r.reports); !slices.Equal(r.reports, want) {
		r.t.Fatalf("the view has reported %q, want %q", r.reports, want)
	}
	r.reports = nil
}

func (r *rig) create(id, module string) {
	_, err := r.node.PutIdentity(r.t.Context(), device.Change{Wanted: device.Identity{DeviceID: id, ModuleID: module, Auth: device.Auth{Type: device.AuthNone}}})
	r.check(err)
}

func (r *rig) move(id, module, site string) {
	_, err := r.node.PatchTwin(r.t.Context(), device.TwinChange{DeviceID: id, ModuleID: module, Body: fmt.Appendf(nil, `{"tags":{"site":%q}}`, site)})
	r.check(err)
}

// send returns the offset of a new message.
func (r *rig) send(id string) int64 {
	done := make(chan error, 1)
	r.node.Publish(r.t.Context(), registry.Telemetry{DeviceID: id, Body: []byte("{}")}, func(err error) { done <- err })
	r.check(<-done)
	return r.ends()[r.node.PartitionOf(id)] - 1
}

func (r *rig) await(partition int32, offset int64) {
	for {
		wait, err := r.view.Await(r.t.Context(), partition, offset)
		if r.check(err); wait == nil {
			return
		}
		select {
		case <-wait:
		case <-time.After(hubtest.Patience):
			r.t.Fatalf("the view does not reach offset %d", offset)
		}
	}
}

func (r *rig) historyRuns() bool {
	running := false
	for p := range r.node.Partitions() {
		err := r.node.Do(r.t.Context(), p, func(c *devices.Core) { running = running || c.TwinHistory().Running() })
		running = running || err != nil
	}
	return running
}

func TestEachMessageSeesTheTwinOfItsOffset(t *testing.T) {
	r := newRig(t)
	r.create("d", "")
	r.create("d", "m")
	r.move("d", "", "milan")
	r.move("d", "m", "rack")
	plain := r.apply(alarm.Rule{Name: "plain", When: "t > 1"})
	if _, err := r.log.Topic(t.Context(), "hub.twin-history"); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("a rule that needs no twins has created their history: %v", err)
	}
	rule := r.apply(alarm.Rule{Name: "hot", When: "site = $twin.tags.site", Devices: inMilan})
	sites, offsets := []string{"milan", "rome", "turin", "milan"}, []int64{r.send("d")}
	for _, site := range sites[1:] {
		r.move("d", "", site)
		offsets = append(offsets, r.send("d"))
	}
	p := r.node.PartitionOf("d")
	for first := range offsets { // the engine may restart at any message
		r.open(plain, rule)
		for i := first; i < len(offsets); i++ {
			r.check(r.view.Follow(t.Context(), p, offsets[i]))
			r.await(p, offsets[i])
			site, ofModule := r.view.Twin(p, "d", "")[0].Str(), r.view.Twin(p, "d", "m")[0].Str()
			if selected := r.view.Selection(p, "d").Has(r.view.Selector(inMilan)); site != sites[i] || ofModule != "rack" || selected != (site == "milan") {
				t.Errorf("from message %d, message %d sees %q, and %q for the module; selected: %v", first, i, site, ofModule, selected)
			}
		}
	}

	added := r.node.Partitions() // a partition that somebody has added to the device log
	r.view.Keep(added, 0)
	r.check(r.view.Follow(t.Context(), added, 0))
	r.await(added, 0)
	if r.view.Twin(added, "d", "") != nil || r.view.Selection(added, "d").Exists() {
		t.Error("a partition that the hub does not have knows a device")
	}

	r.check(r.view.SetRules([]alarm.Stored{plain}, nil))
	if wait, err := r.view.Await(t.Context(), p, 1<<40); wait != nil || err != nil || r.view.Active() {
		t.Errorf("a view that no rule needs waits or keeps its tables: %v", err)
	}
	r.check(r.node.SharedSettings().Put(t.Context(), settings.Entry{Key: settings.AlarmRule + "hot"}))
	hubtest.Eventually(t, "the end of the twin history", func() bool { return !r.historyRuns() })
}

func TestTheViewReportsDevicesWithoutAnyMessage(t *testing.T) {
	r := newRig(t)
	for _, id := range []string{"a", "b", "c"} {
		r.create(id, "")
	}
	r.create("a", "m")
	r.move("a", "", "milan")
	rule := r.apply(alarm.Rule{Name: "silent", Silent: "1m", Devices: inMilan})
	r.open(rule)
	if r.view.Ready() {
		t.Error("the view is ready before it has loaded anything")
	}
	r.expect(rule.Start, "a changed true", "b changed false", "c changed false")

	r.move("a", "", "rome")
	r.move("b", "", "milan")
	r.move("c", "", "turin") // changes no selection
	r.check(r.node.DeleteIdentity(t.Context(), device.Ref{Device: "c"}, "", device.Audit{}))
	r.create("d", "")
	r.expect(rule.Start) // the engine has not come that far
	r.expect(r.ends(), "a changed false", "b changed true", "d changed false")

	// A deletion makes no report, and Follow does not wait until it is committed.
	hubtest.Eventually(t, "the deletion of c", func() bool {
		r.expect(r.ends())
		return !r.view.Selects("", "c")
	})

	// A new view starts at the old snapshot, but reports only the present.
	r.open(rule)
	present := []string{"a changed false", "b changed true", "d changed false"}
	r.expect(r.ends(), present...)
	if r.view.Selects("", "c") || !r.view.Selects("", "d") {
		t.Error("the view is wrong about which devices exist")
	}
	paths := [][]string{{"tags", "site"}}
	r.check(r.view.SetRules([]alarm.Stored{rule, {Rule: alarm.Rule{Name: "plain", When: "t > 1"}}}, paths))
	r.expect(r.ends())
	r.check(r.view.SetRules([]alarm.Stored{rule, {Rule: alarm.Rule{Name: "second", Silent: "1h"}}}, paths))
	r.expect(r.ends(), present...)
}

func TestRetentionKeepsTheTwinsOfTheEnginesPosition(t *testing.T) {
	var ahead atomic.Int64
	r := newRig(t, func(o *actors.Options) {
		o.Topics.Retention = time.Hour // a snapshot is due every half hour
		o.Clock = func() (at, stamp time.Time) { return time.Now().Add(time.Duration(ahead.Load())), time.Now() }
	})
	ids := []string{"a"}
	for i := 0; len(ids) < 2; i++ {
		if id := fmt.Sprint("b", i); r.node.PartitionOf(id) != r.node.PartitionOf("a") {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		r.create(id, "")
	}
	rule := r.apply(alarm.Rule{Name: "silent", Silent: "1m"})
	r.open(rule)
	r.view.Keep(0, rule.Start[0]) // the engine stands still in the first partition only
	// The cores must pass the engine's position before the clock jumps. A second snapshot at that
	// position would serve the engine too, so retention could delete the first snapshot.
	for _, id := range ids {
		r.move(id, "", "milan")
	}
	awaitFloor := func(p int32) {
		hubtest.Eventually(t, fmt.Sprint("a floor in partition ", p), func() bool {
			ahead.Add(int64(time.Hour))
			for _, id := range ids {
				r.node.RaiseFloor(deviceLog, r.node.PartitionOf(id), r.send(id))
			}
			// A change of the settings makes the node look at its floors at once.
			r.check(r.node.SharedSettings().Put(t.Context(), settings.Entry{Key: settings.Dashboard + "d", Value: fmt.Append(nil, ahead.Load())}))
			floor, _ := r.node.Floor("hub.twin-history", p)
			return floor > 10
		})
	}
	awaitFloor(1)
	if floor, ok := r.node.Floor("hub.twin-history", 0); floor != 0 || !ok {
		t.Errorf("retention may delete the twins before offset %d, which the engine needs", floor)
	}
	r.view.Close()
	awaitFloor(0)
}
