package leader

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// markInterval is the pause between two reads of marks, so that the parts of an upload share a round.
	markInterval = time.Second
	// maxPieces is how many pieces may run, or wait for the place of a query, at the same time.
	maxPieces = 2
)

// term is the work of a leader with one producer.
//
//  1. The term fences earlier leaders, and then reads the ledgers, tables and remaining marks from the topic.
//  2. It merges those marks, and each later mark, into the ledgers, and commits them for the other nodes to see.
//  3. Each ledger has a [worker], which runs one piece at a time. So a pipeline that waits or fails holds up no
//     other pipeline, and two pieces never compare with the same rows.
//  4. Each commit has some rows, all changed ledgers and tables, and the deletions of the merged marks. The topic
//     therefore has each mark either as a record or in a ledger.
//
// Any failed commit ends the term. Going on with a new producer would fence a successor, and overwrite that
// successor's ledgers.
type term struct {
	*Service
	// ctx lasts as long as the term. Commits use it, because a commit that a caller cancels would end the term.
	ctx     context.Context
	end     context.CancelCauseFunc
	running sync.WaitGroup
	places  chan struct{}

	writing  sync.Mutex // guards the following and the workers' fields, and is held during a commit
	producer *eventlog.Term
	workers  map[string]*worker
	stored   map[string][]byte // the values of the ledgers and tables in the topic, by key
	obsolete []string          // the keys of the ledgers and tables that the next commit deletes
	absorbed []string          // likewise for the records with marks
	merged   int64             // the offset before which all marks are merged
	moved    chan struct{}     // is closed when merged changes
}

// runTerm returns why the term has ended.
func (s *Service) runTerm(ctx context.Context) (err error) {
	t := &term{Service: s, workers: map[string]*worker{}, stored: map[string][]byte{}, places: make(chan struct{}, maxPieces), moved: make(chan struct{})}
	t.ctx, t.end = context.WithCancelCause(ctx)
	defer t.end(nil)

	if err := s.o.Trouble(); err != nil {
		return err
	}
	if err := s.o.Pipelines.EnsureRepairsTopic(ctx); err != nil {
		return err
	}

	t.producer, err = s.o.Log.NewTerm(ctx, s.topic, eventlog.TermOptions{})
	if err != nil {
		return err
	}
	defer t.producer.Close()

	err = t.follow()
	t.writing.Lock() // no call starts a worker after this
	t.end(err)
	t.writing.Unlock()
	t.running.Wait()
	return context.Cause(t.ctx)
}

// locked calls f with the lock, unless the term has ended.
func (t *term) locked(f func() error) error {
	t.writing.Lock()
	defer t.writing.Unlock()
	if t.ctx.Err() != nil {
		return context.Cause(t.ctx)
	}
	return f()
}

// follow loads the topic, and then merges new marks until the term ends.
func (t *term) follow() error {
	next, err := t.load()
	if err != nil {
		return fmt.Errorf("cannot load the topic %s: %w", t.topic, err)
	}

	reader, err := t.o.Log.NewReader(eventlog.ReaderOptions{MaxWait: 5 * time.Second})
	if err != nil {
		return err
	}
	defer reader.Close()
	reader.Assign(t.topic, 0, next)

	if err := t.moveTo(next); err != nil {
		return err
	}
	t.setTerm(t, "")
	t.running.Go(t.followSettings)

	for {
		batches, err := reader.Poll(t.ctx)
		added := map[string][]byte{}
		for _, b := range batches {
			err = cmp.Or(err, b.Err)
			next = max(next, b.Next)
			for _, r := range b.Records {
				if key := string(r.Key); r.Value != nil && strings.HasPrefix(key, marks.KeyPrefix) {
					added[key] = r.Value
				}
			}
		}

		if err == nil && len(added) > 0 {
			pause.For(t.ctx, markInterval) // the rest of a short upload arrives, so its rows get one new version
			err = t.merge(added)
		}
		if err == nil {
			err = t.moveTo(next)
		}
		if err != nil {
			return fmt.Errorf("cannot follow the topic %s: %w", t.topic, err)
		}
	}
}

func (t *term) moveTo(offset int64) error {
	return t.locked(func() error {
		t.merged = offset
		close(t.moved)
		t.moved = make(chan struct{})
		return nil
	})
}

// awaitMarks returns when the term has merged all marks that were written before the call.
func (t *term) awaitMarks(ctx context.Context) error {
	bounds, err := t.o.Log.PartitionOffsets(ctx, t.topic, 0)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err = pause.Until(ctx, func() (bool, <-chan struct{}) {
		t.writing.Lock()
		defer t.writing.Unlock()
		return t.merged >= bounds.High, t.moved
	})
	if err != nil {
		return fmt.Errorf("a writer of the topic %s has not ended its transaction%.0w", t.topic, device.ErrUnavailable)
	}
	return nil
}

