package expiry

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/crl"
	"github.com/gemello/gemello/internal/pause"
)

const (
	day = 24 * time.Hour
	// Soon is how long before its expiry a certificate counts as expiring.
	Soon = 30 * day

	// The pause between two looks is pauseFactor times as long as a look took, within these limits.
	// The faster of the last two looks counts, because a single one may have waited for a failover.
	minPause, maxPause = 5 * time.Second, 5 * time.Minute
	pauseFactor        = 100
	lookTimeout        = time.Minute
	// maxOverduePages limits the certificates that are read to count the overdue ones.
	maxOverduePages = 10
)

// Registry knows the issued certificates.
type Registry interface {
	crl.Registry
	Certificates(ctx context.Context, q device.CertificateQuery) ([]device.CertificateHolder, error)
	CertificateCounts(ctx context.Context, before ...time.Time) (device.CertificateCounts, error)
}

// Options configure a Watcher. All fields are required.
type Options struct {
	CAs        *castore.Store
	Registry   Registry
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	Now        func() time.Time
}

// Watcher updates the metrics, and removes retired CAs.
type Watcher struct {
	o       Options
	metrics *metrics
}

// New returns a Watcher, which does nothing until Run or Look is called.
func New(o Options) *Watcher { return &Watcher{o, newMetrics(o.Registerer)} }

// Run calls Look until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	const warnAfter = 3 // a partition that moves to another node makes a look fail
	var previous time.Duration
	for wait, failures := minPause, 0; pause.For(ctx, wait); {
		start := time.Now()
		if err := w.Look(ctx); err == nil {
			took := time.Since(start)
			failures, wait, previous = 0, min(max(minPause, pauseFactor*min(took, previous)), maxPause), took
		} else if failures++; failures == warnAfter && ctx.Err() == nil {
			w.o.Logger.Warn("cannot count the certificates of devices, so their metrics are outdated; the node keeps trying", "err", err)
		}
	}
}

// Look updates the metrics and the retired CAs once.
func (w *Watcher) Look(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	cas, err := w.o.CAs.Known()
	if errors.Is(err, issuance.ErrNoCA) {
		return nil
	} else if err != nil {
		return err
	}
	w.metrics.caExpiry.WithLabelValues().Set(float64(cas[0].NotAfter().Unix()))
	now := w.o.Now()
	counts, err := w.o.Registry.CertificateCounts(ctx, now, now.Add(day), now.Add(7*day), now.Add(Soon))
	if err != nil {
		return err
	}
	n := numbers{revoked: counts.Revoked}
	for _, c := range counts.CAs {
		n.devices += c.Devices
		for i, before := range c.Before {
			n.before[i] += before
		}
	}
	if n.before[3] > n.before[0] {
		if n.overdue, err = w.countOverdue(ctx, now); err != nil {
			return err
		}
	}
	w.metrics.set(n)
	for _, ca := range cas[1:] {
		if err := w.retain(ctx, ca, counts.CAs[ca.ID()].Last); err != nil {
			return err
		}
	}
	return nil
}

// Overdue reports whether a device should have renewed its certificate, which has not expired yet. That
// is so in the last quarter of the validity, but for at most [Soon]. Devices renew at two thirds.
func Overdue(s *device.Issued, now time.Time) bool {
	left := s.InUse().NotAfter.Sub(now)
	return left > 0 && left < min(s.Validity/4, Soon)
}

func (w *Watcher) countOverdue(ctx context.Context, now time.Time) (n int64, _ error) {
	q := device.CertificateQuery{Before: now.Add(Soon), Limit: device.MaxCertificatePage}
	for range maxOverduePages {
		page, err := w.o.Registry.Certificates(ctx, q)
		if err != nil {
			return 0, err
		}
		for i := range page {
			if q.After = page[i].Cursor; page[i].Status != device.Disabled && Overdue(&page[i].Issued, now) {
				n++
			}
		}
		if len(page) < q.Limit {
			break
		}
	}
	return n, nil
}

// retain keeps a retired CA until last, or for as long as its CRL has a certificate that has not expired.
func (w *Watcher) retain(ctx context.Context, ca castore.CA, last time.Time) error {
	// Only a CA that Retain might delete is worth reading the revocations for.
	if id := ca.ID(); ca.Ended(w.o.Now().Add(2 * lookTimeout)) {
		err := crl.Each(ctx, w.o.Registry, func(r *device.Revocation) error {
			if r.CA == id && r.NotAfter.After(last) {
				last = r.NotAfter
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return w.o.CAs.Retain(ctx, ca, last)
}
