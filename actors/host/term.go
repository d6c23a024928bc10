package host

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
	"github.com/gemello/gemello/windows"
)

// term is the time for which this process owns a core, from the fence to the release.
//
// # Steps
//
//  1. Fence. The transactional producer of the core's name is begun anew. What an
//     earlier owner has open is aborted, and it can commit nothing any more. Nothing
//     is read before that.
//  2. Recover. The newest checkpoint says up to where the core's effects are in the
//     log. The store is at that point or behind it; the input between the two is
//     applied again, each journal entry before the record that it belongs to, and the
//     effects are thrown away. Where there is no store, each pipeline begins at the
//     snapshot or the rewind offset that the checkpoint names.
//  3. Run. Records, ticks of the idle clock, requests and changes of plans reach the
//     core in one order, that of the loop. A commit is one transaction with effects,
//     journal and checkpoint. One is under way at a time, and the core goes on
//     meanwhile: what that brings leaves with the next.
//  4. Save, now and then. This is a barrier: commit, apply nothing, write the core's
//     changes and the committed position into the store in one step.
//  5. Release. Commit, save, and mark the checkpoint, so that the next owner need not
//     wait for a sign of life.
//
// An error ends the term at any step, and the next one begins at the first.
//
// # Example
//
// A node dies when the core has applied the input below 300. The newest checkpoint
// says 250, and the store was last saved at 100. The next term
//
//	loads the store       the state at 100
//	applies 100 to 249    with effects thrown away: they are in the log
//	applies 250 to 299    with effects kept: they were never committed
//
// Had it died during a commit, that would be in the log as a whole, or the fence would
// abort it as a whole. Had it died before a save, more would be replayed.
//
// # Invariants
//
//   - store ≤ checkpoint ≤ position, in offsets of the input.
//   - An effect is in the log if and only if its input lies below the checkpoint, or the
//     checkpoint counts it as written in an unfinished step (see Repeater).
//   - Recovery gives the same state as before, byte for byte: the core reads no clock,
//     and what the clocks had a say in is journaled.
//
// Why not save first and commit then: a crash in between would leave a store that
// holds input whose effects nobody will ever see. Why not a consumer group's offsets in
// place of checkpoints: a group fences its members, not those who write to the store
// and the journal.
//
// All fields belong to the host's goroutine. The committing goroutine gets a commit and
// answers on committed; of the term it uses only what never changes.
type term struct {
	*Host
	within   *tenure // nil: this process has the log for itself
	producer Producer
	writing  context.Context // ends when the producer is closed
	store    *store.Store
	core     Core
	queue    *queue // of input
	batch    openBatch
	lanes    lanes
	step     longStep

	inputTurn, recoveryTurn turn // see turns

	// Commits.
	inflight    *commit     // nil: none is under way
	committed   chan commit // brings it back
	dirty       bool        // something was applied since the last one began
	uncommitted int         // records applied since then
	lastCommit  time.Time
	confirms    []chan struct{} // for the next one: see DoAndCommit
	lastFlush   time.Time
	schedule    schedule

	numbers eventNumbers         // as of the newest commit
	latest  *recovery.Checkpoint // that this term has read or committed; nil: there is none

	snapshots    snapshots
	replayAges   map[string]replayAge // by pipeline
	loading      context.Context      // ends the loading of snapshots
	damagedSince time.Time            // when the term first failed to read a snapshot

	// The journal.
	journalSeq  uint64        // of the newest committed entry
	journalNext int64         // journal offset above which no entry of this core lies yet
	marks       []journalMark // where to read the journal from, by input position

	// Clocks.
	start   time.Time
	arrival arrivalClock
	tickDue bool // the log has said where the input ends, and the idle clock has not moved since

	sourceID [16]byte // of the input topic; known of pipelines

	behind int64            // where the input ended when the term began
	record partition.Record // that is applied; a local one would be allocated for each
	keys   [][]byte         // scratch of touch
}

