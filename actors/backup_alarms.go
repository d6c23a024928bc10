package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
)

// alarmReadings is how often a backup reads the topic of the alarms' state to its end. Compaction may
// remove a record during a long reading, because a record beyond the end has replaced it. The next
// reading, which is much shorter, finds that record.
const alarmReadings = 3

// alarmRecords returns the newest committed value of each key in the topic of the alarms' state. Their
// size is limited by the memory budget of the alarm engine, which holds the same state.
func (n *Node) alarmRecords(ctx context.Context) (map[string][]byte, error) {
	if _, claimed := n.settings.AlarmTopic(); !claimed {
		return nil, nil
	}
	topic := eventlog.AlarmStateTopic(n.options.Hub).Name
	records := map[string][]byte{}
	var from int64
	for range alarmReadings {
		o, err := n.log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			return nil, nil
		}
		if err == nil {
			err = n.log.ReadRange(ctx, topic, 0, max(from, o[0].Start), o[0].Stable, func(r *eventlog.Record) error {
				if r.Value == nil {
					delete(records, string(r.Key))
				} else if !ofTheLog(r.Key) {
					records[string(r.Key)] = slices.Clone(r.Value)
				}
				return nil
			})
		}
		if err != nil {
			return nil, fmt.Errorf("cannot back up the alarms: %w", err)
		}
		from = o[0].Stable
	}
	// The rules in the backup must not be older than the state that the engine has derived from them.
	return records, n.settings.CatchUp(ctx)
}

// ofTheLog reports whether a record of the alarms' state has offsets, which mean nothing in another log.
// The keys of such records begin with a capital letter.
func ofTheLog(key []byte) bool { return len(key) > 0 && key[0] >= 'A' && key[0] <= 'Z' }

// alarm adds a record of the alarms' state to the batch, and commits a full batch.
func (r *restore) alarm(ctx context.Context, key string, value []byte) error {
	r.add(eventlog.AlarmStateTopic(r.header.Hub).Name, 0, key, value)
	return r.commitFullBatch(ctx)
}

// createAlarmEvents creates the topic of alarm events if a backed-up setting claims it. A topic that has
// outlasted the hub in an external Kafka cluster stays as it is.
func (r *restore) createAlarmEvents(ctx context.Context, setting []byte) error {
	topic, claimed := settings.ParseAlarmTopic(setting)
	if !claimed {
		return nil
	}
	if _, err := r.o.Log.Topic(ctx, topic); !errors.Is(err, eventlog.ErrNoTopic) {
		return err
	}
	return createAlarmTopics(ctx, r.o.Log, eventlog.AlarmEventsTopic(topic))
}
