package alarmapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/pasttime"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	defaultEvents = 200
	// MaxEvents is the most events that one request returns.
	MaxEvents = 5000
	// A search also ends when it has kept maxEventBytes, or has read maxSearched offsets.
	maxEventBytes = 8 << 20
	maxSearched   = 500_000
	// A search reads backwards in stretches, which grow from firstStretch to maxStretch offsets.
	firstStretch = 256
	maxStretch   = 2048
	// maxAhead is how far the time of an event can be ahead of the time at which it was written.
	maxAhead = 10 * time.Minute
)

// Events is the response to GET alarms/events.
type Events struct {
	Events []alarm.Event `json:"events"`
	// Truncated says that a limit has ended the search, so that older events may match too.
	Truncated bool `json:"truncated"`
	// Expired says that the topic has deleted events, and that the range begins before the remaining events.
	Expired bool `json:"expired,omitempty"`
}

// search selects the newest events of the topic.
type search struct {
	from, to  time.Time // to is zero if there is no upper bound
	rule, key string
	devices   []string
	limit     int
	group     *eventsInGroup // nil unless the user is limited to a group of devices
	// needles are texts that every matching row contains. They spare decoding most other rows.
	needles [][]byte
}

func (h *handlers) events(ctx context.Context, c *rest.Call) error {
	s, err := parseSearch(c.R.URL.Query(), h.Now())
	if err != nil {
		return err
	}
	out := Events{Events: []alarm.Event{}}
	topic, claimed := h.Topic()
	if !claimed { // a topic with this name belongs to a user
		return reply(c, out)
	}
	place, err := h.AdmitSearch(ctx)
	if err != nil {
		return err
	}
	defer place.Release()
	if c.Group != nil {
		if s.group, err = h.eventsInGroup(ctx, c.Group); err != nil {
			return err
		}
		defer s.group.members.Close()
	}
	if err := s.run(ctx, h.Log, topic, &out); err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return err
	}
	if s.group != nil && s.group.members.Err() != nil { // the search has missed events
		return s.group.members.Err()
	}
	// The topic is in the order of writing, which differs from that of the rules' times.
	slices.SortStableFunc(out.Events, func(a, b alarm.Event) int { return b.Time.Compare(a.Time) })
	return reply(c, out)
}

func parseSearch(q url.Values, now time.Time) (s search, err error) {
	s = search{rule: q.Get("rule"), key: q.Get("key")}
	if text := q.Get("to"); text != "" {
		if s.to, err = pasttime.Parse(text, now); err != nil {
			return s, invalidf("the parameter 'to' must be %v, not %.40q", err, text)
		}
	}
	if text := q.Get("from"); text == "" {
		s.from = cmp.Or(s.to, now).Add(-24 * time.Hour)
	} else if s.from, err = pasttime.Parse(text, now); err != nil {
		return s, invalidf("the parameter 'from' must be %v, not %.40q", err, text)
	}
	if !s.to.IsZero() && s.to.Before(s.from) {
		return s, invalidf("'to' is earlier than 'from'; swap them")
	}
	if s.devices, err = devicesOf(q); err != nil {
		return s, err
	}
	texts := []string{s.rule, s.key}
	if len(s.devices) == 1 {
		texts = append(texts, s.devices[0])
	}
	for _, text := range texts {
		if text != "" && !strings.ContainsFunc(text, mayBeEscaped) {
			s.needles = append(s.needles, []byte(`"`+text+`"`))
		}
	}
	s.limit, err = rest.PageSize(q.Get("limit"), defaultEvents, MaxEvents)
	return s, err
}

func mayBeEscaped(r rune) bool { return r < ' ' || r > '~' || strings.ContainsRune(`"\<>&`, r) }

// run appends the matching events to out, from the end of the topic backwards.
func (s *search) run(ctx context.Context, log *eventlog.Log, topic string, out *Events) error {
	offsets, err := log.PartitionOffsets(ctx, topic, 0)
	if err != nil {
		return err
	}
	low := offsets.Start
	if since := s.from.Add(-maxAhead); since.Unix() > 0 { // the log gives earlier times a meaning of their own
		first, err := log.OffsetsSince(ctx, topic, since)
		if err != nil {
			return err
		}
		low = max(low, first[0])
	}
	if offsets.Start > 0 {
		oldest, err := log.OffsetsSince(ctx, topic, time.Unix(1, 0)) // the topic can begin with a transaction marker
		if err != nil {
			return err
		}
		out.Expired = low <= max(offsets.Start, oldest[0])
	}
	size, gaps := 0, log.Gaps(topic, 0)
	for end, stretch := offsets.Stable, int64(firstStretch); end > low; stretch = min(2*stretch, maxStretch) {
		if gaps.Count(end, offsets.Stable) >= maxSearched {
			out.Truncated = true
			return nil
		}
		begin := max(low, gaps.Back(end, stretch))
		rows, err := s.read(ctx, log, topic, begin, end)
		if errors.Is(err, eventlog.ErrOffsetOutOfRange) { // retention has deleted the rest
			out.Expired = true
			return nil
		} else if err != nil {
			return err
		}
		for _, row := range slices.Backward(rows) {
			if size += row.size; len(out.Events) == s.limit || size > maxEventBytes {
				out.Truncated = true
				return nil
			}
			out.Events = append(out.Events, row.Event)
		}
		end = begin
	}
	return nil
}

type row struct {
	alarm.Event
	size int
}

// read returns the matching events in the offsets [begin, end).
func (s *search) read(ctx context.Context, log *eventlog.Log, topic string, begin, end int64) (rows []row, err error) {
	err = log.ScanRange(ctx, topic, 0, begin, end, func(r *eventlog.Record) error {
		if e, ok := s.match(r.Value); ok && (s.group == nil || s.group.has(&e, r)) {
			if s.group != nil {
				e.Notify, e.Values = nil, tracker.WithoutSensors(e.Values) // see visible
			}
			rows = append(rows, row{e, len(r.Value)})
		}
		return nil
	})
	return rows, err
}

// match decodes a row, and reports whether the search selects it.
func (s *search) match(value []byte) (e alarm.Event, ok bool) {
	for _, needle := range s.needles {
		if !bytes.Contains(value, needle) {
			return e, false
		}
	}
	if json.Unmarshal(value, &e) != nil || e.Rule == "" { // an external Kafka cluster lets others write
		return e, false
	}
	return e, !e.Time.Before(s.from) && (s.to.IsZero() || e.Time.Before(s.to)) &&
		(s.rule == "" || e.Rule == s.rule) && (s.key == "" || e.Key == s.key) &&
		(len(s.devices) == 0 || e.DeviceID != nil && slices.Contains(s.devices, *e.DeviceID))
}
