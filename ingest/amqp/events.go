package amqp

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// Events is the topic that clients of Event Hubs read.
type Events interface {
	// Hub is its name and how many partitions it has.
	Hub(ctx context.Context) (EventHub, error)
	Partition(ctx context.Context, partition int32) (EventPartition, error)
	// OffsetOf returns the offset from which a reader gets the events whose sequence number is at
	// least the given one. It returns false for a number that is greater than the next event's.
	OffsetOf(ctx context.Context, partition int32, number int64) (offset int64, ok bool, err error)
	// Since is the offset of the first event of a partition that is not older than t.
	Since(ctx context.Context, partition int32, t time.Time) (int64, error)
	// Read offers each event from an offset on, with the newest of the partition at that moment,
	// until ctx ends. The event is valid until offer returns. If that returns false, Read waits for
	// ready and offers the event again.
	Read(ctx context.Context, partition int32, from int64, offer func(e *Event, newest NewestEvent) bool, ready <-chan struct{}) error
	// ShowReaders tells the other nodes of the hub who reads here, and returns those there that
	// outrank one of them. A node that doesn't answer soon is left out.
	ShowReaders(ctx context.Context, readers []ingest.EventReader) (stronger []ingest.EventReader)
}

// EventHub describes the topic.
type EventHub struct {
	Name       string
	Created    time.Time
	Partitions int
}

// EventPartition is what of a partition is there. End is behind all that can be read.
type EventPartition struct {
	Start, End int64
	First      int64 // sequence number of the oldest event, or of the next event if there is none
	Newest     NewestEvent
}

// NewestEvent is the event of a partition that came last.
type NewestEvent struct {
	Offset   int64     // -1 if there is none
	Number   int64     // the next event has this sequence number plus one, also if there is none
	Enqueued time.Time // zero if there is none
}

// Event is one record.
type Event struct {
	Offset   int64
	Number   int64 // its sequence number
	Enqueued time.Time
	Key      []byte
	Headers  []EventHeader
	Body     []byte
}

// EventHeader is one of a record.
type EventHeader struct {
	Key   string
	Value []byte
}

// eventsPlace reads HUB/ConsumerGroups/G/Partitions/N.
func eventsPlace(address string) (group string, partition int32, ok bool) {
	parts := path(address)
	if len(parts) != 5 || !strings.EqualFold(parts[1], "ConsumerGroups") || !strings.EqualFold(parts[3], "Partitions") {
		return "", 0, false
	}
	n, err := strconv.ParseInt(parts[4], 10, 32)
	return parts[2], int32(n), err == nil && n >= 0
}

// giveEvents accepts a link that reads a partition.
func (s *serviceSession) giveEvents(ctx context.Context, l *peer.Link, group string, partition int32, closed func()) {
	events, source := s.n.s.events, l.Attach.Source
	refuse := func(err error) {
		closed()
		var e *codec.Error
		if !errors.As(err, &e) {
			e = condition(err)
		}
		l.Refuse(e)
	}
	if name := path(addressOf(l.Attach))[0]; !strings.EqualFold(name, s.n.s.name) {
		refuse(noEventHub(name, s.n.s.name))
		return
	}
	at, err := startOf(source)
	if err != nil {
		refuse(err)
		return
	}
	p, err := events.Partition(ctx, partition)
	if errors.Is(err, ingest.ErrNotFound) {
		err = noPartition(strconv.Itoa(int(partition)))
	}
	if err != nil {
		refuse(err)
		return
	}
	from, err := at.offsetIn(ctx, events, partition, &p)
	if err != nil {
		refuse(err)
		return
	}
	r := &eventReader{EventReader: ingest.EventReader{Group: strings.ToLower(group), Partition: partition, Epoch: -1}}
	if n, ok := codec.Integer(l.Attach.Properties.Get("com.microsoft:epoch")); ok {
		r.Epoch = n
	}
	answered := make(chan struct{})
	defer close(answered)
	r.end = func(e *codec.Error) {
		go func() {
			<-answered // a link can't end before it was accepted
			l.End(e)
		}()
	}
	if err := s.n.s.readers.enter(ctx, r); err != nil {
		refuse(err)
		return
	}
	from = max(from, p.Start)
	out, progress := newSender(l), newEventProgress(from)
	given := l.Give(peer.Outbound{
		Ready:        out.wake,
		Closed:       func() { s.n.s.readers.leave(r); closed() },
		Drain:        func(ctx context.Context) { progress.awaitEnd(ctx, events, partition) },
		Capabilities: offered(l.Attach.DesiredCapabilities),
	})
	if !given {
		s.n.s.readers.leave(r)
		closed()
		return
	}
	// Unless a reader insists, events come settled: the client for Go gives credit again only for those.
	settled := l.Attach.SendSettleMode != codec.SendUnsettled
	metric := len(offered(l.Attach.DesiredCapabilities)) > 0
	go func() {
		err := events.Read(ctx, partition, from, func(e *Event, newest NewestEvent) bool {
			// A start time in the future puts the reader at the end of the partition, where
			// older events still arrive.
			if e.Enqueued.Before(at.since) {
				progress.passed(e.Offset)
				return true
			}
			at.since = time.Time{}
			buf := s.n.s.readers.payloads.Get().(*[]byte)
			defer s.n.s.readers.payloads.Put(buf)
			payload := (*buf)[:0]
			if metric {
				now := codec.Pair{Key: codec.Symbol("runtime_info_retrieval_time_utc"), Value: codec.TimestampOf(time.Now())}
				payload = codec.AppendDeliveryAnnotations(payload, append(newestFields[codec.Symbol](newest), now))
			}
			*buf = appendEvent(payload, e)
			sent := l.Send(peer.Message{Payload: *buf, Settled: settled})
			if sent {
				progress.passed(e.Offset)
			}
			return sent
		}, out.ready)
		if err != nil && ctx.Err() == nil {
			l.End(condition(err))
		}
	}()
}

// runtimeCapability asks for what the partition's end is, beside each event.
const runtimeCapability = "com.microsoft:enable-receiver-runtime-metric"

func offered(desired []codec.Symbol) []codec.Symbol {
	for _, c := range desired {
		if c == runtimeCapability {
			return []codec.Symbol{c}
		}
	}
	return nil
}
