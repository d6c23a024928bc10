package actors_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/feed"
	"github.com/gemello/gemello/persistence/recovery"
)

// eventRecord is a committed record of the events topic.
type eventRecord struct {
	offset int64
	number int64 // of its header; -1: it has none
	source string
}

// eventRecords waits until the events topic has at least n records, and returns them by partition.
func (h *harness) eventRecords(n int) map[int32][]eventRecord {
	h.t.Helper()
	all := map[int32][]eventRecord{}
	h.eventually(fmt.Sprint(n, " records in the events topic"), func() bool {
		ranges, err := h.log.Offsets(h.t.Context(), "hub.events")
		if err != nil {
			h.t.Fatal(err)
		}
		clear(all)
		count := 0
		for p, at := range ranges {
			err := h.log.ScanRange(h.t.Context(), "hub.events", p, at.Start, at.Stable, func(r *eventlog.Record) (err error) {
				e := eventRecord{offset: r.Offset, number: -1}
				for _, header := range r.Headers {
					switch header.Key {
					case eventlog.HeaderSequenceNumber:
						e.number, err = strconv.ParseInt(string(header.Value), 10, 64)
					case "iothub-message-source":
						e.source = string(header.Value)
					}
				}
				all[p] = append(all[p], e)
				count++
				return err
			})
			if err != nil {
				h.t.Fatal(err)
			}
		}
		return count >= n
	})
	return all
}

// numberedFromZero checks that the events topic has n records, which each partition numbers from 0.
// If a cut has aborted the first transaction of a partition, the numbers begin at the offset of the
// first committed record instead.
func (h *harness) numberedFromZero(n int) {
	h.t.Helper()
	for p, records := range h.eventRecords(n) {
		for i, e := range records {
			if e.number != records[0].offset+int64(i) {
				h.t.Fatalf("record %d of partition %d has the sequence number %d: %v", i, p, e.number, records)
			}
		}
	}
}

func (h *harness) showSystemEvents(on bool) {
	h.t.Helper()
	err := h.node.ChangeRouting(h.t.Context(), "put", "system-events", device.Audit{}, func(r *devices.Routing) error {
		r.HideSystemEvents = !on
		return nil
	})
	if err != nil {
		h.t.Fatal(err)
	}
}

// changeTwin changes the twin of a device n times, without waiting for the changes.
func (r *rig) changeTwin(id string, n int) {
	r.t.Helper()
	failed := make(chan error, n)
	for i := range n {
		r.appender.Append(r.t.Context(), &eventlog.Record{
			Topic: "hub.device-log", Key: []byte(id), Value: fmt.Appendf(nil, `{"n":%d}`, i),
			Headers: []eventlog.Header{{Key: device.HeaderKind, Value: []byte(device.KindReported)}},
		}, func(_ *eventlog.Record, err error) { failed <- err })
	}
	for range n {
		if err := <-failed; err != nil {
			r.t.Fatal(err)
		}
	}
}

func (h *harness) createDevice(id string) {
	h.t.Helper()
	if _, err := h.node.PutIdentity(h.t.Context(), device.Change{Wanted: device.Identity{DeviceID: id, Auth: device.Auth{Type: device.AuthNone}}}); err != nil {
		h.t.Fatal(err)
	}
}

