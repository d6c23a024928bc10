package eventlog

import (
	"context"
	"slices"
	"time"
)

// snapshotLag is the compaction lag of a topic that is read with [Log.ReadSnapshot].
const snapshotLag = time.Minute

// ReadSnapshot returns the newest value of each key in a compacted topic with one partition, as of the
// end of one transaction. The topic may have one writer, which need not pause.
//
// Compaction may remove a record during a reading, because a record beyond the end has replaced it.
// So ReadSnapshot reads on until the end stands still. If the writer never rests, a reading that took
// much less than the topic's compaction lag is enough.
func (l *Log) ReadSnapshot(ctx context.Context, topic string) (map[string][]byte, error) {
	const leastReadings = 3 // for a hosted log that has no compaction lag
	values := map[string][]byte{}
	var from int64
	var began time.Time
	for readings := 0; ; readings++ {
		quick := readings >= leastReadings && time.Since(began) < snapshotLag/2
		began = time.Now()
		r, err := l.PartitionOffsets(ctx, topic, 0)
		if err != nil {
			return nil, err
		}
		if from = max(from, r.Start); quick || from >= r.Stable {
			return values, nil
		}
		err = l.ReadRange(ctx, topic, 0, from, r.Stable, func(r *Record) error {
			if r.Value == nil {
				delete(values, string(r.Key))
			} else {
				values[string(r.Key)] = slices.Clone(r.Value)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		from = r.Stable
	}
}
