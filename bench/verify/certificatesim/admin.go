package certificatesim

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// retryPause is the time between two attempts.
const retryPause = 250 * time.Millisecond

// retry calls try until it succeeds or the hub refuses it, for at most simhub.Timeout. Unlike
// simhub.Hub.Retry, it may run while another goroutine kills and starts nodes.
func retry(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(simhub.Timeout); ; {
		err := try()
		switch {
		case err == nil || errors.Is(err, errRefused):
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("gave up after %s: %w", simhub.Timeout, err)
		case !pause.For(ctx, retryPause):
			return ctx.Err()
		}
	}
}

// call calls the admin API at any node that is ready. A refusal wraps errRefused and the client's error.
func (r *run) call(ctx context.Context, method, path string, query url.Values, body, out any) error {
	return retry(ctx, func() error {
		admin, err := r.hub.Nodes[rand.IntN(len(r.hub.Nodes))].Dial()
		if err != nil {
			return err
		}
		defer admin.Close()
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if err = admin.Call(ctx, method, path, query, nil, body, out); err != nil && !simhub.Unavailable(err) {
			return fmt.Errorf("%s %s: %w: %w", method, path, errRefused, err)
		}
		return err
	})
}

// authorities returns the hub's CAs for devices, the issuing one first.
func (r *run) authorities(ctx context.Context, method, path string) (all []*x509.Certificate, err error) {
	var answer struct {
		CAs []struct{ Certificate string }
	}
	if err := r.call(ctx, method, path, nil, nil, &answer); err != nil {
		return nil, err
	}
	for _, ca := range answer.CAs {
		block, _ := pem.Decode([]byte(ca.Certificate))
		if block == nil {
			return nil, errors.New("the hub describes a CA without its certificate")
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, errors.New("the hub lists no CA for devices")
	}
	return all, nil
}

// rotation says which CA must sign the certificates that are requested from a time on.
type rotation struct {
	ca   *x509.Certificate
	from time.Time
}

func (r *run) rotate(ctx context.Context) error {
	all, err := r.authorities(ctx, http.MethodPost, "/device-ca/rotate")
	if err == nil {
		r.rotated.Store(&rotation{all[0], time.Now().Add(takesEffect)})
	}
	return err
}
