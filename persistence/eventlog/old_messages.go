package eventlog

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// maxConverted is the size at which a conversion leaves the remaining messages to the next fetch.
const maxConverted = 1 << 20

// convertOldMessages is wholeBatches for an answer with messages in the formats 0 and 1, which Kafka
// wrote before version 0.11 and still serves.
func convertOldMessages(raw []byte, d kgo.Decompressor) (converted []byte, err error) {
	for len(raw) >= lengthEnd && len(converted) < maxConverted {
		size := lengthEnd + int64(binary.BigEndian.Uint32(raw[lengthAt:]))
		if size > int64(len(raw)) {
			break
		}
		if size <= formatAt || raw[formatAt] >= 2 {
			converted = append(converted, raw[:size]...)
		} else if converted, err = appendOldMessage(converted, raw[:size], d); err != nil {
			return nil, err
		}
		raw = raw[size:]
	}
	return wholeBatches(converted)
}

// appendOldMessage appends a batch for each record of a message. A compressed message has several
// records, whose offsets may have gaps.
func appendOldMessage(dst, message []byte, d kgo.Decompressor) ([]byte, error) {
	p, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, &kmsg.FetchResponseTopicPartition{RecordBatches: message}, d, nil)
	if p.Err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, p.Err)
	}
	if len(p.Records) == 0 {
		return nil, fmt.Errorf("a message in the legacy Kafka format %d has no readable record%.0w", message[formatAt], ErrCorrupt)
	}
	var w batch.Builder
	for _, r := range p.Records {
		ms := max(r.Timestamp.UnixMilli(), -1) // format 0 has no time
		w.Reset()
		w.Add(ms, r.Key, r.Value, nil)
		one := w.Seal(batch.Producer{ID: -1, Epoch: -1, Sequence: -1})
		batch.SetBase(one, r.Offset)
		if r.Attrs.TimestampType() > 0 {
			batch.SetAppendTime(one, ms)
		}
		dst = append(dst, one...)
	}
	return dst, nil
}
