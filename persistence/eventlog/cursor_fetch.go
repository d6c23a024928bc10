package eventlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// cursorFetchTimeout bounds how long a broker that does not answer takes one of the few
// turns that all cursors share.
const cursorFetchTimeout = 10 * time.Second

// fetch returns the whole record batches at the cursor's position, still packed: as many as fit
// into maxBytes, and at least one if there is one.
func (c *Cursor) fetch(ctx context.Context, maxBytes int) (Batch, error) {
	first := c.log.ContinuedFrom(c.topic)
	from := c.position - first
	if from < 0 {
		return Batch{}, kerr.OffsetOutOfRange
	}
	var got logserver.Fetched
	if c.log.Remote() {
		got = c.fetchRemote(ctx, from, maxBytes)
	} else {
		got = c.fetchDirect(from, maxBytes)
	}
	if got.Err != nil {
		return Batch{}, got.Err
	}
	b := Batch{
		Topic: c.topic, Partition: c.partition, First: c.position, Next: c.position,
		Stable: got.LastStable + first, High: got.HighWatermark + first,
		packed: &packedRecords{raw: got.Batches, from: from, first: first, aborted: got.Aborted},
	}
	for raw := got.Batches; len(raw) > 0; {
		h, err := batch.Peek(raw)
		if err != nil {
			return Batch{}, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		raw = raw[h.Size():]
		b.Next = max(b.Next, h.Next()+first)
		b.packed.left += int(h.Count)
	}
	return b, nil
}

func (c *Cursor) fetchDirect(from int64, maxBytes int) logserver.Fetched {
	server := c.log.opts.Server
	topic, ok := server.Topic(c.topic)
	if !ok || c.topicID != [16]byte{} && c.topicID != topic.ID {
		return logserver.Fetched{Err: kerr.UnknownTopicOrPartition}
	}
	c.topicID = topic.ID
	ask := logserver.Read{Offset: from, MaxBytes: maxBytes, Committed: !c.uncommitted, AtLeastOne: true}
	ask.Topic, ask.Partition = c.topic, c.partition
	return server.Read(ask, c.buffer)
}

// fetchBuffer returns memory for a fetch that probably brings so many bytes.
func fetchBuffer(likely, most int) []byte {
	return make([]byte, 0, max(0, min(likely+likely/4, most)))
}

func (c *Cursor) fetchRemote(ctx context.Context, from int64, maxBytes int) logserver.Fetched {
	if c.remote == nil {
		client, err := sharedClient(c.log)
		if err != nil {
			return logserver.Fetched{Err: err}
		}
		c.remote = &fetcher{cl: client, topic: c.topic, partition: c.partition, leader: -1, wireLevel: 1}
	}
	remote := c.remote.(*fetcher)
	if c.uncommitted {
		remote.wireLevel = readUncommitted
	}
	ctx, cancel := context.WithTimeout(ctx, cursorFetchTimeout)
	defer cancel()
	p, err := remote.request(ctx, from, int32(maxBytes), 0)
	if err == nil {
		err = kerr.ErrorForCode(p.ErrorCode)
	}
	if err != nil {
		remote.leader = -1
		c.failures++
		return logserver.Fetched{Err: closedError(err)}
	}
	got := logserver.Fetched{HighWatermark: p.HighWatermark, LastStable: p.LastStableOffset}
	for _, a := range p.AbortedTransactions {
		got.Aborted = append(got.Aborted, logserver.Aborted{ProducerID: a.ProducerID, FirstOffset: a.FirstOffset})
	}
	got.Batches, got.Err = wholeBatches(p.RecordBatches)
	if got.Err != nil { // the answer may have messages in an old format
		got.Batches, got.Err = convertOldMessages(p.RecordBatches, remote.cl.OptValue(kgo.WithDecompressor).(kgo.Decompressor))
	}
	return got
}

// In every format, a batch or message begins with its offset and the length of the rest, and has the
// number of its format at the same place.
const lengthAt, lengthEnd, formatAt = 8, 12, 16

// wholeBatches verifies the record batches of an answer, and leaves out the last one if the
// broker has cut it off at the size of the fetch.
func wholeBatches(raw []byte) ([]byte, error) {
	whole := 0
	for rest := raw; len(rest) >= lengthEnd; rest = raw[whole:] {
		size := lengthEnd + int64(binary.BigEndian.Uint32(rest[lengthAt:]))
		if size > int64(len(rest)) {
			break
		}
		if _, err := batch.Intact(rest[:size]); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		whole += int(size)
	}
	return raw[:whole], nil
}

// passingFetchError reports whether the same fetch may succeed soon, as when a leader moves
// or restarts.
func passingFetchError(err error) bool {
	if errors.Is(readError(err), ErrNoTopic) || errors.Is(err, kerr.CorruptMessage) {
		return false
	}
	return kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err) || errors.Is(err, context.DeadlineExceeded)
}
