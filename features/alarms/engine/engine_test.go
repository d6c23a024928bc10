package engine

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/nodecall"
	"github.com/gemello/gemello/persistence/eventlog"
)

func TestAnAlarmIsRaisedAcknowledgedAndClearedAcrossRestarts(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		n := r.start()
		r.send("early", 99)
		r.apply(hot(30))
		r.send("a", 31)
		r.wantEvents("hot a raised")
		if _, err := n.Acknowledge(r.Context(), "hot", "a", "ada", "on my way"); err != nil {
			r.Fatal(err)
		}
		if got := len(r.events()); got != 2 {
			r.Fatalf("the topic has %d events when the acknowledgement returns, want 2", got)
		}
		if got := testutil.ToFloat64(n.metrics.active); got != 1 {
			r.Errorf("the metric counts %v active alarms, want 1", got)
		}
		n.stop()
		if got := testutil.CollectAndCount(n.metrics.active); got != 0 {
			r.Errorf("a node that does not run the rules reports %d series of active alarms", got)
		}

		r.send("a", 32)
		n = r.start()
		page, err := n.List(r.Context(), tracker.Filter{})
		if err != nil || len(page.Alarms) != 1 || page.Alarms[0].Note != "on my way" {
			r.Fatalf("after a restart, the list is %+v, %v", page, err)
		}
		_, err = n.Mute(r.Context(), "hot", "", time.Hour)
		r.must(err)
		r.send("a", 20)
		if events := r.wantEvents("hot a raised", "hot a acknowledged", "hot a cleared"); !events[2].Muted {
			r.Error("the event of a muted rule is not muted")
		}
	})
}

func TestAHubWithoutRulesCreatesAndReadsNothing(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		n := r.start()
		r.sync(n)
		if _, err := n.Acknowledge(r.Context(), "hot", "a", "", ""); !errors.Is(err, tracker.ErrNoRule) {
			r.Errorf("acknowledging without a rule: %v", err)
		}
		if _, err := r.log.Topic(r.Context(), n.state.Name); !errors.Is(err, eventlog.ErrNoTopic) {
			r.Fatalf("the topic of state: %v", err)
		}
		r.apply(hot(30))
		r.sync(n)
		r.send("a", 31)
		r.replace("hot")
		r.sync(n)
		r.wantEvents("hot a raised", "hot a cleared rule-deleted")
		state := r.read(n.state.Name)
		if p, err := decodePositions(state[len(state)-1].Value); err != nil || len(p.Sources) > 0 {
			r.Errorf("the positions after the last rule are %+v, %v", p, err)
		}

		r.send("b", 31)
		r.apply(hot(30))
		r.send("c", 31)
		r.wantEvents("hot a raised", "hot a cleared rule-deleted", "hot c raised")
	})
}

var errCrash = errors.New("planted crash")

// crashAndCount sends seeded messages while commits fail, and returns how many events are too many or too few.
func crashAndCount(r *rig, faults Faults) (wrong int) {
	var commits atomic.Int64
	crashAt := func(numbers ...int64) func([]alarm.Event) error {
		return func(events []alarm.Event) error {
			if len(events) > 0 && slices.Contains(numbers, commits.Add(1)) {
				return errCrash
			}
			return nil
		}
	}
	faults.BeforeCommit, faults.AfterCommit = crashAt(3), crashAt(7)
	r.apply(hot(30))
	n := r.start(func(o *Options) { o.Faults = faults })
	r.sync(n)
	random, active, want := rand.New(rand.NewPCG(1, 2)), map[string]bool{}, map[string]int{}
	for round := range 6 {
		var records []*eventlog.Record
		for range 40 {
			id, high := fmt.Sprint("d", random.IntN(10)), random.IntN(2) == 0
			if active[id] != high {
				active[id] = high
				want[id]++
			}
			records = append(records, deviceRecord(device.KindTelemetry, id, fmt.Sprintf(`{"t":%d}`, map[bool]int{true: 40}[high])))
		}
		r.append(records...)
		// The rule's next version takes effect after all of these messages.
		rule := hot(30)
		rule.Description = fmt.Sprint(round)
		r.apply(rule)
		r.sync(n)
	}
	if commits.Load() < 7 {
		r.Fatal("the planted crashes did not happen")
	}
	last := map[string]alarm.State{}
	for _, e := range r.events() {
		if want[e.Key]--; last[e.Key] == e.State {
			wrong++
		}
		last[e.Key] = e.State
	}
	for _, missing := range want {
		wrong += max(missing, -missing)
	}
	return wrong
}

func TestEachEventIsWrittenOnceDespiteCrashesAroundCommits(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		if wrong := crashAndCount(r, Faults{}); wrong > 0 {
			r.Errorf("%d events are repeated or missing", wrong)
		}
	})
}

