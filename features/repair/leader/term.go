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
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// ledgerPrefix is followed by the name of a pipeline.
	ledgerPrefix = "s/"
	// maxMerged is how many records with marks may wait for the next commit to delete them.
	maxMerged = 1024
	// markInterval is the pause between two reads of marks, so that the parts of an upload share a round.
	markInterval = time.Second
	// maxPieces is how many pieces may run, or wait for the place of a query, at the same time.
	maxPieces = 2
)

// term is the work of a leader with one producer.
//
//  1. The term fences earlier leaders, and then reads the ledgers and the remaining marks from the topic.
//  2. It merges those marks, and each later mark, into the ledgers in memory.
//  3. Each ledger has a [worker], which runs one piece at a time. So a pipeline that waits or fails holds up no
//     other pipeline, and two pieces never compare with the same rows.
//  4. Each commit has some rows, all changed ledgers, and the deletions of the merged marks. The topic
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
	obsolete []string // the keys that the next commit deletes
}

// runTerm returns why the term has ended.
func (s *Service) runTerm(ctx context.Context) (err error) {
	t := &term{Service: s, workers: map[string]*worker{}, places: make(chan struct{}, maxPieces)}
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

	t.setTerm(t, "")
	t.running.Go(t.followSettings)

	for {
		batches, err := reader.Poll(t.ctx)
		added := map[string][]byte{}
		for _, b := range batches {
			err = cmp.Or(err, b.Err)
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
		if err != nil {
			return fmt.Errorf("cannot follow the topic %s: %w", t.topic, err)
		}
	}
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

// merge takes stored ledgers and records with marks, by their keys.
func (t *term) merge(values map[string][]byte) error {
	ledgers := map[string]*schedule.Ledger{}
	marked := map[string][]marks.Mark{}
	var keys []string
	for key, value := range values {
		var list []marks.Mark
		var err error
		if name, ok := strings.CutPrefix(key, ledgerPrefix); ok {
			ledgers[name], err = schedule.Decode(value)
		} else if strings.HasPrefix(key, marks.KeyPrefix) {
			list, err = marks.Decode(value)
			keys = append(keys, key)
		}
		if err != nil {
			return fmt.Errorf("record %.80q: %w", key, err)
		}
		for _, m := range list {
			marked[m.Pipeline] = append(marked[m.Pipeline], m)
		}
	}

	// With older settings, a new pipeline would pass for a deleted pipeline.
	if err := t.o.Settings.CatchUpShared(t.ctx); err != nil {
		return err
	}

	return t.locked(func() error {
		for name, ledger := range ledgers {
			t.start(name, ledger).refresh()
		}
		for name, list := range marked {
			if w := t.worker(name); w != nil {
				w.mark(list)
			}
		}

		t.obsolete = append(t.obsolete, keys...)
		if len(t.obsolete) < maxMerged {
			return nil
		}
		return t.commit(nil)
	})
}

// followSettings passes edits and deletions of pipelines to their workers.
func (t *term) followSettings() {
	_ = pause.Until(t.ctx, func() (bool, <-chan struct{}) { // runTerm returns the cause of the end
		changed := t.o.Settings.NextChange()
		err := t.locked(func() error {
			for _, w := range t.workers {
				w.refresh()
			}
			return t.commit(nil)
		})
		return err != nil, changed
	})
}

// worker returns the worker of a pipeline, or nil if the pipeline does not exist. It requires the lock.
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

	return t.locked(func() error {
		w := t.worker(c.Pipeline)
		switch {
		case w == nil:
			return catalog.ErrNoPipeline
		case c.Op == opCancel: // possible even if the pipeline cannot be repaired
			w.ledger.Cancel(c.Repair.ID)
			w.interrupt()
		case w.obstacle != nil:
			return unrepairable(w.obstacle)
		default:
			if err := w.ledger.Request(w.plan, c.Repair); err != nil {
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
		value, err := w.ledger.Encode()
		failure = cmp.Or(failure, err)
		records = append(records, eventlog.Record{Topic: t.topic, Key: []byte(ledgerPrefix + w.name), Value: value})
	}

	if failure == nil && len(records) > 0 {
		failure = t.producer.Commit(t.ctx, records)
	}
	if failure != nil {
		t.end(failure)
		return failure
	}

	t.obsolete = nil
	for _, w := range changed {
		w.changed = false
		w.show()
	}
	return nil
}