func TestSystemEventsAreNumberedOnlyByARouteOrTheSetting(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	n := r.run(t.TempDir(), actors.Options{})
	defer n.end()
	r.createDevice("d")
	r.showSystemEvents(true) // does not apply to the creation, even if that is not committed yet
	r.changeTwin("d", 1)
	r.eventRecords(2)
	r.showSystemEvents(false)
	r.changeTwin("d", 1)
	r.eventRecords(3)
	err := n.ChangeRouting(t.Context(), "put", "routes", device.Audit{}, func(p *devices.Routing) error {
		p.Routes = []devices.Route{{Name: "twins", Source: devices.SourceTwin, Endpoints: []string{devices.EndpointEvents}}}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	r.changeTwin("d", 1)
	r.eventRecords(4)
	r.showSystemEvents(true) // with the route, the event is still written once
	r.changeTwin("d", 1)
	var got []int64
	for _, e := range r.eventRecords(5)[n.PartitionOf("d")] {
		got = append(got, e.number)
	}
	if want := []int64{-1, 0, -1, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("the sequence numbers are %v, want %v", got, want)
	}
}

func TestSequenceNumbersContinueAfterTheLossOfTheStores(t *testing.T) {
	t.Parallel()
	r := newRouted(t)
	dir := t.TempDir()
	n := r.run(dir, actors.Options{ReleaseTimeout: time.Millisecond})
	r.messages(20)
	r.eventRecords(20)
	r.messages(20)
	n.crash()
	if err := os.RemoveAll(filepath.Join(dir, "cores")); err != nil {
		t.Fatal(err)
	}
	n = r.run(dir, actors.Options{})
	defer n.end()
	r.messages(20)
	r.numberedFromZero(60)
}

func TestLongRunsOfSystemEventsBecomeGapsThatSurviveARestart(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const run = 2100 // enough for the host to look at the end of the partition
	r := newRig(t)
	dir := t.TempDir()
	n := r.run(dir, actors.Options{})
	r.showSystemEvents(true)
	r.createDevice("d")
	r.showSystemEvents(false)
	for i := range 3 {
		r.changeTwin("d", run)
		r.eventRecords(1 + (i+1)*run)
		n.end()
		n = r.run(dir, actors.Options{})
	}
	defer n.end()
	r.showSystemEvents(true)
	r.changeTwin("d", 1)
	p := n.PartitionOf("d")
	records := r.eventRecords(2 + 3*run)[p]
	last := records[len(records)-1]

	rec, _, err := r.log.LastByKey(t.Context(), "hub.checkpoints", p, []byte(n.CoreName(p)))
	if err != nil {
		t.Fatal(err)
	}
	c, err := recovery.DecodeCheckpoint(rec.Value)
	if err != nil {
		t.Fatal(err)
	}
	gaps := c.Events.Gaps
	if len(gaps) != 1 || gaps[0].Next != 1 || gaps[0].To-gaps[0].From < run || gaps[0].From <= records[0].offset || gaps[0].To > last.offset {
		t.Errorf("the gaps between the offsets %d and %d are %v", records[0].offset, last.offset, gaps)
	}
	events := feed.New(r.log, eventlog.NamesOf("hub"), n.CoreName, slog.New(slog.DiscardHandler))
	if offset, err := events.Seek(t.Context(), p, last.number); err != nil || offset != last.offset {
		t.Errorf("a seek to number %d gives offset %d, want %d: %v", last.number, offset, last.offset, err)
	}
}

func TestSequenceNumbersRestartWithARecreatedTopic(t *testing.T) {
	t.Parallel()
	r := newRouted(t)
	dir := t.TempDir()
	n := r.run(dir, actors.Options{})
	r.messages(20)
	r.eventRecords(20)
	n.end()
	if err := r.log.DeleteTopics(t.Context(), "hub.events"); err != nil {
		t.Fatal(err)
	}
	n = r.run(dir, actors.Options{})
	defer n.end()
	r.messages(10)
	r.numberedFromZero(10)
}

// The numbers continue whichever nodes and standby copies take the partitions over.
func TestSequenceNumbersContinueOnAnotherNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const each = 12
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	h := &harness{t: t, log: s.Log}
	created := 0
	create := func(through string) map[int32][]eventRecord {
		for range each {
			created++
			s.Put(s.Nodes[through], fmt.Sprint("d", created))
		}
		return h.eventRecords(created)
	}

	dir := t.TempDir()
	h.node = s.Start("a", dir)
	h.showSystemEvents(true)
	s.Start("b", t.TempDir())
	create("b")

	s.Stop("a")
	s.Start("a", dir)
	create("b")

	s.Stop("b")
	for p, records := range create("a") {
		for i, e := range records {
			if e.number != int64(i) {
				t.Fatalf("partition %d has the records %v", p, records)
			}
		}
	}
}
