package certificatesim

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// banEvery says which share of the devices is banned in a round.
const banEvery = 200

// ban is a way in which an admin takes a device's certificates away.
type ban struct {
	name  string // as in "the device was revoked"
	apply func(ctx context.Context, d *simDevice) error
	// blocks says that the device must not enroll again either.
	blocks bool
}

// planBans chooses which of n devices are banned in a round, and how. Each way is used at least once.
func planBans(n int, random *rand.Rand) map[int]*ban {
	ways := []*ban{{"revoked", revoke, true}, {"disabled", disable, true}, {"deleted", remove, false}}
	plan := map[int]*ban{}
	for i, index := range random.Perm(n)[:max(len(ways), n/banEvery)] {
		plan[index] = ways[i%len(ways)]
	}
	return plan
}

func revoke(ctx context.Context, d *simDevice) error {
	return d.call(ctx, http.MethodPut, "/devices/"+d.id+"/revocation", nil, nil, nil)
}

// disable reads the device and writes it back, as a service does.
func disable(ctx context.Context, d *simDevice) error {
	var identity map[string]any
	if err := d.call(ctx, http.MethodGet, "/devices/"+d.id, nil, nil, &identity); err != nil {
		return err
	}
	identity["status"] = "disabled"
	return d.call(ctx, http.MethodPut, "/devices/"+d.id, nil, identity, nil)
}

func remove(ctx context.Context, d *simDevice) error {
	err := d.call(ctx, http.MethodDelete, "/devices/"+d.id, nil, nil, nil)
	if client.StatusOf(err) == http.StatusNotFound {
		return nil // an attempt that seemed to fail has deleted it
	}
	return err
}

// undergo bans the device while it is connected and in the middle of a renewal, and checks the effect.
func (d *simDevice) undergo(ctx context.Context, b *ban) (err error) {
	if d.pending, err = d.obtain(ctx); err != nil {
		return fmt.Errorf("%s cannot renew before it is %s: %w", d.id, b.name, err)
	}
	if time.Now().Before(d.doubt) {
		d.pending = nil // the hub may have replaced it, and then need not list it
	}
	c, err := d.connect(ctx, d.current)
	if err == nil {
		defer c.close()
	} else if !expired(d.current) {
		d.note(&d.verdict.LockedOut, "%s is locked out during a renewal: %v", d.id, err)
	}
	if err := b.apply(ctx, d); err != nil {
		return err
	}
	d.ban = b
	d.count(&d.verdict.Banned)
	if !pause.For(ctx, takesEffect) {
		return ctx.Err()
	}
	if c != nil && c.isOpen() {
		d.note(&d.verdict.Accepted, "the connection of %s is still open %s after the device was %s", d.id, takesEffect, b.name)
	}
	return d.checkBan(ctx)
}

// held returns the certificates of a banned device.
func (d *simDevice) held() []*tls.Certificate {
	if d.pending == nil {
		return []*tls.Certificate{d.current}
	}
	return []*tls.Certificate{d.current, d.pending}
}

// checkBan checks that each node refuses all that the device could try.
func (d *simDevice) checkBan(ctx context.Context) error {
	var errs []error
	for _, n := range d.hub.Nodes {
		for _, c := range d.held() {
			errs = append(errs, d.wantRefusal(ctx, n, "a connection", "mqtts", func(address string) error {
				c, err := d.connectAt(ctx, address, c)
				if err == nil {
					c.signOut()
				}
				return err
			}), d.wantRefusal(ctx, n, "a renewal", "https", func(address string) error {
				_, err := d.requestAt(ctx, address, request{with: c})
				return err
			}))
		}
	}
	if d.ban.blocks {
		errs = append(errs, d.wantRefusal(ctx, d.hub.Nodes[d.random.IntN(len(d.hub.Nodes))], "an enrollment", "https", func(address string) error {
			_, err := d.requestAt(ctx, address, request{})
			return err
		}))
	}
	return errors.Join(errs...)
}

// wantRefusal repeats an attempt until the node decides on it, and notes a fault if the node accepts it.
func (d *simDevice) wantRefusal(ctx context.Context, n *simhub.Node, what, listener string, try func(address string) error) error {
	err := retry(ctx, func() error {
		info := n.Ready()
		if info == nil {
			return errors.New("the node is not ready")
		}
		return try(info.Listen[listener][0])
	})
	if err == nil {
		d.note(&d.verdict.Accepted, "%s accepted %s of %s more than %s after the device was %s", n.Name, what, d.id, takesEffect, d.ban.name)
	} else if !errors.Is(err, errRefused) {
		return fmt.Errorf("%s does not decide on %s of %s: %w", n.Name, what, d.id, err)
	}
	return nil
}
