package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/api/series"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sinks/rows"
)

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
	deadline := a.Now().Add(a.Timeout * 2 / 3)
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
	request.Progress = func(p TailProgress) error {
		if !p.Begun && a.Now().After(deadline) {
			return errEnough
		}
		return ctx.Err()
	}
	reducer := series.NewReducer(q)
	err = a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
		reducer.Add(&series.Record{
			Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp, Value: r.Value, Sender: rows.SenderOf(r.Headers),
			Revision: slices.ContainsFunc(r.Headers, func(h RecordHeader) bool { return h.Key == "rev" }),
		})
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}
	result := reducer.Result()
	result.Complete = err == nil
	return c.Reply(http.StatusOK, rest.Marshal(result))
}
