package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/snapshot"
	"github.com/gemello/gemello/persistence/store"
	"github.com/gemello/gemello/windows"
)

// SnapshotCore is a core whose pipelines can outlive their input. An id is that of an entry in the
// core's checkpoint.
type SnapshotCore interface {
	// StateOf estimates the size of a pipeline's state, and how much time the input of that state can cover.
	StateOf(id string) (bytes int64, span windows.Tick)
	// BeginSnapshot reports whether the next Save leaves the pipeline's whole state in its StateRanges.
	BeginSnapshot(id string) (bool, error)
	StateRanges(id string) []snapshot.Range
	// FinishSnapshot makes the following checkpoints name a snapshot whose pieces are committed.
	FinishSnapshot(id string, s recovery.Snapshot)
	// JournalCut says that retention has deleted journal entries which the coming replay may need.
	JournalCut()
	// SkipDeleted moves the core past records that retention has deleted unread.
	SkipDeleted(Retained) error
}

// SnapshotOptions configure the snapshots of a node's cores. With the zero value, the cores write none.
type SnapshotOptions struct {
	Topic eventlog.TopicSpec
	// Rescue looks for another node that can recover a core from the input after an offset, and asks that
	// node to take the partition. It returns the node's name, or else an error if some node has not answered.
	Rescue func(ctx context.Context, h *Host, inputStart int64) (node string, err error)
}

// ready reports whether the options are not the zero value.
func (o *SnapshotOptions) ready() bool { return o.Topic.Name != "" }

// snapshots copies the saved state of pipelines to the log. docs/internals/snapshots.md has the design.
//
// # Steps
//
//  1. The host flushes, and opens a view of the store. The core goes on at once.
//  2. Each commit carries a bounded number of pieces. Its checkpoint lists their snapshots as unused.
//  3. When the last piece is committed, the core names the snapshot in its next checkpoint.
//  4. A commit whose checkpoint drops a snapshot also writes the tombstones of the pieces. That covers
//     replaced snapshots, deleted pipelines, and what an earlier term has left half-written.
//
// # Invariant
//
// The newest checkpoint accounts for every piece that has no tombstone.
//
// Why not a producer that only writes snapshots: nothing would fence it together with the core, and after a
// crash nobody would know which pieces to delete.
//
// While a commit is in flight, the fields belong to the committing goroutine.
type snapshots struct {
	view    *store.View // nil: no snapshot is being written
	pending []*pendingSnapshot
	inLog   []recovery.Snapshot // as of the newest commit
}

// pendingSnapshot is a snapshot that no checkpoint names yet.
type pendingSnapshot struct {
	recovery.Snapshot
	pipeline string
	writer   *snapshot.Writer
	rows     int // of the commit in flight
}

// snapshotStep is how many bytes of state a commit carries. Results wait a few milliseconds for that much.
const snapshotStep = 1 << 20

