package actors_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	twinHistoryTopic = "hub.twin-history"
	// Each message says what its sender's twin was when it was sent.
	bySite = `SELECT expected, $twin.tags.site AS site INTO sites FROM devices`
)

func (h *harness) tell(ref device.Ref, bag, format string, args ...any) {
	h.t.Helper()
	done := make(chan error, 1)
	h.node.Publish(h.t.Context(), registry.Telemetry{DeviceID: ref.Device, ModuleID: ref.Module, Bag: bag, Body: fmt.Appendf(nil, format, args...)}, func(err error) { done <- err })
	if err := <-done; err != nil {
		h.t.Fatal(err)
	}
}

// moveAndTell changes a device's site, and sends a message that expects the new site.
func (h *harness) moveAndTell(id, site string) {
	h.t.Helper()
	h.tag(id, fmt.Sprintf(`{"site":%q}`, site))
	h.tell(device.Ref{Device: id}, "", `{"expected":%q}`, site)
}

func (h *harness) expectSites(topic string, rows int) {
	h.t.Helper()
	for _, row := range h.rows(topic, rows) {
		if row["site"] != row["expected"] {
			h.t.Errorf("%s has the row %v", topic, row)
		}
	}
}

func (h *harness) historyRuns() bool {
	running := false
	for p := range h.node.Partitions() {
		if err := h.node.Do(h.t.Context(), p, func(c *devices.Core) { running = running || c.TwinHistory().Running() }); err != nil {
			return true
		}
	}
	return running
}

func skipSlow(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
}

