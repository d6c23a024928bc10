package devices

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// updateProperty is the desired property that holds an offer, and the reported property that
// holds the device's answer.
const updateProperty = "gemelloUpdate"

// The statuses of an answer.
const (
	installing = "installing"
	succeeded  = "succeeded"
	failed     = "failed"
)

// updateState is the part of an offer that a simulated device reads, and also its answer.
type updateState struct {
	ID      json.Number `json:"id"`
	Version string      `json:"version"`
	Status  string      `json:"status"`
	Detail  *string     `json:"detail"` // nil removes the detail of an earlier answer
}

// twinResponse is the hub's response to a twin request.
type twinResponse struct {
	requestID string
	status    int
	body      []byte
}

// installer answers the update offers of one device. It downloads nothing.
//
// The installer reads the twin after it connects and whenever the offer changes, and derives its
// next step from that twin. So an offer that arrives while the device is offline, or a report that
// a broken connection loses, needs no special handling. Only the outcome that the device has drawn
// is kept in memory, so that a reconnect does not count an offer twice.
type installer struct {
	fleet     *fleet
	changed   chan struct{}
	responses chan twinResponse

	// The other fields belong to run, of which one call is active at a time.
	requests int
	offerID  json.Number // of the latest offer
	fails    bool        // whether that offer fails
}

func newInstaller(f *fleet) *installer {
	// The spare room is for late responses to requests that have timed out.
	return &installer{fleet: f, changed: make(chan struct{}, 1), responses: make(chan twinResponse, 4)}
}

// failsNth reports whether the nth offer fails, counted from 1. The failures are spread evenly:
// of the first n offers, n*percent/100 fail, rounded down.
func failsNth(n int64, percent int) bool {
	return n*int64(percent)/100 > (n-1)*int64(percent)/100
}

// desiredChanged wakes the installer if a patch of the desired properties may contain an offer.
func (in *installer) desiredChanged(patch []byte) {
	if bytes.Contains(patch, []byte(updateProperty)) {
		select {
		case in.changed <- struct{}{}:
		default:
		}
	}
}

// responded passes a response to the request that waits for it. It never blocks.
func (in *installer) responded(r twinResponse) {
	select {
	case in.responses <- r:
	default:
	}
}

// run answers offers over one connection until ctx ends.
func (in *installer) run(ctx context.Context, c client) {
	backoff := pause.Backoff{First: minBackoff, Max: maxBackoff}
	for {
		var retry <-chan time.Time
		if err := in.answerOffer(ctx, c); err != nil && ctx.Err() == nil {
			in.fleet.o.Logger.Debug("simulated device cannot answer its update offer", "error", err)
			retry = time.After(backoff.Next())
		} else {
			backoff.Reset()
		}
		select {
		case <-ctx.Done():
			return
		case <-in.changed:
		case <-retry:
		}
	}
}

// answerOffer reads the twin, and sends the reports that its offer still lacks.
func (in *installer) answerOffer(ctx context.Context, c client) error {
	body, err := in.request(ctx, c, nil)
	if err != nil {
		return err
	}
	var twin struct{ Desired, Reported map[string]json.RawMessage }
	if err := json.Unmarshal(body, &twin); err != nil {
		return fmt.Errorf("cannot decode the twin: %w", err)
	}
	offer, answer := decodeUpdate(twin.Desired[updateProperty]), decodeUpdate(twin.Reported[updateProperty])
	if offer.ID == "" || answer.ID == offer.ID && answer.Status != installing {
		return nil
	}
	f := in.fleet
	if offer.ID != in.offerID {
		in.offerID, in.fails = offer.ID, failsNth(f.offers.Add(1), f.o.FailUpdates)
		if in.fails {
			f.failedUpdates.Add(1)
		}
	}
	if answer.ID != offer.ID {
		if err := in.report(ctx, c, updateState{ID: offer.ID, Version: offer.Version, Status: installing}); err != nil {
			return err
		}
	}
	switch {
	case !in.fails:
		return in.report(ctx, c, updateState{ID: offer.ID, Version: offer.Version, Status: succeeded})
	case f.o.FailSilently:
		return nil
	}
	return in.report(ctx, c, updateState{ID: offer.ID, Version: offer.Version, Status: failed, Detail: new("simulated failure")})
}

// decodeUpdate returns the zero value for a property that is absent or has another form.
func decodeUpdate(property []byte) updateState {
	var s updateState
	if json.Unmarshal(property, &s) != nil {
		return updateState{}
	}
	return s
}

func (in *installer) report(ctx context.Context, c client, answer updateState) error {
	properties := map[string]any{updateProperty: answer}
	if in.fleet.o.Thermostats && answer.Status == succeeded {
		properties[firmwareProperty] = answer.Version
	}
	patch, err := json.Marshal(properties)
	if err == nil {
		_, err = in.request(ctx, c, patch)
	}
	return err
}

// request reads the twin if patch is nil, and otherwise patches the reported properties. It
// returns the body of the response.
func (in *installer) request(ctx context.Context, c client, patch []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	in.requests++
	id := strconv.Itoa(in.requests)
	if err := c.sendTwinRequest(ctx, id, patch); err != nil {
		return nil, err
	}
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case r := <-in.responses:
			if r.requestID != id {
				continue
			}
			if r.status/100 != 2 {
				return nil, fmt.Errorf("the hub rejected a twin request with status %d", r.status)
			}
			return r.body, nil
		}
	}
}
