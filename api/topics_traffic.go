package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/users"
)

// maxTrafficSteps limits the work of a request, because each step costs a lookup in every partition.
const maxTrafficSteps = 48

// TrafficRequest asks for the number of records that the device log received in recent time steps.
type TrafficRequest struct {
	Steps int
	// MaxStep is the length of a step, unless shorter steps cover the whole log.
	MaxStep time.Duration
}

// Traffic is the number of records that the device log received in consecutive time steps.
type Traffic struct {
	From   time.Time `json:"from"`  // the start of the first step
	Until  time.Time `json:"until"` // the time of the count, which is in the last step
	StepMs int64     `json:"stepMs"`
	Counts []int64   `json:"counts"`
	Oldest time.Time `json:"oldest,omitzero"` // the time of the oldest record; zero for an empty log
	// CompleteFrom is set if the counts before that time may lack records that the log has deleted.
	CompleteFrom time.Time `json:"completeFrom,omitzero"`
}

// wantsTraffic reports whether a request for records asks to count them.
func wantsTraffic(q url.Values) bool { return q.Has("steps") || q.Has("maxStep") }

func trafficRequestOf(q url.Values) (r TrafficRequest, err error) {
	if r.Steps, err = strconv.Atoi(q.Get("steps")); err != nil || r.Steps < 1 || r.Steps > maxTrafficSteps {
		return r, fmt.Errorf("%w: the parameter 'steps' must be a number from 1 to %d, not %.20q", device.ErrArgument, maxTrafficSteps, q.Get("steps"))
	}
	r.MaxStep, err = duration.Parse(cmp.Or(q.Get("maxStep"), "1h"))
	if err != nil || r.MaxStep < time.Second || r.MaxStep > 24*time.Hour {
		return r, fmt.Errorf("%w: the parameter 'maxStep' must be a duration from 1s to 24h, not %.20q", device.ErrArgument, q.Get("maxStep"))
	}
	// If a filter were ignored, the client would mistake the totals for filtered counts.
	for _, name := range slices.Sorted(maps.Keys(q)) {
		if name != "steps" && name != "maxStep" {
			return r, fmt.Errorf("%w: the parameter 'steps' counts all records, so it cannot be combined with %.20q", device.ErrArgument, name)
		}
	}
	return r, nil
}

// countTraffic responds with the number of the device log's records in each time step.
func (a *Admin) countTraffic(ctx context.Context, c *rest.Call) error {
	if c.Path[3] != a.deviceLog() {
		return fmt.Errorf("%w: the parameters 'steps' and 'maxStep' work only for topic %s; use the API's time series endpoint to chart another topic", device.ErrArgument, a.deviceLog())
	}
	if err := a.Permit(c, users.ReadHub); err != nil { // the counts include every device
		return err
	}
	request, err := trafficRequestOf(c.R.URL.Query())
	if err != nil {
		return err
	}
	search, err := waitFor(ctx, a.pools.searches, a.Timeout)
	if err != nil {
		return err
	}
	defer search.Release()
	traffic, err := a.o.Topics.Traffic(ctx, request)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(traffic))
}
