package eventlog

import (
	"context"
	"fmt"
)

// Tail follows the committed records of one partition within the read budget of the log. Unlike
// a budgeted [Reader], a Tail separates waiting from reading, so that its user can wait for
// records without holding memory for them. One goroutine uses a Tail at a time.
type Tail struct {
	source budgetedSource
	part   budgetedPartition
}

// NewTail returns a Tail at an offset. The caller closes it.
func (l *Log) NewTail(topic TopicInfo, partition int32, offset int64) *Tail {
	t := &Tail{source: budgetedSource{log: l}}
	t.part.topicPartition = topicPartition{topic.Name, partition}
	t.part.cursor = l.NewCursor(topic.Name, partition, offset)
	t.part.cursor.topicID = topic.ID
	return t
}

// Read returns the next records without waiting for new ones: at most maxRecords, whose values
// have at most maxBytes unless there is only one record. Next equals First in the result if the
// partition has nothing new. The error is ErrOffsetOutOfRange if the position is not on the log.
func (t *Tail) Read(ctx context.Context, maxRecords, maxBytes int) (Batch, error) {
	c := t.part.cursor
	b := Batch{Topic: c.topic, Partition: c.partition, First: c.position}
	// Keys and headers do not count towards maxBytes, but their memory is limited too.
	values, memory := maxBytes, 2*maxBytes+maxRecords*RecordBytes(&Record{})
	for {
		window, end := t.window()
		n := 0
		for ; n < len(window) && len(b.Records)+n < maxRecords; n++ {
			values, memory = values-len(window[n].Value), memory-RecordBytes(window[n])
			if len(b.Records)+n > 0 && (values < 0 || memory < 0) {
				break
			}
		}
		b.Records = append(b.Records, window[:n]...)
		if n < len(window) {
			end = window[n].Offset
		}
		c.MoveTo(end)
		if n < len(window) || len(b.Records) == maxRecords {
			break
		}
		err := t.source.fill(ctx, &t.part)
		if err != nil && c.position == b.First {
			return Batch{}, fmt.Errorf("cannot read topic %s partition %d at offset %d: %w", c.topic, c.partition, c.position, readError(err))
		}
		if err != nil || t.part.moved != nil { // the next call meets the error again
			break
		}
	}
	b.Next, b.Stable, b.High = c.position, c.stable, c.high
	return b, nil
}

// window returns the records that the cursor has fetched, and the offset at which they end. The
// slice is valid until the cursor moves, even if the budget drops the window meanwhile.
func (t *Tail) window() ([]*Record, int64) {
	c, b := t.part.cursor, t.source.log.reads
	b.mu.Lock()
	defer b.mu.Unlock()
	return c.window, c.end
}

// Moved returns a channel that is closed when the partition may have new records, or nil if Read
// has not reached the end of the partition.
func (t *Tail) Moved() <-chan struct{} { return t.part.moved }

// Interruptions returns a number that grows with each new connection and each failed fetch. A log goes back
// only when a broker restarts or a leader changes, so all reads between two equal numbers fit together.
func (t *Tail) Interruptions() int64 {
	return t.source.log.opts.setbacks.dials.Load() + t.part.cursor.failures
}

// MoveTo sets the offset at which the next Read begins.
func (t *Tail) MoveTo(offset int64) {
	t.part.cursor.MoveTo(offset)
	t.part.moved = nil
}

// Close releases the memory of the Tail. After a call of MoveTo, the Tail may be used again.
func (t *Tail) Close() {
	t.part.cursor.Close()
	t.source.log.ends.leave(t.part.end)
	t.part.end = nil
}