// term recovers the core in the order of design 3.4 and semantics 10.7 and runs
// it until an error or the end of ctx; then it commits, flushes and releases.
func (h *Host) term(ctx context.Context, tenure *tenure, w *warm) (err error) {
	h.setStatus("starting", h.hanging)
	t := &term{Host: h, committed: make(chan commit, 1), start: h.group.Now()}
	t.arrival.byLog = h.Source == h.group.Topics.DeviceLog
	if w != nil {
		t = w.term
	}
	t.within, t.loading = tenure, ctx
	defer t.close(&err)
	if tenure != nil && !h.group.Owners.Confirm(ctx, h.Book()) {
		return errMoved
	}
	h.group.metrics.terms.WithLabelValues(h.Kind).Inc()
	// Fence first: nothing that an earlier owner left open can commit after this.
	producer, err := h.newTerm(ctx)
	if err != nil {
		return err
	}
	writing, stopWriting := context.WithCancel(context.Background())
	t.producer, t.writing = cancelingProducer{producer, stopWriting}, writing
	defer t.producer.Close()
	if tenure != nil {
		tenure.hasFenced(h)
		tenure.awaitFences(ctx)
	}
	defer t.boundEnd(ctx)()
	defer t.inputTurn.give()
	if w != nil {
		err = w.promote(ctx)
	} else {
		err = t.recover(ctx)
	}
	if err != nil {
		return err
	}
	asked := h.group.Clocks()
	offsets, err := h.group.Log.PartitionOffsets(ctx, h.Source, h.Partition)
	if err != nil {
		return err
	}
	if err := t.skipDeleted(ctx, offsets); err != nil {
		return err
	}
	next := t.core.Position()
	h.checkRetention(expiry{start: offsets.Start, maxAge: longestAge, lostSnapshots: h.expiry.Load().lostSnapshots})
	// What a copy has fetched beyond the checkpoint comes again.
	t.queue = h.Feed.open(h.Source, t.sourceID, h.Partition, next, offsets.Stable, asked)
	t.behind = offsets.Stable
	if err := t.change(ctx); err != nil {
		return err
	}
	t.Hooks.Began(t.core)
	h.setStatus("running", "")
	h.logger.Debug("running", "position", next)
	if err = t.loop(ctx); t.step.abandoned {
		return nil
	}
	if ctx.Err() == nil || err != nil && !errors.Is(err, context.Canceled) {
		t.abandonCommit()
		return err
	}
	if h.gone.Load() {
		if err := t.change(context.WithoutCancel(ctx)); err != nil {
			t.abandonCommit()
			return err
		}
	}
	return t.release()
}

// close gives up what the term holds in this process. An error of the store counts unless
// there was another one.
func (t *term) close(err *error) {
	t.abandonCommit() // it may be reading the store
	if t.queue != nil {
		t.Feed.close(t.Source, t.Partition, t.queue)
	}
	if t.core != nil {
		t.core.Close()
	}
	t.snapshots.close()
	if t.store != nil {
		if e := t.store.Close(); *err == nil {
			*err = e
		}
	}
}

// burstTimeout bounds the commits of pipelines. When a window closes for all devices
// of a busy node, one that is cut short would only be begun anew.
const burstTimeout = time.Minute

// newTerm begins to write as the core's owner, which ends what an earlier one has open.
func (h *Host) newTerm(ctx context.Context) (Producer, error) {
	o := eventlog.TermOptions{Compress: h.group.Compress && h.Kind == KindDevices}
	if h.Kind == KindPipelines {
		o.Timeout = burstTimeout
	}
	end, err := h.group.fences.take(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	return h.group.NewTerm(ctx, h.group.Log, h.Name, o)
}

// cancelingProducer cancels a context when it is closed, so that closing it interrupts all of a
// commit, including the commit's requests that do not go through the producer.
type cancelingProducer struct {
	Producer
	cancel context.CancelFunc
}

func (p cancelingProducer) Close() {
	p.cancel()
	p.Producer.Close()
}

// openStore opens the core's store. A damaged one is set aside, as the log holds
// all that is needed to build it again; a disk that can't be read is an error.
func (h *Host) openStore() (*store.Store, error) {
	o := h.storeOptions()
	s, err := store.Open(o)
	if errors.Is(err, store.ErrCorrupt) || errors.Is(err, store.ErrFormat) {
		moved, e := store.Quarantine(o.FS, o.Dir)
		if e != nil {
			return nil, errors.Join(err, e)
		}
		h.logger.Error("the local state store is damaged; moving it aside and rebuilding it from the log, which delays this partition; check the disk if this repeats", "moved_to", moved, "err", err)
		s, err = store.Open(o)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open the local state store of partition %s: %w", h.Name, err)
	}
	return s, nil
}

// boundEnd gives the term ReleaseTimeout from the end of ctx on, wherever it is:
// a log that does not answer by then is left alone, and recovery covers it. The
// returned function ends the watch.
func (t *term) boundEnd(ctx context.Context) (stop func()) {
	over := make(chan struct{})
	unwatch := context.AfterFunc(ctx, func() {
		timer := time.NewTimer(t.group.ReleaseTimeout)
		defer timer.Stop()
		select {
		case <-over:
		case <-timer.C:
			t.producer.Close()
		}
	})
	return func() {
		unwatch()
		close(over)
	}
}

// stampedByLog reports whether a record has the time of its append. The device
// log's have, also where the log can't set it and the node does.
func (t *term) stampedByLog(rec *eventlog.Record) bool {
	return t.Source == t.group.Topics.DeviceLog || eventlog.StampedByLog(rec)
}

// apply converts one log record and hands it to the core.
func (t *term) apply(rec *eventlog.Record) error { return t.core.Apply(t.convert(rec)) }

// convert returns a log record as cores take it. The result is valid until the next call.
func (t *term) convert(rec *eventlog.Record) *partition.Record {
	r := &t.record
	r.Offset, r.Arrival, r.ByLog, r.Key, r.Value = rec.Offset, tickOf(rec), t.stampedByLog(rec), rec.Key, rec.Value
	r.Headers, r.Plain = r.Headers[:0], !rec.Attrs.IsTransactional()
	for _, h := range rec.Headers {
		r.Headers = append(r.Headers, partition.Header{Key: h.Key, Value: h.Value})
	}
	return r
}

func tickOf(r *eventlog.Record) windows.Tick { return windows.TickOf(r.Timestamp) }
