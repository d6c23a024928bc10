package api

import (
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/topicname"
)

// topicQuery says which records of a topic a client wants: in the parameters of a request, or
// in the body of POST /live.
type topicQuery struct {
	Topic     string    `json:"topic"`
	Last      int       `json:"last"`
	Since     time.Time `json:"since"`
	After     string    `json:"after"` // PARTITION:OFFSET[,…] of the last records that the client has
	Where     string    `json:"where"`
	Key       *string   `json:"key"`
	Partition *int32    `json:"partition"`
	Rate      int       `json:"rate"`

	limit         int
	start, follow bool
	telemetry     bool
	to            time.Time
}

// topicQueryOf reads the parameters of GET /topics/{topic}/records.
func topicQueryOf(topic string, q url.Values) (t topicQuery, err error) {
	t = topicQuery{Topic: topic, After: q.Get("after"), Where: q.Get("where")}
	switch from := q.Get("from"); from {
	case "", "end":
	case "start":
		t.start = true
	default:
		return t, fmt.Errorf("%w: the parameter 'from' must be 'start' or 'end', not %.20q", device.ErrArgument, from)
	}
	for _, n := range []struct {
		name string
		to   *int
	}{{"limit", &t.limit}, {"last", &t.Last}, {"rate", &t.Rate}} {
		v := q.Get(n.name)
		if v == "" {
			continue
		}
		if *n.to, err = strconv.Atoi(v); err != nil || *n.to < 1 {
			return t, fmt.Errorf("%w: %s must be a positive number, not %.20q", device.ErrArgument, n.name, v)
		}
	}
	if v := q.Get("partition"); v != "" {
		n, err := strconv.ParseInt(v, 10, 32)
		if err != nil || n < 0 {
			return t, fmt.Errorf("%w: the parameter 'partition' must be a number, not %.20q", device.ErrArgument, v)
		}
		p := int32(n)
		t.Partition = &p
	}
	if v := q.Get("follow"); v != "" {
		if t.follow, err = strconv.ParseBool(v); err != nil {
			return t, fmt.Errorf("%w: the parameter 'follow' must be true or false, not %.20q", device.ErrArgument, v)
		}
	}
	if v := q.Get("telemetry"); v != "" {
		if t.telemetry, err = strconv.ParseBool(v); err != nil {
			return t, fmt.Errorf("%w: the parameter 'telemetry' has the invalid value %.20q; use true or false", device.ErrArgument, v)
		}
	}
	if q.Has("key") {
		key := q.Get("key")
		t.Key = &key
	}
	if t.to, err = rest.TimeOf(q, "to"); err != nil {
		return t, err
	}
	t.Since, err = rest.TimeOf(q, "since")
	return t, err
}

// request checks the query. It leaves the condition to [Admin.openReader].
func (t *topicQuery) request() (r TailRequest, err error) {
	r = TailRequest{Topic: t.Topic, Partition: -1, FromStart: t.start, Since: t.Since, Last: t.Last, Limit: t.limit, Follow: t.follow, Telemetry: t.telemetry}
	if err := topicname.Check(t.Topic); err != nil {
		return r, fmt.Errorf("%w: invalid topic name %.40q: %w; a topic name must have %s", device.ErrArgument, t.Topic, err, topicname.Allowed)
	}
	switch {
	case t.Last < 0 || t.Last > maxLast:
		return r, fmt.Errorf("%w: the parameter 'last' is %d; it must be from 1 to %d (use the parameter 'since' to read more records)", device.ErrArgument, t.Last, maxLast)
	case t.Rate < 0:
		return r, fmt.Errorf("%w: the parameter 'rate' must be a positive number, not %d", device.ErrArgument, t.Rate)
	}
	if t.Partition != nil {
		if r.Partition = *t.Partition; r.Partition < 0 {
			return r, fmt.Errorf("%w: the parameter 'partition' must not be negative, but is %d", device.ErrArgument, r.Partition)
		}
	}
	if !t.to.IsZero() {
		if t.to.Before(t.Since) {
			return r, fmt.Errorf("%w: the end time is before the start time; swap them", device.ErrArgument)
		}
		// The reading cannot stop at the first later record, because timestamps need not rise with the offsets.
		r.Accept = func(record *TopicRecord) bool { return record.Timestamp.Before(t.to) }
	}
	if t.Key != nil {
		r.Key = []byte(*t.Key)
	}
	after, err := device.ParsePositions(t.After)
	if err != nil {
		return r, fmt.Errorf("invalid after parameter: %w", err)
	}
	if len(after) > 0 {
		r.From = make(map[int32]int64, len(after))
		for _, p := range after {
			r.From[p.Partition] = p.Next + 1
		}
	}
	return r, nil
}
