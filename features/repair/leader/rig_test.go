package leader

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/follower"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/test/lives/memnet"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const hubName, settingsTopic = "hub", "hub.settings"

// hour returns a time in the days before 2000, at which the clock of each test starts.
func hour(n int) windows.Tick {
	return windows.TickOf(time.Date(1999, 12, 20, n, 0, 0, 0, time.UTC))
}

// rig is a hub in virtual time. It has a real log and real settings. The test plays the pipelines, and decides
// how each computation ends.
type rig struct {
	t            *testing.T
	log          *eventlog.Log
	settings     *settings.Settings
	follower     *follower.Follower
	pipelines    *fakePipelines
	cores        *eventlog.Term // writes the marks
	marked       int            // how often it has done so
	unmarked     []marks.Dated  // of the stored changes of the past
	computations chan *computation
}

// inRig runs a test in a hub with the pipeline "a", which writes hourly rows to the topic "a_rows".
func inRig(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, pipelines: &fakePipelines{closed: hour(200)}, computations: make(chan *computation)}
		r.openLog()
		r.openSettings()
		r.openFollower()
		r.define("a", "TumblingWindow(hour, 1)")
		test(t, r)
	})
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) openLog() {
	ctx := r.t.Context()
	host := memnet.New().Host("127.0.0.1")
	listener, err := host.Listen("tcp", "127.0.0.1:9092")
	r.must(err)

	server, err := logserver.Start(ctx, logserver.Options{Dir: "log", FS: vfs.NewMem(), Listener: listener})
	r.must(err)
	r.t.Cleanup(func() { r.must(server.Close()) })

	r.log, err = eventlog.Open(ctx, eventlog.Options{Server: server, Seeds: []string{server.Addr()}, DialContext: host.DialContext})
	r.must(err)
	r.t.Cleanup(r.log.Close)
	r.must(r.log.EnsureTopics(ctx, eventlog.RepairsTopic(hubName), eventlog.TopicSpec{Name: settingsTopic, Partitions: 1, Compacted: true}))

	r.cores, err = r.log.NewTerm(ctx, "cores", eventlog.TermOptions{})
	r.must(err)
	r.t.Cleanup(r.cores.Close)
}

func (r *rig) openSettings() {
	var err error
	r.settings, err = settings.Open(r.t.Context(), r.log, settingsTopic)
	r.must(err)
	r.settings.Audit = func(context.Context, ...device.SettingChange) error { return nil }
}

// define stores a pipeline that counts the readings of each device in some windows.
func (r *rig) define(name, window string) {
	r.t.Helper()
	r.defineOver(name, "devices", window, 0)
}

// defineOver is like define, for any source and with the setting repair.
func (r *rig) defineOver(name, source, window string, repair windows.Tick) {
	r.t.Helper()
	d := pipeline.Default()
	d.Name, d.Repair = name, repair
	d.Query = "SELECT deviceId, System.Timestamp() AS at, COUNT(*) AS n INTO " + name + "_rows FROM " + source + " TIMESTAMP BY at GROUP BY deviceId, " + window
	entry, err := settings.PipelineEntry(d)
	r.must(err)

	r.must(r.log.EnsureTopics(r.t.Context(), eventlog.TopicSpec{Name: name + "_rows", Partitions: 1}))
	r.must(r.settings.Put(r.t.Context(), entry))
	synctest.Wait()
}

// stamp changes the stamps of a pipeline, whose rows begin after the hour 0.
func (r *rig) stamp(name string, change func(*settings.Stamps)) {
	r.t.Helper()
	stamps := settings.ParseStamps(r.settings.Get(settings.PipelineStamps + name))
	stamps.Advance(time.Now())
	stamps.RowsAfter = new(hour(0))
	change(&stamps)

	entry, err := stamps.Entry(name)
	r.must(err)
	r.must(r.settings.Put(r.t.Context(), entry))
	synctest.Wait()
}

// openFollower starts the node's copy of the doubtful windows, which outlasts all leaders.
func (r *rig) openFollower() {
	r.must(r.settings.Put(r.t.Context(), settings.TopicClaim(hubName, eventlog.RepairsTopic(hubName).Name)))
	r.follower = follower.New(follower.Options{
		Log: r.log, Hub: hubName, Settings: r.settings, Unmarked: func() []marks.Dated { return r.unmarked }, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
	})

	var following sync.WaitGroup
	following.Go(func() { r.follower.Run(r.t.Context()) })
	r.t.Cleanup(following.Wait)
}

