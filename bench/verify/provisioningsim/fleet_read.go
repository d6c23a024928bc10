package provisioningsim

import (
	"context"
	"net/http"
	"net/url"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/verify/simhub"
)

// storedFleet is what the hub has after a run.
type storedFleet struct {
	registrations []storedRegistration
	devices       []storedDevice
}

type storedRegistration struct{ RegistrationID, Status, AssignedHub, DeviceID string }

type storedDevice struct {
	DeviceID       string
	Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
	twin           struct {
		Tags       map[string]any
		Properties struct{ Desired map[string]any }
	}
}

// readFleet reads all registrations, devices and twins through the admin API.
func (r *fleetRun) readFleet(ctx context.Context) (s storedFleet, err error) {
	for _, path := range []string{"/registrations", "/devices"} {
		for after, more := "", true; more; {
			var page struct {
				Registrations []storedRegistration
				Devices       []storedDevice
				Next          string
			}
			if err := r.hub.Call(ctx, http.MethodGet, path, url.Values{"after": {after}, "limit": {"1000"}}, nil, &page); err != nil {
				return s, err
			}
			s.registrations, s.devices = append(s.registrations, page.Registrations...), append(s.devices, page.Devices...)
			after, more = page.Next, page.Next != ""
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(simhub.ParallelCalls)
	for i := range s.devices {
		d := &s.devices[i]
		g.Go(func() error {
			return r.hub.Call(ctx, http.MethodGet, "/twins/"+url.PathEscape(d.DeviceID), nil, nil, &d.twin)
		})
	}
	return s, g.Wait()
}
