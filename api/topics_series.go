package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/series"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Doubts knows the doubtful windows of result tables.
type Doubts interface {
	// DoubtsOf returns those of a topic, as far as the user may see them.
	DoubtsOf(ctx context.Context, user users.User, topic string) (doubts.Table, error)
	// HeldBack returns a warning if open transactions keep rows from a topic.
	HeldBack(user users.User, topic string) []warning.Coded
}

func (a *Admin) seriesRoutes() []rest.Route {
	return []rest.Route{{Method: "GET", Path: "topics/{topic}/series", Name: "topic_series", Right: users.ReadTopics, Group: rest.NoDevices, Missing: a.o.Topics == nil, Handle: a.topicSeries}}
}

// topicSeries reduces a time range of a topic to points for a chart. If two thirds of the
// request's timeout are not enough to read the topic, it returns a result that is marked as
// incomplete.
func (a *Admin) topicSeries(ctx context.Context, c *rest.Call) error {
	q, err := series.ParseQuery(c.R.URL.Query())
	if err != nil {
		return fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	request, err := (&topicQuery{Topic: c.Path[3], Since: q.Since(), start: true}).request()
	if err != nil {
		return err
	}
	began := a.Now()
	places, err := a.openReader(ctx, &request, "")
	if err != nil {
		return err
	}
	defer places.release()
	if places.search, err = waitFor(ctx, a.pools.searches, a.Timeout); err != nil {
		return err
	}
	if err := a.o.Topics.Find(ctx, request.Topic); err != nil {
		return err
	}

	q.Doubts, err = a.doubtsOf(ctx, c.User, request.Topic)
	if err != nil {
		return err
	}

	var record series.Record
	result, err := series.Reduce(q, request.Topic, func(share func() float64, visit func(*series.Record) error) error {
		request.Progress = func(p TailProgress) error {
			if !p.Begun && a.Now().Sub(began) > time.Duration(share()*float64(a.Timeout*2/3)) {
				return series.ErrTimeUp
			}
			return ctx.Err()
		}
		return a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
			record.Partition, record.Offset, record.Timestamp = r.Partition, r.Offset, r.Timestamp
			record.Version.Key, record.Value, record.Sender = r.Key, r.Value, rows.SenderOf(r.Headers)
			newest.ReadHeaders(&record.Version, r.Headers)
			isRepaired := record.Version.Labeled && record.Version.Label.Repaired
			record.Revision = isRepaired || slices.ContainsFunc(r.Headers, func(h RecordHeader) bool { return h.Key == "rev" })
			return visit(&record)
		})
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(result))
}

// doubtsOf returns the doubtful windows of a topic. Call it before reading the rows, because a repair ends a
// doubt together with writing the row.
func (a *Admin) doubtsOf(ctx context.Context, user users.User, topic string) (doubts.Table, error) {
	if a.o.Doubts == nil {
		return doubts.Table{}, nil
	}
	return a.o.Doubts.DoubtsOf(ctx, user, topic)
}

func (a *Admin) heldBack(user users.User, topic string) []warning.Coded {
	if a.o.Doubts == nil {
		return nil
	}
	return a.o.Doubts.HeldBack(user, topic)
}
