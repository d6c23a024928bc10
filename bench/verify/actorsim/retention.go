package actorsim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// retention is how long input stays after the hub has finished with it. log.retention is at least an hour,
// so the test deletes the records itself. Deleting by age alone would fail the test on a slow machine.
const retention = 5 * time.Second

// mark says that nobody needed the records of a partition before an offset at a time.
type mark struct {
	place
	before int64
	at     time.Time
}

// expire deletes the records of the device log and the shuffle topics that have not been needed for a while.
func (r *run) expire(ctx context.Context, age time.Duration) error {
	names := eventlog.NamesOf(r.hub.Name)
	err := r.readTopic(ctx, names.Checkpoints, func(_ int32, record *eventlog.Record) error {
		r.checkpoints[string(record.Key)] = record.Value
		return nil
	})
	if err != nil {
		return err
	}
	topics, err := r.log.TopicNames(ctx)
	if err != nil {
		return err
	}
	for _, topic := range topics {
		if topic != names.DeviceLog && !slices.Contains(names.Shuffles[:], topic) {
			continue
		}
		for p := range int32(partitions) {
			before, err := r.needed(place{topic, p})
			if err != nil {
				return err
			}
			r.marks = append(r.marks, mark{place{topic, p}, before, time.Now()})
		}
	}
	for ; len(r.marks) > 0 && time.Since(r.marks[0].at) >= age; r.marks = r.marks[1:] {
		m := r.marks[0]
		for _, later := range r.marks { // an edit may have gone back since
			if later.place == m.place {
				m.before = min(m.before, later.before)
			}
		}
		if err := r.log.DeleteRecords(ctx, m.topic, m.partition, m.before); err != nil {
			return err
		}
	}
	// The verdict counts what the log says is gone.
	left, err := r.log.Offsets(ctx, names.DeviceLog)
	for p, there := range left {
		gone, _ := slices.BinarySearch(r.messages[p], there.Start)
		r.messages[p], r.verdict.Deleted = r.messages[p][gone:], r.verdict.Deleted+gone
	}
	return err
}

// needed returns the first offset of a partition that the hub or the test may still read.
func (r *run) needed(at place) (int64, error) {
	c, err := r.checkpoint("p."+at.topic, at.partition)
	if err != nil {
		return 0, err
	}
	first := c.RewindOffset
	for i := range c.Pipelines {
		first = min(first, c.Pipelines[i].Rewind)
	}
	if at.topic != eventlog.NamesOf(r.hub.Name).DeviceLog {
		return first, nil
	}
	if c, err = r.checkpoint("d", at.partition); err != nil {
		return 0, err
	}
	return min(first, c.Offset, r.next[at]), nil
}

func (r *run) checkpoint(core string, p int32) (*recovery.Checkpoint, error) {
	if value := r.checkpoints[fmt.Sprintf("%s.%s.%d", r.hub.Name, core, p)]; value != nil {
		return recovery.DecodeCheckpoint(value)
	}
	return &recovery.Checkpoint{}, nil
}