func TestQueriesSeeTheTwinAsOfEachMessage(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	h := newJobNode(t, 2)
	defer h.stop()
	d0, d1, module := device.Ref{Device: "d000"}, device.Ref{Device: "d001"}, device.Ref{Device: "d000", Module: "m"}
	h.applyAndAwait("plain", `SELECT GetMetadataPropertyValue(devices, '[User].[x]') AS x INTO plain FROM devices`)
	h.moveAndTell("d000", "early")
	if _, err := h.log.Topic(t.Context(), twinHistoryTopic); !errors.Is(err, eventlog.ErrNoTopic) {
		t.Errorf("the history topic exists before a query needs it: %v", err)
	}
	d := pipelines.Definition{Name: "sites", Query: bySite, Late: 5 * windows.Second, Early: pipelines.DefaultEarly}
	tried, err := h.node.Try(t.Context(), d, time.Now().Add(-time.Hour))
	if err != nil || len(tried.Warnings) != 1 || len(tried.Outputs["sites"]) != 1 || string(tried.Outputs["sites"][0].Value) != `{"expected":"early","site":"early"}` {
		t.Errorf("a dry run without history: %+v, %v", tried, err)
	}

	h.applyAndAwait("sites", bySite)
	h.tell(d0, "", `{"expected":"early"}`)
	for i := range 10 {
		h.moveAndTell("d001", fmt.Sprint("s", i))
	}
	if _, err := h.node.PatchTwin(t.Context(), device.TwinChange{DeviceID: "d001", IfMatch: "stale", Body: []byte(`{"tags":{"site":"refused"}}`)}); err == nil {
		t.Fatal("a patch with a stale etag was accepted")
	}
	h.tell(d1, "", `{"expected":"s9"}`)
	h.job("j", `{"type":"scheduleUpdateTwin","updateTwin":{"etag":"*","tags":{"site":"job"}},"queryCondition":"*","maxExecutionTimeInSeconds":3600}`)
	h.ended("j")
	h.tell(d1, "", `{"expected":"job"}`)
	if _, err := h.node.PutIdentity(t.Context(), device.Change{Wanted: device.Identity{DeviceID: "d000", ModuleID: "m", Auth: device.Auth{Type: device.AuthNone}}}); err != nil {
		t.Fatal(err)
	}
	h.tell(module, "", `{"expected":null}`)
	if _, err := h.node.PatchTwin(t.Context(), device.TwinChange{DeviceID: "d000", ModuleID: "m", Body: []byte(`{"tags":{"site":"module"}}`)}); err != nil {
		t.Fatal(err)
	}
	h.tell(module, "", `{"expected":"module"}`)
	if err := h.node.DeleteIdentity(t.Context(), d0, "", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	h.tell(module, "", `{"expected":null}`)
	h.create("d000")
	h.tell(d0, "", `{"expected":null}`)
	h.expectSites("sites", 17)

	tried, err = h.node.Try(t.Context(), d, time.Now().Add(-time.Hour))
	if err != nil || len(tried.Outputs["sites"]) != 18 {
		t.Fatalf("a dry run with history: %+v, %v", tried, err)
	}
	if !slices.ContainsFunc(tried.Outputs["sites"], func(r trial.Row) bool { return string(r.Value) == `{"expected":"s4","site":"s4"}` }) {
		t.Error("the dry run has not used the history")
	}

	// A query that finds no history gets a new snapshot.
	h.restartWithoutStores(nil, func() {
		if err := h.log.DeleteTopics(t.Context(), twinHistoryTopic); err != nil {
			t.Fatal(err)
		}
	})
	h.tell(d1, "", `{"expected":"job"}`)
	h.expectSites("sites", 18)

	if err := h.node.DeletePipeline(t.Context(), "sites", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	h.eventually("the end of the history", func() bool { return !h.historyRuns() })
}

func TestABackfillWithTwinsNeedsTheHistoryOfItsMessages(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	past := pipelines.Definition{Name: "past", Query: strings.Replace(bySite, "INTO sites", "INTO past", 1), Late: 5 * windows.Second, Early: pipelines.DefaultEarly}
	for _, earlier := range []bool{false, true} {
		h := newJobNode(t, 2) // its devices are in the log before the history begins
		if earlier {
			h.moveAndTell("d000", "early")
		}
		h.applyAndAwait("sites", bySite)
		for i := range 6 {
			h.moveAndTell(fmt.Sprint("d00", i%2), fmt.Sprint("s", i))
		}
		h.expectSites("sites", 6)
		err := h.node.StorePipelines(t.Context(), device.Audit{}, change.How{FromStart: true}, past)
		switch {
		case earlier && (err == nil || !strings.Contains(err.Error(), "the twin history begins")):
			t.Errorf("a start before the history: %v", err)
		case !earlier && err != nil:
			t.Errorf("a start without messages before the history: %v", err)
		case !earlier:
			h.expectSites("past", 6)
		}
		h.stop()
	}
}

func TestDevicesGoOnWhenTheHistoryTopicRefusesRecords(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	h := newJobNode(t, 1)
	defer h.stop()
	h.applyAndAwait("sites", bySite)
	if err := h.log.AlterConfig(t.Context(), twinHistoryTopic, "max.message.bytes", "1024"); err != nil {
		t.Fatal(err)
	}
	h.tag("d000", fmt.Sprintf(`{"large":%q}`, strings.Repeat("x", 4000)))
	p := h.node.PartitionOf("d000")
	h.eventually("the commit of the patch", func() bool {
		ends, err := h.log.Offsets(t.Context(), "hub.device-log")
		return err == nil && slices.ContainsFunc(h.node.Statuses(), func(s host.Status) bool {
			return s.Kind == host.KindDevices && s.Partition == p && s.Committed >= ends[p].High
		})
	})
	h.eventually("the end of the history", func() bool {
		running := true
		err := h.node.Do(t.Context(), p, func(c *devices.Core) { running = c.TwinHistory().Running() })
		return err == nil && !running
	})
}

func TestARebuildSeesTheTwinsAndEnrichmentsOfThePast(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	h := newJobNode(t, 1)
	defer h.stop()
	base := recentPast()
	send := func(site, enrichment string, second time.Duration) {
		h.tag("d000", fmt.Sprintf(`{"site":%q}`, site))
		h.tell(device.Ref{Device: "d000"}, "where=own", `{"t":%q,"site":%q,"enrichment":%q}`, base.Add(second*time.Second).Format(time.RFC3339), site, enrichment)
	}
	enrich := func(list ...devices.Enrichment) {
		h.tag("d000", `{}`) // routes apply from the core's position, which must be past the messages so far
		if err := h.node.ChangeRouting(t.Context(), "change", "routes", device.Audit{}, func(r *devices.Routing) error { r.Enrichments = list; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	const window = ` FROM devices TIMESTAMP BY t GROUP BY deviceId, TumblingWindow(second, 10), `
	h.applyPatient("enriched", `SELECT enrichment AS expected, GetMetadataPropertyValue(devices, '[User].[where]') AS site INTO enriched`+window+`enrichment, GetMetadataPropertyValue(devices, '[User].[where]')`)
	h.caughtUp("enriched")
	send("a", "own", 1)
	enrich(devices.Enrichment{Key: "Where", Value: "$twin.tags.site", Endpoints: []string{"events"}})
	send("b", "b", 1)
	h.applyPatient("sites", `SELECT site AS expected, $twin.tags.site AS site INTO sites`+window+`site, $twin.tags.site`)
	h.caughtUp("sites")
	send("c", "c", 1)
	enrich(devices.Enrichment{Key: "where", Value: "$iothubname", Endpoints: []string{"events"}})
	send("d", "hub", 1)
	enrich()
	send("e", "own", 1)
	h.eventually("the commit of all messages", func() bool {
		ends, err := h.log.Offsets(t.Context(), "hub.device-log")
		return err == nil && !slices.ContainsFunc(h.node.Statuses(), func(s host.Status) bool { return s.Committed < ends[s.Partition].High })
	})
	h.restartWithoutStores(nil)
	send("last", "own", 20)
	h.expectSites("enriched", 4)
	h.expectSites("sites", 3)
}

func TestWindowsStayOpenWhileTheirMessagesWaitForTwins(t *testing.T) {
	skipSlow(t)
	h := newJobNode(t, 1)
	defer h.stop()
	ref := device.Ref{Device: "d000"}
	h.tag("d000", `{"site":"a"}`)
	count := func(name, key string) {
		_, err := h.node.ApplyAs(t.Context(), device.Audit{}, change.How{}, pipelines.Definition{
			Name: name, Late: 100 * windows.Millisecond, OnLate: "drop", Early: pipelines.DefaultEarly,
			Query: `SELECT COUNT(*) AS n INTO ` + name + ` FROM devices GROUP BY deviceId, ` + key + `, TumblingWindow(millisecond, 50)`,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	count("counts", "$twin.tags.site")
	h.tell(ref, "", `{}`)
	h.harness.rows("counts", 1)

	p, stalled, release := h.node.PartitionOf("d000"), make(chan struct{}), make(chan struct{})
	var stalling sync.WaitGroup
	goOn := sync.OnceFunc(func() { close(release); stalling.Wait() })
	defer goOn()
	stalling.Go(func() {
		_ = h.node.Do(t.Context(), p, func(*devices.Core) { close(stalled); <-release })
	})
	<-stalled
	h.tell(ref, "", `{}`)
	state := func() (s host.Status) {
		all := h.node.Statuses()
		return all[slices.IndexFunc(all, func(s host.Status) bool { return s.Kind == host.KindPipelines && s.Partition == p })]
	}
	h.eventually("a waiting query", func() bool { return state().Lag > 0 })
	sent := time.Now()
	h.eventually("the end of the message's window", func() bool { return time.Since(sent) > 400*time.Millisecond })
	h.eventually("an answer of the waiting pipeline", func() bool {
		waiting, _, err := h.node.Pipeline(t.Context(), "counts")
		return err == nil && waiting.State == "running"
	})
	goOn()
	if rows := h.harness.rows("counts", 2); rows[1]["n"] != 1.0 {
		t.Errorf("rows %v", rows)
	}
}

func TestAStandbyCopyHasTheTwinsOfItsOwner(t *testing.T) {
	skipSlow(t)
	t.Parallel()
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	a, b := s.Start("a", t.TempDir()), s.Start("b", t.TempDir())
	h := &harness{t: t, log: s.Log, node: b}
	moveAll := func(site string) {
		for i := range 8 {
			h.moveAndTell(fmt.Sprint("d", i), site)
		}
	}
	for i := range 8 {
		s.Put(a, fmt.Sprint("d", i))
	}
	h.applyAndAwait("sites", bySite)
	moveAll("first")
	h.eventually("warm copies", func() bool { return warmCopies(a)+warmCopies(b) == 4 })
	moveAll("second")
	s.Stop("a")
	for i := range 8 {
		h.tell(device.Ref{Device: fmt.Sprint("d", i)}, "", `{"expected":"second"}`)
	}
	s.Settle()
	moveAll("third")
	h.expectSites("sites", 32)
}