// expectDoubts compares the open entries that a reader of a topic sees with lines such as
// "d1 1-2 outdated query-changed", in which the numbers are hours.
func (r *rig) expectDoubts(topic string, want ...string) {
	r.t.Helper()
	r.must(r.follower.CatchUp(r.t.Context()))
	table, err := r.follower.Of(r.t.Context(), topic)
	r.must(err)

	var got []string
	for _, w := range table.Writers {
		for _, e := range w.Entries.Where(doubts.Entry.IsOpen) {
			first, last := (e.Ends.After+windows.Hour-hour(0))/windows.Hour, (e.Ends.Last()-hour(0))/windows.Hour
			line := fmt.Sprintf("%s %d-%d %s %s %s", e.Device, first, last, e.State, e.Cause.Code, e.Obstacle.Code)
			got = append(got, strings.Join(strings.Fields(line), " "))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		r.t.Errorf("%s has the doubts %q, want %q", topic, got, want)
	}
}

// node is a service that leads.
type node struct {
	*Service
	rig  *rig
	stop func()
}

// lead starts a leader.
func (r *rig) lead() *node {
	s := New(Options{
		Log: r.log, Hub: hubName, Settings: r.settings, Pipelines: r.pipelines, Past: fakePast{}, Doubts: r.follower,
		TypeUses: func(func(string) bool) []pastsql.TypeUse { return nil },
		Compile: func(_ context.Context, d pipeline.Definition) (*recompute.Pipeline, error) {
			return recompute.Compile(d, recompute.CompileOptions{})
		},
		Compute: r.compute,
		Now:     time.Now,
		Trouble: func() error { return nil },
		Logger:  slog.New(slog.DiscardHandler),
	})

	ctx, cancel := context.WithCancel(r.t.Context())
	var leading sync.WaitGroup
	leading.Go(func() { s.Lead(ctx) })
	stop := func() {
		cancel()
		leading.Wait()
	}
	r.t.Cleanup(stop)

	synctest.Wait()
	return &node{Service: s, rig: r, stop: stop}
}

func (n *node) status(name string) *pipelineapi.RepairStatus {
	n.rig.t.Helper()
	status, err := n.Status(n.rig.t.Context(), name)
	n.rig.must(err)
	return status
}

func between(from, to int) pipelineapi.RepairRequest {
	return pipelineapi.RepairRequest{From: hour(from).Time(), To: hour(to).Time()}
}

func (n *node) request(name string, wanted pipelineapi.RepairRequest) (id string) {
	n.rig.t.Helper()
	repair, err := n.Request(n.rig.t.Context(), name, wanted, device.Audit{})
	n.rig.must(err)
	return repair.ID
}

// expectState returns a request of the pipeline "a", which must have a state.
func (n *node) expectState(id, state string) pipelineapi.Repair {
	n.rig.t.Helper()
	repair, err := n.Get(n.rig.t.Context(), "a", id)
	n.rig.must(err)
	if repair.State != state {
		n.rig.t.Fatalf("the request is %+v, want the state %s", repair, state)
	}
	return repair
}

// store writes a record to the topic of repairs.
func (r *rig) store(key string, value []byte) {
	r.t.Helper()
	record := eventlog.Record{Topic: eventlog.RepairsTopic(hubName).Name, Key: []byte(key), Value: value}
	r.must(r.cores.Commit(r.t.Context(), []eventlog.Record{record}))
}

// markLate marks a late reading in the window that ends at an hour.
func (r *rig) markLate(name, deviceID string, end int) {
	r.t.Helper()
	r.mark(name, deviceID, end, "")
}

func (r *rig) mark(name, deviceID string, end int, cause reasons.Code) {
	r.t.Helper()
	at := hour(end) - windows.Minute
	r.marked++
	r.store(marks.Encode(strconv.Itoa(r.marked), []marks.Mark{{Pipeline: name, Device: deviceID, Events: windows.Instant(at), Cause: cause}}))
}

// expectKeys checks which keys of a topic have a value.
func (r *rig) expectKeys(topic string, want ...string) {
	r.t.Helper()
	bounds, err := r.log.PartitionOffsets(r.t.Context(), topic, 0)
	r.must(err)

	keys := map[string]bool{}
	r.must(r.log.ReadRange(r.t.Context(), topic, 0, bounds.Start, bounds.High, func(record *eventlog.Record) error {
		if record.Value == nil {
			delete(keys, string(record.Key))
		} else {
			keys[string(record.Key)] = true
		}
		return nil
	}))

	if got := slices.Sorted(maps.Keys(keys)); !slices.Equal(got, want) {
		r.t.Errorf("%s has the keys %q, want %q", topic, got, want)
	}
}

// computation is a call of [Options.Compute] that waits for the test.
type computation struct {
	rig     *rig
	topic   string
	piece   recompute.Piece
	options recompute.Options
	emit    func(recompute.Change) error

	outcome recompute.Outcome  // that the call returns
	found   recompute.Findings // about the topic; the call adds what it has computed
	ended   chan error
}

func (r *rig) compute(p *recompute.Pipeline, ctx context.Context, piece recompute.Piece, o recompute.Options, emit func(recompute.Change) error) (recompute.Outcome, error) {
	c := &computation{rig: r, topic: p.Plan.Outputs[0].Into, piece: piece, options: o, emit: emit, ended: make(chan error, 1)}
	select {
	case r.computations <- c:
	case <-ctx.Done():
		return recompute.Outcome{}, ctx.Err()
	}

	select {
	case err := <-c.ended:
		c.found.Computed = windows.Span{After: piece.Ends.After, Until: max(piece.Ends.Until, c.outcome.LastEnd)}
		c.outcome.Tables = map[string]recompute.Findings{c.topic: c.found}
		return c.outcome, err
	case <-ctx.Done():
		return recompute.Outcome{}, ctx.Err()
	}
}

// quietPeriod is longer than any pause of a leader that has work.
const quietPeriod = 2 * time.Minute

// next returns the next computation.
func (r *rig) next() *computation {
	r.t.Helper()
	select {
	case c := <-r.computations:
		return c
	case <-time.After(quietPeriod):
		r.t.Fatal("no piece is computed")
		return nil
	}
}

// expectPiece returns the next computation, which must be for the hours from first to last and for some devices.
func (r *rig) expectPiece(first, last int, devices ...string) *computation {
	r.t.Helper()
	c := r.next()
	ends := c.piece.Ends
	hasWanted := ends.Has(hour(first)) && ends.Has(hour(last))
	hasOthers := ends.Has(hour(first-1)) || ends.Has(hour(last+1))
	if !hasWanted || hasOthers || !slices.Equal(c.piece.Devices, devices) {
		r.t.Fatalf("the piece is %+v, want %v to %v of %q", c.piece, hour(first), hour(last), devices)
	}
	return c
}

func (r *rig) expectNoPiece() {
	r.t.Helper()
	select {
	case c := <-r.computations:
		r.t.Fatalf("the piece %+v of %s is computed", c.piece, c.topic)
	case <-time.After(quietPeriod):
	}
}

// add emits a new row with a key and a size.
func (c *computation) add(key string, size int) {
	c.rig.t.Helper()
	c.rig.must(c.emit(recompute.Change{Effect: recompute.Added, Topic: c.topic, Key: []byte(key), Value: make([]byte, size)}))
}

// end makes the call return, and waits until the leader has dealt with the result.
func (c *computation) end(err error) {
	c.ended <- err
	synctest.Wait()
}

// fakePipelines gives all pipelines the same closure.
type fakePipelines struct {
	mu      sync.Mutex
	closed  windows.Tick
	awaited windows.Tick
}

func (*fakePipelines) UsesRepairs() bool                        { return true }
func (*fakePipelines) AwaitRead(context.Context, string)        {}
func (*fakePipelines) EnsureRepairsTopic(context.Context) error { return nil }

func (f *fakePipelines) Closed(context.Context, string) (streams.Closure, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return streams.Closure{Closed: f.closed, Due: windows.TickOf(time.Now())}, nil
}

func (f *fakePipelines) AwaitClosed(_ context.Context, _ string, ends ...windows.Tick) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.awaited = slices.Max(ends)
	return nil
}

// closeAwaited closes the windows that the leader has asked for.
func (f *fakePipelines) closeAwaited() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = f.awaited
}

// fakePast always has a place for a repair, and no records.
type fakePast struct{ pastsql.Repairs }

func (fakePast) AdmitRepair(context.Context, bool) (*pastsql.RepairPlace, error) {
	return &pastsql.RepairPlace{Options: past.Options{Reader: &historytest.Reader{}}, Release: func() {}}, nil
}

func (fakePast) Keeps(_ context.Context, topic string) (pastsql.Kept, error) {
	return pastsql.Kept{Compacted: topic == "compacted_rows"}, nil
}
