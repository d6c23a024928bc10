package torture

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/gemello/gemello/internal/pause"
)

const chainGroup = "chain"

// chainMax bounds a copy and its transaction.
const chainMax = 5 * time.Second

// copyMax is how many records one transaction copies.
const copyMax = 200

// chain copies topicIn to topicOut, committing offsets with the copies. Several
// share the group. It is a member by hand: a session of franz-go's that loses its
// partitions while it ends a transaction forgets that, and may copy and commit
// what another has copied.
type chain struct {
	*stage
	id      string
	rng     *rand.Rand
	drained context.Context // done: everything is copied
	commits atomic.Int64
}

func (w *chain) run() error {
	for w.drained.Err() == nil {
		// A new client fences the last one, and ends what it left open.
		cl, err := (&transactor{stage: w.stage, id: w.id, timeout: chainMax}).begin(kgo.MaxVersions(kversion.V4_0_0()))
		if err != nil {
			return err
		}
		m := &member{cl: cl, group: chainGroup, topic: topicIn}
		for w.drained.Err() == nil && w.generation(m) {
		}
		w.renewed.Add(1)
		w.endMember(m)
	}
	return nil
}

// endMember leaves the group and whatever is open to the next client.
func (w *chain) endMember(m *member) {
	ctx, cancel := context.WithTimeout(context.Background(), opWithin)
	defer cancel()
	_ = m.leave(ctx) // the group may have forgotten the member
	m.cl.Close()
}

// generation copies until the group changes, and reports whether the client can
// go on.
func (w *chain) generation(m *member) bool {
	ctx, cancel := context.WithTimeout(w.drained, opWithin)
	defer cancel()
	parts, err := m.join(ctx)
	if err != nil {
		return false
	}
	var at map[int32]int64
	if len(parts) > 0 {
		if at, err = m.committed(ctx, parts); err != nil {
			return false
		}
	}
	from := map[int32]kgo.Offset{}
	for p, o := range at {
		from[p] = kgo.NewOffset().At(o)
	}
	rd, err := w.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topicIn: from}),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		return false
	}
	defer rd.Close()
	for w.drained.Err() == nil {
		if stays, err := m.stays(w.drained); !stays {
			return err == nil
		}
		wait, cancel := context.WithTimeout(w.drained, 100*time.Millisecond)
		fetches := rd.PollRecords(wait, copyMax)
		cancel()
		if fetches.NumRecords() == 0 {
			continue
		}
		if ok, again := w.copy(m, fetches.Records()); !ok {
			return again
		}
	}
	return true
}

// copy writes copies in a transaction of their own and reports whether it was
// committed and, if not, whether the client can go on.
func (w *chain) copy(m *member, records []*kgo.Record) (committed, again bool) {
	ctx, cancel := context.WithTimeout(context.Background(), chainMax)
	defer cancel()
	if m.cl.BeginTransaction() != nil {
		return false, false
	}
	var failed atomic.Bool
	next := map[int32]int64{}
	for _, rec := range records {
		next[rec.Partition] = rec.Offset + 1
		out := record(w.rng, TopicPartition{topicOut, rec.Partition}, CopyOf(TopicPartition{rec.Topic, rec.Partition}, rec.Offset))
		m.cl.Produce(ctx, out, func(_ *kgo.Record, err error) {
			if err != nil {
				failed.Store(true)
			}
		})
	}
	if m.cl.Flush(ctx) != nil {
		return false, false
	}
	crashes := false
	if w.ends.Err() == nil {
		switch w.rng.IntN(80) {
		case 0: // before the offsets
			w.crashed.Add(1)
			return false, false
		case 1: // with them
			w.crashed.Add(1)
			crashes = true
		case 2, 3:
			w.absent(ctx, m)
		}
	}
	if !failed.Load() {
		for p, o := range next {
			w.ledger.Try(chainGroup, TopicPartition{topicIn, p}, o)
		}
		failed.Store(m.commit(ctx, w.id, next) != nil)
	}
	if crashes || m.cl.EndTransaction(ctx, kgo.TransactionEndTry(!failed.Load())) != nil {
		return false, false
	}
	if failed.Load() {
		return false, true
	}
	w.commits.Add(1)
	for p, o := range next {
		w.ledger.Commit(chainGroup, TopicPartition{topicIn, p}, o)
	}
	return true, true
}

// absent lets the group go on without the member, which does not know: what it
// commits then, others may have copied.
func (w *chain) absent(ctx context.Context, m *member) {
	if m.leave(ctx) == nil {
		pause.For(ctx, time.Duration(w.rng.Int64N(int64(300*time.Millisecond))))
	}
}
