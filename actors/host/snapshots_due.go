package host

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// snapshotRules decide which pipelines of a core need a snapshot at one moment.
type snapshotRules struct {
	expiry
	checkpoint *recovery.Checkpoint
	now        time.Time
	minReplay  int64 // fewer records are replayed in no time
}

// replayAge tracks how long a pipeline has needed the same input.
type replayAge struct {
	from     int64 // the first offset of a replay
	since    time.Time
	position int64     // of the pipeline at the previous look; -1: there was none
	moved    time.Time // when the position last changed
}

const (
	// longSpan is the time that a pipeline's state must cover before the length of a replay justifies a
	// snapshot. Shorter windows replace their state anyway.
	longSpan = windows.Hour
	// stateBytesPerRecord is how much state may be written for each input record that a replay is spared.
	// That is about a tenth of a small record.
	stateBytesPerRecord = 10
	// backlogStall is how long a short window on old input may get no record before it needs a snapshot. While a
	// pipeline works through a backlog, its snapshots would be obsolete as soon as they are written.
	backlogStall = 10 * time.Second
)

// due reports whether a pipeline needs a snapshot. state is [SnapshotCore.StateOf].
func (r *snapshotRules) due(p *recovery.PipelineClock, age replayAge, state func() (int64, windows.Tick)) bool {
	from, position, has := p.ReplayFrom(), r.checkpoint.PositionOf(p), p.Snapshot.Pieces > 0
	ticked := has && !p.Lane.Behind && r.checkpoint.JournalSeq > p.Snapshot.JournalSeq
	if has {
		age.since = time.UnixMilli(p.Snapshot.TakenAt)
	}
	old := r.now.Sub(age.since)
	switch {
	case r.lacksInput(r.checkpoint, p):
		return true
	case from >= position && !ticked: // there is nothing to replay
		return false
	case old >= r.maxAge, ticked && p.Snapshot.JournalOffset < r.journalStart:
		return true
	case from >= min(age.position, position): // its windows close faster than the hub looks
		return false
	case from < r.aging && (!has || old >= r.maxAge/4):
		_, span := state()
		inBacklog := position <= r.aging && old < r.maxAge/4 && r.now.Sub(age.moved) < backlogStall
		return span >= longSpan || !inBacklog
	case position-from < r.minReplay:
		return false
	}
	bytes, span := state()
	return span >= longSpan && (position-from)*stateBytesPerRecord >= max(bytes, 2*p.Snapshot.Bytes)
}

// outliveInput saves the store and begins snapshots, as far as the log's retention calls for that.
func (t *term) outliveInput(ctx context.Context) error {
	e, position := *t.expiry.Load(), t.core.Position()
	e.start = max(e.start, t.wantedFloor.Swap(0))
	core, hasSnapshots := t.core.(SnapshotCore)
	if hasSnapshots && t.latest != nil {
		e.start = max(e.start, t.unjournaled(e.journalStart))
		// Once retention has deleted transaction markers, nobody can tell them from unread records.
		t.dirty = t.dirty || (t.inflight == nil && position > t.latest.Offset)
		if err := t.beginSnapshots(ctx, core, t.dueSnapshots(ctx, core, e)); err != nil {
			return err
		}
	}
	aged := hasSnapshots && t.core.Unsaved() > 0 && t.group.Now().Sub(t.lastFlush) >= e.maxAge
	if aged || t.flushed.Load() < min(position, e.start) {
		return t.flush(ctx, false)
	}
	return nil
}

// unjournaled returns the input offset below which a replay lacks entries of a journal with the given start.
func (t *term) unjournaled(journalStart int64) (offset int64) {
	for _, m := range t.marks {
		if m.journal <= journalStart {
			offset = m.position
		}
	}
	return offset
}

// dueSnapshots returns the IDs of the pipelines that need a snapshot and can have one, the smallest first.
func (t *term) dueSnapshots(ctx context.Context, core SnapshotCore, e expiry) (ids []string) {
	g := t.group
	if !g.Snapshots.ready() || t.snapshots.view != nil || len(t.latest.UnusedSnapshots) > 0 || t.snapshotRefusal() != nil {
		// The next commit names or deletes the unused snapshots.
		t.dirty = t.dirty || (len(t.latest.UnusedSnapshots) > 0 && t.snapshotRefusal() == nil)
		return nil
	}
	rules := snapshotRules{expiry: e, checkpoint: t.latest, now: g.Clocks().Stamp, minReplay: g.FlushRecords / 8}
	ages, sizes := make(map[string]replayAge, len(t.replayAges)), map[string]int64{}
	for i := range t.latest.Pipelines {
		p := &t.latest.Pipelines[i]
		position := t.latest.PositionOf(p)
		if p.Rewind >= position {
			continue
		}
		age, known := t.replayAges[p.ID]
		if !known {
			age.position = -1
		}
		if !known || age.from != p.ReplayFrom() {
			age.from, age.since = p.ReplayFrom(), rules.now
		}
		if age.position != position {
			age.moved = rules.now
		}
		state := func() (int64, windows.Tick) { return core.StateOf(p.ID) }
		if rules.due(p, age, state) {
			ids = append(ids, p.ID)
			sizes[p.ID], _ = state()
		}
		age.position = position
		ages[p.ID] = age
	}
	t.replayAges = ages
	if len(ids) == 0 || !t.mayWriteSnapshots(ctx) {
		return nil
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	return ids
}

// secureState comes before a release. If this node's store has the only copy of some state, it spends up
// to half of the release's time on snapshots.
func (t *term) secureState() error {
	core, ok := t.core.(SnapshotCore)
	if !ok || t.latest == nil || t.latest.OldestNeeded(true) >= t.core.Position() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), t.group.ReleaseTimeout/2)
	defer cancel()
	e := *t.expiry.Load()
	if offsets, err := t.group.Log.PartitionOffsets(ctx, t.Source, t.Partition); err == nil {
		e.start = offsets.Start
	}
	for ctx.Err() == nil && len(e.unprotected(t.latest)) > 0 {
		if err := t.beginSnapshots(ctx, core, t.dueSnapshots(ctx, core, e)); err != nil {
			return err
		}
		if !t.dirty && t.inflight == nil {
			break
		}
		if _, err := t.commitAll(ctx, false); err != nil {
			return err
		}
	}
	return nil
}
