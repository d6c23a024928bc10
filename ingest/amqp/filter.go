package amqp

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"

	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// position is where a reader wants to begin. At most one field is set, and the zero value is the
// oldest event.
type position struct {
	offset int64 // of the first event
	number int64 // sequence number of the first event
	since  time.Time
	latest bool
}

// offsetIn returns the offset of the position in a partition. A position past the end is an error,
// because the reader would silently skip the events before it.
func (at position) offsetIn(ctx context.Context, events Events, partition int32, p *EventPartition) (int64, error) {
	switch {
	case at.latest:
		return p.End, nil
	case !at.since.IsZero():
		return events.Since(ctx, partition, at.since)
	case at.number > p.First:
		offset, ok, err := events.OffsetOf(ctx, partition, at.number)
		if err == nil && !ok {
			err = peer.Errorf(peer.ArgumentError, "the supplied sequence number %d is past the end of the partition, whose last sequence number is %d; "+
				"delete the consumer's checkpoint if it is from another hub", at.number, p.Newest.Number)
		}
		return offset, err
	case at.offset > p.End:
		return 0, peer.Errorf(peer.ArgumentError, "the supplied offset %d is past the end of the partition, which is at offset %d", at.offset, p.End)
	}
	return at.offset, nil
}

// expression is a filter as clients write it: amqp.annotation.x-opt-offset > '123'.
var expression = regexp.MustCompile(`^\s*amqp\.annotation\.(x-opt-[a-z-]+)\s*(>=?)\s*'?([^']*)'?\s*$`)

// The names under which clients describe the filter.
const (
	selectorName = "apache.org:selector-filter:string"
	selectorCode = 0x468c00000004
)

// startOf reads where a link begins; without a filter at the oldest event.
func startOf(s *codec.Source) (position, error) {
	var text string
	for _, p := range s.Filter {
		d, ok := p.Value.(*codec.Described)
		if !ok {
			continue
		}
		name, _ := codec.Text(d.Descriptor)
		code, _ := codec.Integer(d.Descriptor)
		if name == selectorName || code == selectorCode {
			text, _ = codec.Text(d.Value)
		}
	}
	if text == "" {
		return position{offset: 0}, nil
	}
	m := expression.FindStringSubmatch(text)
	if m == nil {
		return position{}, fmt.Errorf("%w: invalid filter %.100q; expected amqp.annotation.x-opt-offset, x-opt-sequence-number or x-opt-enqueued-time, then > or >=, then a value", ingest.ErrInvalid, text)
	}
	inclusive := m[2] == ">="
	if m[1] == "x-opt-offset" && m[3] == "@latest" {
		return position{latest: true}, nil
	}
	n, err := strconv.ParseInt(m[3], 10, 64)
	if err != nil {
		return position{}, fmt.Errorf("%w: the filter value %.40q is not a number", ingest.ErrInvalid, m[3])
	}
	if !inclusive && n < math.MaxInt64 {
		n++
	}
	switch m[1] {
	case "x-opt-offset":
		return position{offset: max(n, 0)}, nil
	case "x-opt-sequence-number":
		return position{number: max(n, 0)}, nil
	case "x-opt-enqueued-time", "x-opt-enqueuedtimeutc":
		return position{since: time.UnixMilli(n)}, nil
	}
	return position{}, fmt.Errorf("%w: events can't be filtered by %s; filter by offset, sequence number or enqueued time", ingest.ErrInvalid, m[1])
}
