package eventlog

import (
	"context"
	"errors"
)

// firstStride is how many offsets a search reads first. Each later step reads four times as many,
// so a search costs little if the record is near, and few fetches if it is not.
const firstStride = 16

// FirstMatch returns the first committed record in [from, to) of a partition that matches, or nil
// if there is none. It reads through a cursor, waits for transactions that are open before to,
// and leaves out what retention has deleted.
func (l *Log) FirstMatch(ctx context.Context, topic string, partition int32, from, to int64, match func(*Record) bool) (*Record, error) {
	var found *Record
	for stride := int64(firstStride); from < to && found == nil; stride *= 4 {
		end := min(to, l.Gaps(topic, partition).Forward(from, stride))
		start, err := l.scanRetained(ctx, topic, partition, from, end, func(r *Record) bool {
			if match(r) {
				found = r
			}
			return found == nil
		})
		if err != nil {
			return nil, err
		}
		from = max(end, start)
	}
	return found, nil
}

// LastMatch is [Log.FirstMatch] for the last record that matches.
func (l *Log) LastMatch(ctx context.Context, topic string, partition int32, from, to int64, match func(*Record) bool) (*Record, error) {
	var found *Record
	for stride := int64(firstStride); from < to && found == nil; stride *= 4 {
		begin := max(from, l.Gaps(topic, partition).Back(to, stride))
		start, err := l.scanRetained(ctx, topic, partition, begin, to, func(r *Record) bool {
			if match(r) {
				found = r
			}
			return true
		})
		if err != nil {
			return nil, err
		}
		from, to = max(from, start), begin
	}
	return found, nil
}

// scanRetained visits the records in [from, to) until visit returns false. If retention has deleted
// some of them, it visits the others and returns where the partition starts; otherwise it returns 0.
func (l *Log) scanRetained(ctx context.Context, topic string, partition int32, from, to int64, visit func(*Record) bool) (start int64, err error) {
	c := l.NewCursor(topic, partition, from)
	defer c.Close()
	for from < to {
		r, err := c.Peek(ctx, to)
		switch {
		case errors.Is(err, ErrOffsetOutOfRange):
			ranges, rangesErr := l.Offsets(ctx, topic)
			if start = ranges[partition].Start; rangesErr != nil || start <= from {
				return 0, errors.Join(err, rangesErr)
			}
			from = start
		case r == nil || !visit(r):
			return start, err
		default:
			from = r.Offset + 1
		}
		c.MoveTo(from)
	}
	return start, nil
}
