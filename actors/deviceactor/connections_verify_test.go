package deviceactor

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/gemello/gemello/device"
)

func TestACredentialIsCheckedUntilThereIsAVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		failures int // checks that have no verdict
		verdict  error
		stops    bool // the node stops during the first check
		want     string
	}{
		"valid":                    {},
		"invalid":                  {verdict: errors.New("disabled"), want: ClosedDisabled},
		"valid after an overload":  {failures: 100},
		"deleted during a move":    {failures: 100, verdict: device.ErrNotFound, want: ClosedDisabled},
		"no verdict within a time": {failures: 1000, want: ClosedMoved},
		"the node stops":           {failures: 1000, stops: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				checks := 0
				got := reasonToClose(ctx, func(context.Context) error {
					if c.stops {
						stop()
					}
					checks++
					if checks <= c.failures {
						return []error{device.ErrUnavailable, device.ErrBusy, context.DeadlineExceeded}[checks%3]
					}
					return c.verdict
				})
				if got != c.want {
					t.Errorf("the reason is %q after %d checks, want %q", got, checks, c.want)
				}
			})
		})
	}
}