func TestThePlantedFaultsRepeatOrLoseEvents(t *testing.T) {
	slow(t)
	t.Parallel()
	for _, faults := range []Faults{{DropState: true}, {EventsOutsideTransaction: true}} {
		if crashAndCount(newRig(t, true), faults) == 0 {
			t.Errorf("%+v did no harm", faults)
		}
	}
}

func TestASecondOwnerFencesTheFirst(t *testing.T) {
	onBothLogs(t, func(r *rig) {
		mayHavePeers := func(o *Options) { o.Owns = func() bool { return true } }
		r.apply(hot(30))
		first := r.start(mayHavePeers)
		r.send("a", 31)
		r.wantEvents("hot a raised")
		r.sync(r.start(mayHavePeers))
		r.send("a", 20)
		r.eventually("the end of the first term", func() bool { return testutil.ToFloat64(first.metrics.failures) > 0 })
		first.stop()
		r.send("b", 31)
		r.wantEvents("hot a raised", "hot a cleared", "hot b raised")
	})
}

func TestAnotherNodePassesRequestsToTheOwner(t *testing.T) {
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	owner := r.start()
	var tries atomic.Int64
	other := r.start(func(o *Options) {
		o.Owns = func() bool { return false }
		o.AskOwner = func(_ context.Context, request []byte) ([]byte, error) {
			if tries.Add(1) == 1 {
				return nil, errCrash
			}
			return owner.Calls().Answer(request)
		}
	})
	r.send("a", 31)
	r.wantEvents("hot a raised")
	if page, err := other.List(r.Context(), tracker.Filter{Key: "a"}); err != nil || page.Total != 1 || string(page.Alarms[0].Values) != `{"t":31}` {
		t.Errorf("the list is %+v, %v", page, err)
	}
	if _, err := other.Acknowledge(r.Context(), "hot", "b", "", ""); !errors.Is(err, tracker.ErrNotActive) {
		t.Errorf("acknowledging an alarm that is not active: %v", err)
	}
	if count, err := other.AcknowledgeAll(r.Context(), "hot", "ada", ""); count != 1 || err != nil {
		t.Errorf("acknowledged %d alarms, %v", count, err)
	}
	if status, err := other.Status(r.Context()); err != nil || status.Rules[0].Active != 1 || status.Rules[0].Unacknowledged != 0 {
		t.Errorf("the status is %+v, %v", status, err)
	}
	if _, err := owner.Calls().Answer([]byte(`{"history":true}`)); !errors.Is(err, nodecall.ErrUnknown) {
		t.Error("the engine took another feature's request")
	}
}

func TestAnEngineThatCannotRunSaysWhy(t *testing.T) {
	slow(t)
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	n := r.start(func(o *Options) { o.EnsureTopics = func(context.Context) (string, error) { return "", errCrash } })
	if _, err := n.List(r.Context(), tracker.Filter{}); !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), errCrash.Error()) {
		t.Errorf("the list fails with %v", err)
	}
	if status, err := n.Status(r.Context()); err != nil || !strings.Contains(status.Problem, errCrash.Error()) {
		t.Errorf("the status is %+v, %v", status, err)
	}
	if p := n.Problem(); p == nil || strings.Contains(p.Cause, errCrash.Error()) {
		t.Errorf("the problem is %+v", p)
	}
}

func TestABurstIsCommittedInPiecesWithinTheMemoryLimit(t *testing.T) {
	slow(t)
	t.Parallel()
	r := newRig(t, true)
	r.apply(hot(30))
	const count = 30_000
	records := make([]*eventlog.Record, count)
	for i := range records {
		records[i] = deviceRecord(device.KindTelemetry, fmt.Sprint("d", i), `{"t":31}`)
	}
	r.append(records...)
	var largest atomic.Int64
	n := r.start(func(o *Options) {
		o.MaxBytes, o.BufferBytes = 8<<20, 128<<10
		o.Faults.AfterCommit = func(events []alarm.Event) error {
			largest.Store(max(largest.Load(), int64(len(events))))
			return nil
		}
	})
	var s RuleStatus
	r.eventually("all messages", func() bool {
		status, err := n.Status(r.Context())
		if err == nil && len(status.Rules) > 0 {
			s = status.Rules[0]
		}
		return s.Active+int(s.Ignored.NoMemory) == count
	})
	r.eventually("the problem", func() bool { return n.Problem() != nil })
	if s.Ignored.NoMemory == 0 || !strings.Contains(s.Problem, "memory") {
		t.Errorf("the status is %+v", s)
	}
	r.replace("hot")
	r.sync(n)
	if got := len(r.events()); got != 2*s.Active || largest.Load() > 2*commitSize {
		t.Errorf("%d alarms have %d events, of which one commit has %d", s.Active, got, largest.Load())
	}
}
