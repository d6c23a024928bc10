package api

import (
	"bytes"
	"context"
	"encoding/json"
	"net/url"
	"time"

	"github.com/gemello/gemello/api/rest"
)

// How often a stream asks for what has no events of its own.
const (
	timeEvery   = 250 * time.Millisecond
	statusEvery = time.Second
)

// every calls ask at once and then so often, until ctx ends or ask fails.
func every(ctx context.Context, d time.Duration, ask func() error) error {
	t := time.NewTicker(d)
	defer t.Stop()
	for {
		if err := ask(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-t.C:
		}
	}
}

// putNews asks so often, and puts an event when what is new in it differs from the last time.
func (f *liveFeed) putNews(ctx context.Context, d time.Duration, ask func() (event, news []byte, err error)) error {
	var last []byte
	return every(ctx, d, func() error {
		event, news, err := ask()
		if err != nil || bytes.Equal(news, last) {
			return err
		}
		last = news
		return f.put(ctx, event, "")
	})
}

// followTime puts the clocks and windows of a pipeline into a feed when they have changed.
func (a *Admin) followTime(ctx context.Context, c *rest.Call, l *liveFollow, f *liveFeed) error {
	query := url.Values{}
	if l.Samples {
		query.Set("samples", "true")
	}
	return f.putNews(ctx, timeEvery, func() (event, news []byte, err error) {
		answer, err := a.Get(ctx, c, query, "pipelines", l.Pipeline, "time")
		if err != nil {
			return nil, nil, err
		}
		return answer, withoutNow(answer), nil
	})
}

// withoutNow returns an object without the node's clock, which alone is no news.
func withoutNow(object []byte) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil {
		return object
	}
	delete(members, "now")
	return rest.Marshal(members)
}

// followMetrics puts the newest values of series into a feed.
func (a *Admin) followMetrics(ctx context.Context, names []string, scope string, f *liveFeed) error {
	if a.o.Figures == nil {
		return rest.ErrNotYet
	}
	if err := checkFigureNames(names); err != nil {
		return err
	}
	cluster, err := isClusterScope(scope)
	if err != nil {
		return err
	}
	return f.putNews(ctx, statusEvery, func() (event, news []byte, err error) {
		latest := a.o.Figures.Latest().Of(names)
		if cluster {
			latest.MissingNodes, err = mergeReports(ctx, a.o.Peers, latestCall, reportRequest{Latest: names}, latest.merge)
		}
		event = rest.Marshal(latest)
		return event, event, err
	})
}
