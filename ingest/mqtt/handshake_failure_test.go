package mqtt

import (
	"context"
	"errors"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// refusingLogins has only the login "fleet", and refuses all its clients.
type refusingLogins struct{ err error }

func (refusingLogins) Claims(_ context.Context, a bus.Attempt, _ bool) bool { return a.Name == "fleet" }

func (refusingLogins) IsStranger(context.Context, bus.Attempt) bool { return false }

func (l refusingLogins) SignIn(context.Context, bus.Attempt) (bus.Pass, error) {
	return bus.Pass{}, l.err
}

func TestOnlyATemporaryRefusalOfALoginHasNoConnack(t *testing.T) {
	for _, err := range []error{device.ErrBusy, bus.ErrQuota, errors.New("the broker is starting"), ingest.ErrUnauthorized} {
		f := startBroker(t, func(o *Options) { o.Logins = refusingLogins{err} })
		c := f.dial()
		c.Send(hello{user: "fleet", password: "p"}.packet())
		if errors.Is(err, ingest.ErrUnauthorized) {
			c.Expect(typeConnack)
		}
		c.ExpectEnd()
		f.refused(err.Error())

		f.broker.down.Store(true)
		for _, h := range []hello{{user: "login", password: testKey}, {user: "login", password: userSecret}} {
			c = f.dial()
			c.Send(h.packet())
			if connack := c.Expect(typeConnack).Body; connack[1] != connUnavailable {
				t.Errorf("a device or user gets CONNACK %x", connack)
			}
		}
	}
}
