package verify

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// watchOwners follows the committed checkpoints until ctx ends.
func (r *clusterRun) watchOwners(ctx context.Context) error {
	return r.follow(ctx, eventlog.HubTopic(r.hub, eventlog.TopicCheckpoints), func(rec *eventlog.Record) error {
		if len(rec.Value) == 0 {
			return nil // a core that is no more
		}
		if string(rec.Key) == recovery.ReportKey(r.hub) {
			return nil
		}
		c, err := recovery.DecodeCheckpoint(rec.Value)
		if err != nil {
			return err
		}
		change := r.owners.committed(c, time.Now())
		if change == nil {
			return nil
		}
		if p, ok := r.partitionOf(c.Core); ok {
			r.history.add(change.node, "owns partition %d", p)
		}
		return nil
	})
}

// watchRows follows the rows of the query without a window until ctx ends.
func (r *clusterRun) watchRows(ctx context.Context) error {
	partitions := map[string]int{}
	for _, u := range r.units {
		partitions[u.id] = u.partition
	}
	return r.follow(ctx, eachTopic(r.hub), func(rec *eventlog.Record) error {
		row, err := eachRow(rec)
		if err == nil {
			r.silences.row(partitions[row.DeviceID], row.Arrived, time.Now())
		}
		return err
	})
}

type messageRow struct {
	DeviceID string
	Seq      int64
	Arrived  time.Time
}

func eachRow(rec *eventlog.Record) (row messageRow, err error) {
	if err = json.Unmarshal(rec.Value, &row); err != nil {
		err = fmt.Errorf("cannot parse the result row %s: %w", rec.Value, err)
	}
	return row, err
}

// follow visits what is committed to a topic until ctx ends.
func (r *clusterRun) follow(ctx context.Context, topic string, visit func(*eventlog.Record) error) error {
	ranges, err := r.log.Offsets(ctx, topic)
	if err != nil {
		return err
	}
	from := map[int32]int64{}
	for p, at := range ranges {
		from[p] = at.Start
	}
	var first error
	err = r.log.FollowCommits(ctx, topic, from, func(rec *eventlog.Record) {
		if err := visit(rec); err != nil && first == nil {
			first = fmt.Errorf("cannot process the record at offset %d of topic %s: %w", rec.Offset, topic, err)
			r.history.add("verify", "%v", first)
		}
	}, nil)
	if err != nil {
		return fmt.Errorf("cannot read new records from topic %s: %w", topic, err)
	}
	return nil
}
