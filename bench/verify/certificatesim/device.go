package certificatesim

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"
)

const (
	// One in lossEvery requests loses its answer in each of two ways.
	lossEvery = 16
	// One in overlapEvery devices connects with its old certificate before it uses the new one.
	overlapEvery = 8
	// lateRequest is how long a request that got no answer can still take effect.
	lateRequest = time.Minute
	// maxRefreshes limits how often a device starts over because its new certificate did not work.
	maxRefreshes = 5
)

// simDevice is a simulated device. One goroutine at a time uses it.
type simDevice struct {
	*run
	id     string
	source net.Addr
	random *rand.Rand

	current *tls.Certificate // the latest that has worked; nil before the device has enrolled
	pending *tls.Certificate // only of a banned device: issued, but never used
	// doubt is the time until which a request that got no answer may replace a newer certificate.
	doubt     time.Time
	lockedOut bool
	ban       *ban
}

func expired(c *tls.Certificate) bool { return !time.Now().Before(c.Leaf.NotAfter) }

// refresh gets the device a new certificate and connects with it. A lockout goes into the verdict.
func (d *simDevice) refresh(ctx context.Context) error {
	err := d.replaceCertificate(ctx)
	if err != nil && ctx.Err() == nil {
		d.lockedOut = true
		d.note(&d.verdict.LockedOut, "%s is locked out: %v", d.id, err)
	}
	return ctx.Err()
}

func (d *simDevice) replaceCertificate(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		next, err := d.obtain(ctx)
		if err != nil {
			return fmt.Errorf("its request for a certificate failed: %w", err)
		}
		if d.current != nil && d.random.IntN(overlapEvery) == 0 && !expired(d.current) {
			if err := d.connectOnce(ctx, d.current); err != nil && !expired(d.current) {
				return fmt.Errorf("its old certificate stopped working before it used the new one: %w", err)
			}
		}
		err = d.connectOnce(ctx, next)
		switch {
		case err == nil:
			d.current = next
			return nil
		case !errors.Is(err, errRefused) || attempt == maxRefreshes || !expired(next) && time.Now().After(d.doubt):
			return fmt.Errorf("its new certificate does not work: %w", err)
		case expired(next) && d.mayRenew(ctx, next):
			d.current = next // an attempt that seemed to fail has used it, or the request just now has
		}
	}
}

// mayRenew reports whether the hub renews a certificate.
func (d *simDevice) mayRenew(ctx context.Context, c *tls.Certificate) bool {
	return retry(ctx, func() error {
		_, err := d.requestAnywhere(ctx, request{with: c})
		return err
	}) == nil
}

// obtain enrolls or renews, and repeats the request until an answer arrives.
func (d *simDevice) obtain(ctx context.Context) (next *tls.Certificate, err error) {
	q := request{with: d.current, overMQTT: d.current != nil && d.random.IntN(2) == 0}
	if n := d.random.IntN(lossEvery); n < 2 {
		q.hangsUp, q.forgets = n == 0, n == 1
		d.count(&d.verdict.LostAnswers)
	}
	var late bool
	err = retry(ctx, func() (err error) {
		late = q.with != nil && expired(q.with)
		q.overMQTT = q.overMQTT && !late // only EST renews a certificate that has expired
		next, err = d.requestAnywhere(ctx, q)
		if q.hangsUp, q.forgets = false, false; q.overMQTT && errors.Is(err, errRefused) && expired(q.with) {
			return errors.New("the certificate has expired during the request")
		}
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case q.with == nil:
		d.count(&d.verdict.Enrollments)
	case q.overMQTT:
		d.count(&d.verdict.OverMQTT)
	default:
		d.count(&d.verdict.OverEST)
	}
	if late {
		d.count(&d.verdict.AfterExpiry)
	}
	return next, nil
}

// request says how a device asks for a certificate.
type request struct {
	with     *tls.Certificate // nil enrolls with the device's key
	overMQTT bool
	hangsUp  bool // right after sending the request, which may then overlap the next one
	forgets  bool // the answer, as if the power failed before the device stored it
}

func (q request) listener() string {
	if q.overMQTT {
		return "mqtts"
	}
	return "https"
}

// requestAnywhere makes one attempt at a random node.
func (d *simDevice) requestAnywhere(ctx context.Context, q request) (*tls.Certificate, error) {
	address, err := d.hub.Address(q.listener(), d.random.IntN)
	if err != nil {
		return nil, err
	}
	return d.requestAt(ctx, address, q)
}

// requestAt makes a new key, and asks a node for its certificate.
func (d *simDevice) requestAt(ctx context.Context, address string, q request) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader)
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(cryptorand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: d.id}}, key)
	if err != nil {
		return nil, err
	}
	c, err := d.dial(ctx, d.source, address, q.with)
	if err != nil {
		return nil, err
	}
	defer c.close()
	sent, read := time.Now(), c.readEST
	switch {
	case q.overMQTT:
		if err := c.signIn(d.hub.Host, d.id); err != nil {
			return nil, err
		}
		read, err = c.readMQTT, c.sendMQTT(d.id, csr)
	case q.with == nil:
		err = c.sendEST(d.hub.Host, d.id, d.groupKey.Derive(d.id).Reveal(), csr)
	default:
		err = c.sendEST(d.hub.Host, d.id, "", csr)
	}
	var leaf *x509.Certificate
	if q.hangsUp {
		err = errLost
	} else if err == nil {
		leaf, err = read()
	}
	if err != nil {
		d.doubt = time.Now().Add(lateRequest)
		return nil, err
	}
	d.checkIssued(leaf, key, sent)
	if q.forgets {
		return nil, errLost
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key, Leaf: leaf}, nil
}

// checkIssued checks the name, the key and the CA of a certificate that was requested at a time.
func (d *simDevice) checkIssued(leaf *x509.Certificate, key *ecdsa.PrivateKey, requested time.Time) {
	if leaf.Subject.CommonName != d.id || !key.PublicKey.Equal(leaf.PublicKey) {
		d.note(&d.verdict.Wrong, "%s got a certificate for another key or name (%s)", d.id, leaf.Subject)
	}
	if r := d.rotated.Load(); r != nil && requested.After(r.from) && leaf.CheckSignatureFrom(r.ca) != nil {
		d.note(&d.verdict.Wrong, "%s got a certificate from the old CA more than %s after the rotation", d.id, takesEffect)
	}
}

// connectAt signs in over MQTT at a node.
func (d *simDevice) connectAt(ctx context.Context, address string, with *tls.Certificate) (*conn, error) {
	c, err := d.dial(ctx, d.source, address, with)
	if err != nil {
		return nil, err
	}
	if err := c.signIn(d.hub.Host, d.id); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// connect tries random nodes until one accepts or refuses the certificate.
func (d *simDevice) connect(ctx context.Context, with *tls.Certificate) (c *conn, err error) {
	err = retry(ctx, func() error {
		address, err := d.hub.Address("mqtts", d.random.IntN)
		if err == nil {
			c, err = d.connectAt(ctx, address, with)
		}
		return err
	})
	return c, err
}

func (d *simDevice) connectOnce(ctx context.Context, with *tls.Certificate) error {
	c, err := d.connect(ctx, with)
	if err == nil {
		c.signOut()
	}
	return err
}
