package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/netip"
	"runtime"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"
)

// blocking measures one record at a time from a thread that writes a request and
// reads its answer. What a client's own goroutines take to wake each other, which
// is more than a fast disk's sync, is not the log's.
func (l *logLoad) blocking(ctx context.Context, addr string) error {
	topic, err := l.topic(ctx, aloneBlocking)
	if err != nil {
		return err
	}
	to, err := net.ResolveTCPAddr("tcp4", addr)
	if err != nil {
		return err
	}
	return l.aloneFromThread(aloneBlocking, to.AddrPort(), topic)
}

func (l *logLoad) aloneFromThread(way string, to netip.AddrPort, topic string) error {
	fd, err := dialBlocking(to)
	if err != nil {
		return fmt.Errorf("cannot connect to %s: %w", to, err)
	}
	defer unix.Close(fd)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	p := blockingProducer{fd: fd, topic: topic}
	if err := p.settle(); err != nil {
		return err
	}
	return l.alone(way, p.write)
}

// errRefused says that the log has answered, but not written the record.
var errRefused = errors.New("refused")

// settle writes a first record. Apache Kafka may refuse it for a moment after it
// has said that the topic is there.
func (p *blockingProducer) settle() error {
	for tries := 0; ; tries++ {
		err := p.write([]byte("first"))
		if tries == 1000 || !errors.Is(err, errRefused) {
			return err
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// blockingProducer writes to partition 0 of a topic.
type blockingProducer struct {
	fd     int
	topic  string
	number int32 // of the last request
	out    []byte
	in     [4 << 10]byte
}

// produceVersion is the last version without tagged fields.
const produceVersion = 8

func (p *blockingProducer) write(value []byte) error {
	part := kmsg.NewProduceRequestTopicPartition()
	part.Records = oneRecord([]byte("device"), value, time.Now().UnixMilli())
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic, topic.Partitions = p.topic, []kmsg.ProduceRequestTopicPartition{part}
	req := kmsg.NewProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = produceVersion, -1, 30_000
	req.Topics = []kmsg.ProduceRequestTopic{topic}
	p.number++
	p.out = kmsg.NewRequestFormatter(kmsg.FormatterClientID("bench")).AppendRequest(p.out[:0], &req, p.number)
	if err := writeAll(p.fd, p.out); err != nil {
		return err
	}
	body, err := p.answer()
	if err != nil {
		return err
	}
	resp := kmsg.NewProduceResponse()
	resp.Version = produceVersion
	if err := resp.ReadFrom(body); err != nil {
		return fmt.Errorf("cannot read the response to a produce request: %w", err)
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return fmt.Errorf("the response to a produce request lists %d topics; expected one topic with one partition", len(resp.Topics))
	}
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != 0 {
		return fmt.Errorf("cannot produce to topic %s: the request was %w with Kafka error code %d", p.topic, errRefused, code)
	}
	return nil
}

// answer reads one frame: its size, the number of its request, and the body.
func (p *blockingProducer) answer() ([]byte, error) {
	n := 0
	for want := 8; n < want; {
		m, err := readSome(p.fd, p.in[n:])
		if err != nil {
			return nil, err
		}
		if n += m; n >= 4 {
			want = 4 + int(binary.BigEndian.Uint32(p.in[:]))
			if want < 8 || want > len(p.in) {
				return nil, fmt.Errorf("the Kafka response has an invalid size of %d bytes", want-4)
			}
		}
	}
	if number := int32(binary.BigEndian.Uint32(p.in[4:])); number != p.number {
		return nil, fmt.Errorf("the Kafka response has the correlation ID %d; expected %d", number, p.number)
	}
	return p.in[8:n], nil
}

// oneRecord is a batch of one record, which is not compressed.
func oneRecord(key, value []byte, ms int64) []byte {
	r := kmsg.Record{Key: key, Value: value}
	r.Length = int32(len(r.AppendTo(nil)) - 1) // less a length of zero
	b := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: ms, MaxTimestamp: ms,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: 1, Records: r.AppendTo(nil),
	}
	raw := b.AppendTo(nil)
	const sizeEnds, crcEnds = 12, 21
	binary.BigEndian.PutUint32(raw[sizeEnds-4:], uint32(len(raw)-sizeEnds))
	binary.BigEndian.PutUint32(raw[crcEnds-4:], crc32.Checksum(raw[crcEnds:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}
