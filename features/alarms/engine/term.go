package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

const (
	// prepareTimeout bounds the steps of a term's start that do not depend on the number of alarms.
	prepareTimeout = 30 * time.Second
	// loadTimeout bounds the reading of the stored alarms.
	loadTimeout = 5 * time.Minute
	// stopTimeout bounds the last commit of a node that stops.
	stopTimeout = 2 * time.Second
)

// term is one life of the engine's transactional ID. One goroutine uses it.
//
// # Steps
//
//  1. The term fences its predecessor, loads the stored records into a new tracker, and catches up with
//     the stored rules. From then on, its rules are at least as new as those of the tracker.
//  2. Each round applies a bounded number of records, the changes of rules whose offsets were reached,
//     and the passing of time. It commits if there are events, or if somebody waits for a commit.
//  3. Between rounds, the term takes requests, and waits for records or for the next deadline.
//
// Any error ends the term, because the outcome of a failed commit is unknown. The next term finds it out
// from the stored records.
//
// Invariant: between two records, the tracker's state is the result of exactly the records before the
// positions of the feeds. So a commit is possible at any such moment.
type term struct {
	*Engine
	producer *eventlog.Term
	events   string // the topic
	tracker  *tracker.Tracker
	input    *input.Input
	feeds    []*feed // the first one reads the device log; empty if there is no rule
	record   partition.Record
	requests deviceRequests
	twins    twins
	latest   latestPass

	known        map[string]version // the newest version of each rule, in force or not
	rulesChanged <-chan struct{}
	changeCount  uint64

	// alive is when the log was last known to accept messages. outage is why it was not known later.
	alive  windows.Tick
	outage error
	// judged is the time up to which timers may have fired. An outage that is found later begins after it.
	judged windows.Tick

	committer
	frontDesk

	published   map[string]published
	countedAt   windows.Tick // when the metrics last got the coverage
	refusedAt   windows.Tick // when a rule last had no memory
	refusedRule string
}

// runTerm runs the rules until an error occurs or ctx ends. It returns nil if the hub has no rules and no alarms.
func (e *Engine) runTerm(ctx context.Context) error {
	t := &term{Engine: e, known: map[string]version{}, published: map[string]published{}, refusedAt: windows.MinTick, countedAt: windows.MinTick}
	t.requests = deviceRequests{verdicts: map[int32]map[int64]device.Verdict{}, failingSince: map[int32]windows.Tick{}}
	t.tracker = tracker.New(tracker.Options{MaxBytes: e.o.MaxBytes, Selects: t.twins.selects, Disabled: t.statusLookup(ctx)})
	defer t.close()
	if needed, err := t.prepare(ctx); err != nil || !needed {
		return err
	}
	stored, err := t.load(ctx)
	if err != nil {
		return err
	}
	if err := t.resume(ctx, stored); err != nil {
		return err
	}
	err = t.run(ctx)
	if ctx.Err() != nil && !errors.Is(context.Cause(ctx), lead.ErrReplaced) && errors.Is(err, errStopped) {
		// The next start then has less to read again, and knows how long the outage was.
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		t.countedAt = windows.MinTick
		t.publishCoverage(t.now())
		return t.commit(last)
	}
	return err
}

// prepare fences the previous owner, unless the hub has neither rules nor a topic of state.
func (t *term) prepare(ctx context.Context) (needed bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	if !t.hasRules() {
		if _, err := t.o.Log.Topic(ctx, t.state.Name); errors.Is(err, eventlog.ErrNoTopic) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	if t.events, err = t.o.EnsureTopics(ctx); err != nil {
		return false, err
	}
	if t.producer, err = t.o.Log.NewTerm(ctx, t.state.Name, eventlog.TermOptions{MaxBytes: 2 << 20}); err != nil {
		return false, err
	}
	return true, t.o.Rules.CatchUp(ctx)
}

// load passes the stored records to the tracker. It returns the stored positions, or nil if there are none.
func (t *term) load(ctx context.Context) (*positions, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	ranges, err := t.o.Log.Offsets(ctx, t.state.Name)
	if err != nil {
		return nil, fmt.Errorf("cannot load the stored alarms: %w", err)
	}
	return t.loadRange(ctx, t.tracker, ranges[0].Start, ranges[0].High)
}

// loadRange is [term.load] for any tracker and a range of offsets.
func (e *Engine) loadRange(ctx context.Context, into *tracker.Tracker, from, to int64) (*positions, error) {
	var newest []byte
	err := e.o.Log.ReadRange(ctx, e.state.Name, 0, from, to, func(r *eventlog.Record) error {
		if string(r.Key) != positionsKey {
			return into.Load(r.Key, r.Value)
		}
		newest = append(newest[:0], r.Value...)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot load the stored alarms: %w", err)
	}
	if len(newest) == 0 {
		return nil, nil
	}
	return decodePositions(newest)
}

// resume starts to read for the rules of the loaded tracker, and queues the changes since its last commit.
func (t *term) resume(ctx context.Context, stored *positions) (err error) {
	restored := stored == nil
	if restored {
		stored = &positions{Clock: windows.Unset}
	}
	now := t.now()
	if err := t.tracker.Resume(stored.Clock, now); err != nil {
		return fmt.Errorf("cannot load the stored alarms: %w", err)
	}
	if err := t.tracker.RecallListeners(func(visit func(*alarm.Event)) error { return t.replayEvents(ctx, visit) }); err != nil {
		return err
	}
	if restored {
		// A backup does not take its alarms and its devices at the same moment, and the new log has no deletions.
		t.requests.suspects = t.tracker.Devices()

		// Nor has the new log the creation of a device that came back, or a message of one that did not.
		t.tracker.ForgetDeletions()
	}
	t.alive, t.committedAt = now, now-clockInterval // the first round commits, which shows that the term works
	t.input, err = input.New(input.Options{Log: t.o.Log, BufferBytes: t.o.BufferBytes, Partitions: int(t.o.Partitions), Now: t.now, OnGap: t.noteGap})
	if err != nil {
		return err
	}
	rules := t.tracker.Rules()
	for _, r := range rules {
		t.known[r.Name] = versionOf(&r.Stored)
		for _, topic := range []string{devices, r.Topic} {
			at, ok := stored.Sources[topic]
			if !ok {
				// The hub was restored. Its device log is new, but another topic may have rows that were judged before.
				at = input.Position{AtEnd: topic != devices, Watermark: now - t.input.Slack()}
			}
			t.openFeed(topic, at)
		}
	}
	t.readRules(ctx, stored.Sources)
	t.publishActive()
	if len(t.feeds) > 0 {
		t.o.Logger.Info("this node runs the alarm rules", "rules", len(t.known))
	}
	t.openTwins()
	t.rulesTookEffect(ctx)
	return nil
}

func (t *term) close() {
	t.closeDesk()
	t.latest.stop()
	t.twins.close()
	if t.input != nil {
		t.input.Close()
	}
	if t.producer != nil {
		t.producer.Close()
	}
	t.metrics.withdraw()
}
