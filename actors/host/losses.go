package host

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/windows"
)

// Retained says where an input partition begins at the time Now.
type Retained struct {
	Start   int64
	Arrival windows.Tick // of the oldest record, or Now if that is unknown
	Now     windows.Tick
}

// retained describes an input with a start and an oldest record, which may be nil.
func (t *term) retained(start int64, oldest *eventlog.Record) Retained {
	now := windows.TickOf(t.group.Clocks().Stamp)
	if oldest == nil {
		return Retained{start, now, now}
	}
	return Retained{start, min(tickOf(oldest), now), now}
}

func (t *term) readRetained(ctx context.Context, there eventlog.Range) (Retained, error) {
	oldest, err := t.group.Log.FirstMatch(ctx, t.Source, t.Partition, there.Start, there.Stable, func(*eventlog.Record) bool { return true })
	return t.retained(there.Start, oldest), err
}

// describeInput tells a pipelines core what it can be recovered from.
func (t *term) describeInput(ctx context.Context, r *Restoring, there eventlog.Range, journalStart int64) (err error) {
	c, saved := r.Checkpoint, &r.Applied
	lacksEntries := saved.JournalSeq < c.JournalSeq && saved.JournalOffset < journalStart
	isFarBehind := t.group.Log.Gaps(t.Source, t.Partition).Count(saved.Offset, c.ReplayFrom()) > t.group.FlushRecords
	r.OldStore = lacksEntries || saved.Offset < min(there.Start, c.Offset) || isFarBehind
	r.Input = t.retained(there.Start, nil)
	if c.RewindOffset < there.Start {
		r.Input, err = t.readRetained(ctx, there)
	}
	return err
}

// skipDeleted moves a recovered core past deleted records that it has not read. A pipelines core moves
// only if the user has agreed by applying its pipelines again.
func (t *term) skipDeleted(ctx context.Context, there eventlog.Range) error {
	next := t.core.Position()
	if next >= there.Start {
		return nil
	}
	if t.Kind == KindDevices {
		t.skipDeviceRecords(next, there.Start)
		return nil
	}

	core, ok := t.core.(SnapshotCore)
	if !ok || t.latest == nil || !t.Hooks.Reapplied(t.latest) {
		return inputDeleted(t.Source, t.Partition, next, there)
	}
	input, err := t.readRetained(ctx, there)
	if err != nil {
		return err
	}
	t.logger.Warn("unread input was deleted from the topic; processing continues with the records that remain", "topic", t.Source, "partition", t.Partition, "was_at", next)
	t.dirty = true
	return core.SkipDeleted(input)
}

// Gap is input that retention had deleted before a devices core committed it.
type Gap struct {
	From, To int64
	Found    time.Time // zero: there is no gap
}

// skipDeviceRecords lets a devices core continue after a gap, with the state of its checkpoint.
//
// The gap can hold acknowledged changes, such as a revocation. The core still does not wait for the user's
// consent: nothing brings the records back, and a stopped core could not even take the change again.
func (t *term) skipDeviceRecords(from, to int64) {
	t.core.Skip(to)
	t.dirty = true

	// The report comes before the commit, or a crash in between would hide the loss. If that commit
	// fails, the next term finds the same gap.
	status := t.Status()
	unreported := t.group.Log.Gaps(t.Source, t.Partition).Count(max(from, status.Skipped.To), to)
	if unreported <= 0 {
		return
	}

	status.Skipped = Gap{From: from, To: to, Found: t.group.Now()}
	status.Position = to // or checkRetention would report the same gap until the next commit
	t.status.Store(&status)

	t.group.metrics.skipped.Add(float64(unreported))
	t.logger.Error("retention has deleted messages or changes of devices before the hub had processed them, and the partition continues without them; "+
		`repeat the last changes before the outage, especially revocations, as "Retention has deleted unprocessed records" in the manual explains`,
		"topic", t.Source, "partition", t.Partition, "from_offset", from, "to_offset", to)
}

// rescue is a host's search for a node that has the state which this node lacks.
type rescue struct {
	node       string // that has agreed to take the partition
	agreed     time.Time
	unanswered time.Time // since when some node has not answered; zero: all have
}

// rescueWithin is how long a core waits for another node to answer, and then to take over.
const rescueWithin = 20 * time.Second

// awaitRescue returns an error while a recovery would lose state that another node may have.
func (t *term) awaitRescue(ctx context.Context, r Restoring) error {
	c, s, now := r.Checkpoint, &t.rescue, t.group.Now()
	if c == nil || t.group.Owners == nil || t.Kind != KindPipelines {
		return nil
	}
	start := min(r.Input.Start, c.Offset)
	if c.ReplayFrom() >= start || (r.Usable && r.Applied.Offset >= start) {
		*s = rescue{}
		return nil
	}
	if now.Sub(s.agreed) >= rescueWithin {
		node, err := t.group.Snapshots.Rescue(ctx, t.Host, start)
		if node == "" {
			return s.awaitAnswers(err, now)
		}
		*s = rescue{node: node, agreed: now}
	}
	return fmt.Errorf("only node %s has the state of this partition's pipelines, so that node is taking over", s.node)
}

func (s *rescue) awaitAnswers(err error, now time.Time) error {
	if s.unanswered.IsZero() {
		s.unanswered = now
	}
	if err == nil || now.Sub(s.unanswered) >= rescueWithin {
		*s = rescue{}
		return nil
	}
	return fmt.Errorf("this node lacks the state of some pipelines, and is asking the other nodes for it: %w", err)
}

// reportLosses logs and counts the losses that are new in a committed checkpoint.
func (t *term) reportLosses(c *recovery.Checkpoint) {
	for i := range c.Pipelines {
		p := &c.Pipelines[i]
		known := func(old recovery.PipelineClock) bool { return old.Loss.To == p.Loss.To && old.ID == p.ID }
		if p.Loss.From == p.Loss.To || (t.latest != nil && slices.ContainsFunc(t.latest.Pipelines, known)) {
			continue
		}
		t.group.metrics.losses.Inc()
		t.logger.Error("a pipeline continues without some of its input, and marks the affected rows with the header gemello-incomplete",
			"pipeline", p.ID, "topic", t.Source, "partition", t.Partition, "from_offset", p.Loss.From, "to_offset", p.Loss.To, "rows_until", windows.Tick(p.Loss.Until).Time())
	}
}