// beginSnapshots makes step 1 for some pipelines, unless they have to rebuild their state first.
func (t *term) beginSnapshots(ctx context.Context, core SnapshotCore, due []string) error {
	var ids []string
	for _, id := range due {
		ready, err := core.BeginSnapshot(id)
		if err != nil {
			return err
		}
		if ready {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	if err := t.flush(ctx, false); err != nil {
		return err
	}
	view, err := t.store.NewView()
	if err != nil {
		return err
	}
	c, s := t.latest, &t.snapshots
	for _, id := range ids {
		at := &c.Pipelines[slices.IndexFunc(c.Pipelines, func(p recovery.PipelineClock) bool { return p.ID == id })]
		p := &pendingSnapshot{pipeline: id, Snapshot: recovery.Snapshot{
			ID: max(rand.Uint64(), 1), Offset: c.PositionOf(at), JournalSeq: c.JournalSeq, JournalOffset: t.journalNext, TakenAt: c.WrittenAt,
		}}
		if at.Lane.Behind {
			p.JournalOffset = t.journalAt(p.Offset - 1)
		}
		p.writer = snapshot.NewWriter(p.ID, view, core.StateRanges(id))
		s.pending = append(s.pending, p)
	}
	s.view, t.dirty = view, true
	return nil
}

// snapshotRows runs on the committing goroutine, and makes steps 2 and 4. The pieces come last.
func (t *term) snapshotRows(ctx context.Context, c *commit) ([]eventlog.Row, error) {
	var rows []eventlog.Row
	add := func(key, value []byte) {
		rows = append(rows, eventlog.Row{Topic: t.group.Snapshots.Topic.Name, Partition: t.Book(), Key: key, Value: value})
	}
	s, wanted := &t.snapshots, map[uint64]bool{}
	for _, named := range c.checkpoint.Snapshots() {
		wanted[named.ID] = true
	}
	for _, p := range s.pending {
		wanted[p.ID] = true
	}
	for _, old := range s.inLog {
		switch {
		case wanted[old.ID]:
		case !t.mayWriteSnapshots(ctx):
			c.unused = append(c.unused, old)
		default:
			for piece := range old.Pieces {
				add(snapshot.Key(old.ID, piece), nil)
			}
		}
	}
	room := snapshotStep
	for _, p := range s.pending {
		for p.rows = 0; room > 0 && !p.writer.Done(); p.rows++ {
			key, value, state, err := p.writer.Next()
			if err != nil {
				return nil, fmt.Errorf("cannot write a snapshot of pipeline %s: %w", p.pipeline, err)
			}
			add(key, value)
			p.Pieces++
			p.Bytes += int64(len(value))
			room -= state
		}
		if p.Pieces > 0 {
			c.unused = append(c.unused, p.Snapshot)
		}
	}
	return rows, nil
}

// notePieces takes the offsets of committed pieces, which are the last of the given rows.
func (s *snapshots) notePieces(rows []eventlog.Row) {
	for _, p := range slices.Backward(s.pending) {
		if p.rows == 0 {
			continue
		}
		first := len(rows) - p.rows
		if p.Pieces == int64(p.rows) {
			p.First = rows[first].Offset
		}
		p.End, rows = rows[len(rows)-1].Offset+1, rows[:first]
	}
}

// finishSnapshots makes step 3 after a commit.
func (t *term) finishSnapshots() {
	s := &t.snapshots
	if s.view == nil {
		return
	}
	t.dirty = true
	for ; len(s.pending) > 0 && s.pending[0].writer.Done(); s.pending = s.pending[1:] {
		p := s.pending[0]
		t.core.(SnapshotCore).FinishSnapshot(p.pipeline, p.Snapshot)
		t.group.metrics.snapshotsWritten.Inc()
		t.group.metrics.snapshotBytes.Add(float64(p.Bytes))
		t.logger.Debug("wrote a snapshot", "pipeline", p.pipeline, "offset", p.Offset, "bytes", p.Bytes)
	}
	if len(s.pending) == 0 {
		s.close()
	}
}

func (s *snapshots) close() {
	if s.view != nil {
		s.view.Close()
	}
	s.view, s.pending = nil, nil
}

// damageLasts is how long a snapshot must stay unreadable before it counts as damaged. A broker that has
// just started may deny a topic or its newest records.
const damageLasts = 2 * time.Second

// loadSnapshot implements Restoring.LoadSnapshot.
func (t *term) loadSnapshot(s recovery.Snapshot, to snapshot.Target) (ok bool, err error) {
	g := t.group
	for {
		err := snapshot.Load(t.loading, t.snapshotSource(), s, to)
		if err == nil {
			g.metrics.snapshotsLoaded.Inc()
			return true, nil
		}
		if !errors.Is(err, snapshot.ErrDamaged) {
			return false, fmt.Errorf("cannot load its snapshot: %w", err)
		}
		t.damagedSince = cmp.Or(t.damagedSince, time.Now())
		if time.Since(t.damagedSince) >= damageLasts {
			g.metrics.snapshotsDamaged.Inc()
			t.logger.Error("cannot use a snapshot of a pipeline's state; rebuilding the state from the input that the log still has", "err", err)
			return false, nil
		}
		if !pause.For(t.loading, damageLasts/2) {
			return false, t.loading.Err()
		}
	}
}
