package eventlog

import (
	"maps"
	"math"
)

// continuedTopics are the topics whose offsets go on where those of an earlier log ended.
//
// What a hub gives out is made of the offsets of its device log: etags, generations, lock
// tokens, positions. A restored hub must not give out the same for something else, and the
// state that it goes on with has offsets in it. Readers of its events keep offsets as their
// checkpoints, and would skip new events below them. The embedded log can make a partition begin
// anywhere; in a Kafka each begins at 0. So its Log adds a number to every offset that it
// hands out, and takes it off those that it is given: after a restore that continues the topic
// from 1000, the first record has the offset 1000 for the hub and 0 for Kafka's own tools.
type continuedTopics map[string]int64

// Continue makes the first record of each partition of a topic have that offset, for all that
// is made of the log. It is called by one goroutine, before anything reads or writes the topic.
// The offsets that a term reports for the records it wrote stay the log's own.
func (l *Log) Continue(topic string, first int64) {
	all := continuedTopics{}
	if old := l.continued.Load(); old != nil {
		maps.Copy(all, *old)
	}
	all[topic] = first
	l.continued.Store(&all)
}

// ContinuedFrom returns the offset that [Log.Continue] has set for a topic, or 0. The log's own offset 0
// stands for that offset.
func (l *Log) ContinuedFrom(topic string) int64 {
	if c := l.continued.Load(); c != nil {
		return (*c)[topic]
	}
	return 0
}

// ownOffset returns the log's own offset for one that a caller gave, and one that is on no log
// if that lies before the first. Negative offsets name the ends of a partition and stay.
func (l *Log) ownOffset(topic string, offset int64) int64 {
	if offset < 0 {
		return offset
	}
	if own := offset - l.ContinuedFrom(topic); own >= 0 {
		return own
	}
	return math.MaxInt64
}
