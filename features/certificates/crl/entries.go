package crl

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/certificates/castore"
)

// MaxEntries limits the entries of all lists together, which then have about 11 MB.
const MaxEntries = 200_000

// Registry knows the revoked certificates.
type Registry interface {
	Revocations(ctx context.Context, afterDeviceID string, limit int) ([]device.Revocations, error)
}

// Each calls visit for each certificate that is revoked or on hold. It stops at the first error.
func Each(ctx context.Context, registry Registry, visit func(*device.Revocation) error) error {
	for after := ""; ; {
		page, err := registry.Revocations(ctx, after, device.MaxCertificatePage)
		if err != nil {
			return fmt.Errorf("cannot list the revoked certificates: %w", err)
		}
		for _, d := range page {
			after = d.DeviceID
			for i := range d.Entries {
				if err := visit(&d.Entries[i]); err != nil {
					return err
				}
			}
		}
		if len(page) < device.MaxCertificatePage {
			return nil
		}
	}
}

// lists are the signed lists of one moment.
type lists struct {
	at    time.Time
	byCA  map[string][]byte // DER
	inPEM []byte
}

// build signs a list for each CA. It fails rather than leave out an entry. total counts the entries
// that it has read.
func build(ctx context.Context, cas []castore.CA, registry Registry, now time.Time) (_ *lists, total int, _ error) {
	entries := map[string][]x509.RevocationListEntry{}
	err := Each(ctx, registry, func(r *device.Revocation) error {
		serial, ok := new(big.Int).SetString(r.Serial, 16)
		if !ok {
			return fmt.Errorf("%w: the serial number %.80q of a revoked certificate", device.ErrCorrupt, r.Serial)
		}
		if total++; total > MaxEntries {
			return fmt.Errorf("more than %d certificates are revoked or on hold, which is too many for the CRL", MaxEntries)
		}
		at := r.At
		if at.IsZero() || at.After(now) {
			at = now
		}
		entries[r.CA] = append(entries[r.CA], x509.RevocationListEntry{SerialNumber: serial, RevocationTime: at, ReasonCode: int(r.Reason)})
		return nil
	})
	if err != nil {
		return nil, total, err
	}
	l := &lists{at: now, byCA: map[string][]byte{}}
	for _, ca := range cas {
		der, err := ca.CRL(entries[ca.ID()], now)
		if err != nil {
			return nil, total, err
		}
		l.byCA[ca.ID()] = der
		l.inPEM = append(l.inPEM, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})...)
	}
	return l, total, nil
}