// load merges the newest value of each key, and returns the offset of the next record.
func (t *term) load() (int64, error) {
	bounds, err := t.o.Log.PartitionOffsets(t.ctx, t.topic, 0)
	if err != nil {
		return 0, err
	}

	values := map[string][]byte{}
	err = t.o.Log.ReadRange(t.ctx, t.topic, 0, bounds.Start, bounds.High, func(r *eventlog.Record) error {
		if r.Value == nil {
			delete(values, string(r.Key))
		} else {
			values[string(r.Key)] = slices.Clone(r.Value)
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return bounds.High, t.merge(values)
}

// merge takes stored ledgers, tables and records with marks, by their keys.
func (t *term) merge(values map[string][]byte) error {
	d, err := decode(values)
	if err != nil {
		return err
	}

	// With older settings, a new pipeline would pass for a deleted pipeline.
	if err := t.o.Settings.CatchUpShared(t.ctx); err != nil {
		return err
	}

	return t.locked(func() error {
		maps.Copy(t.stored, d.stored)
		for name, ledger := range d.ledgers {
			t.start(name, ledger).refresh()
		}
		for name, list := range d.marks {
			if w := t.worker(name); w != nil {
				w.mark(list)
			}
		}

		t.absorbed = append(t.absorbed, d.markKeys...)
		return t.commit(nil)
	})
}

// followSettings passes changes of the pipelines and the device types to the workers.
func (t *term) followSettings() {
	_ = pause.Until(t.ctx, func() (bool, <-chan struct{}) { // runTerm returns the cause of the end
		changed := t.o.Settings.NextChange()
		err := t.locked(func() error {
			for _, name := range t.needingWorkers() {
				if w := t.worker(name); w != nil && !w.isUpToDate() {
					pause.Wake(w.wake)
				}
			}
			return t.commit(nil)
		})
		return err != nil, changed
	})
}

// needingWorkers returns the pipelines whose tables have doubtful windows, or can get some without a mark.
func (t *term) needingWorkers() []string {
	names := slices.Collect(maps.Keys(t.workers))
	g := t.known.Graph()
	for _, name := range g.Names() {
		p := g.Pipeline(name)
		hasHoles := slices.ContainsFunc(p.Outputs, func(o *graph.Output) bool { return len(t.holesIn(o.Topic)) > 0 })
		if p.Repair > 0 || len(t.stampsOf(name).Notes) > 0 || hasHoles {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// worker returns the worker of a pipeline, or nil if the hub has neither that pipeline nor its tables. It requires the lock.
func (t *term) worker(name string) *worker {
	if t.workers[name] == nil {
		t.start(name, &schedule.Ledger{})
	}
	t.workers[name].refresh()
	return t.workers[name]
}

// change stores a request or its cancellation.
func (t *term) change(ctx context.Context, c call) error {
	if err := t.o.Settings.CatchUpShared(ctx); err != nil {
		return err
	}

	if c.Op == opRequest {
		limited, cancel := context.WithTimeout(ctx, marksTimeout)
		defer cancel()
		_ = t.awaitMarks(limited) // see marksTimeout
	}

	return t.locked(func() error {
		w := t.worker(c.Pipeline)
		switch {
		case w == nil || (w.deleted && !c.Repair.Accept):
			return catalog.ErrNoPipeline
		case c.Op == opCancel: // possible even if the pipeline cannot be repaired
			w.cancel(c.Repair.ID)
		case w.obstacle != nil && !c.Repair.Accept:
			return unrepairable(w.obstacle)
		default:
			if err := w.request(c.Repair); err != nil {
				return err
			}
		}

		t.noteOutcome(w.name, nil) // the user may have removed the cause of a failure
		pause.Wake(w.wake)
		return w.save(nil)
	})
}

// commit makes step 4, and then publishes the status of the changed ledgers. It requires the lock.
func (t *term) commit(records []eventlog.Record) error {
	for _, key := range t.obsolete { // first, because a new pipeline may have the name of a deleted pipeline
		records = append(records, eventlog.Record{Topic: t.topic, Key: []byte(key)})
	}

	changed := slices.DeleteFunc(slices.Collect(maps.Values(t.workers)), func(w *worker) bool { return !w.changed })
	var failure error
	for _, w := range changed {
		values, err := w.encode()
		failure = cmp.Or(failure, err)
		records = append(records, t.recordsFor(values)...)
	}

	for _, key := range t.absorbed { // last, because a follower may get the transaction in parts
		records = append(records, eventlog.Record{Topic: t.topic, Key: []byte(key)})
	}

	if failure == nil && len(records) > 0 {
		failure = t.producer.Commit(t.ctx, records)
	}
	if failure != nil {
		t.end(failure)
		return failure
	}

	t.obsolete, t.absorbed = nil, nil
	for _, w := range changed {
		w.changed = false
		w.show()
	}
	return nil
}
