package host

import (
	"context"

	"github.com/gemello/gemello/persistence/eventlog"
)

// confirmTopic stops the cores whose topic was deleted and created again while their partitions changed
// readers. A reader notices only a deletion during its assignment. Otherwise the first batch tells, but a
// new topic that ends at the core's position brings none, and its records would wait for the next one.
//
// The log is asked once after each change, so an idle node asks nothing.
func (f *Feed) confirmTopic(ctx context.Context, topic string) {
	asked := f.unconfirmed(topic)
	if len(asked) == 0 {
		return
	}

	info, err := f.group.Log.Topic(ctx, topic)
	if err != nil {
		return // the next tick asks again
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	for tp, was := range asked {
		a := f.assigned[tp]
		if a == nil || a.reader != was.reader || a.id != was.id {
			continue // the answer may be older than the partition's present assignment
		}

		a.confirmed = true
		if anotherTopic(info.ID, a.topicID) {
			a.queue.push(eventlog.Batch{Topic: tp.topic, Partition: tp.partition, TopicID: info.ID, First: a.next, Next: a.next})
		}
	}
}

// unconfirmed returns copies of a topic's assignments that are not confirmed.
func (f *Feed) unconfirmed(topic string) map[topicPartition]assignment {
	f.mu.Lock()
	defer f.mu.Unlock()

	found := map[topicPartition]assignment{}
	for tp, a := range f.assigned {
		if tp.topic == topic && !a.confirmed {
			found[tp] = *a
		}
	}
	return found
}
