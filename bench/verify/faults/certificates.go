package faults

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"sync"

	"github.com/gemello/gemello/ingest"
)

// The faults that gemello verify --certificates must detect.
const (
	CertificateLockout Fault = "certificate-lockout" // a device cannot connect with a renewed certificate
	CertificateAccept  Fault = "certificate-accept"  // a client with a refused certificate is admitted as another device
	CertificateLinger  Fault = "certificate-linger"  // the hub never ends a connection
)

// firstCertificateHub refuses every certificate of a device except the first that was accepted.
//
// The serial numbers are kept in files that all nodes share. If they were in memory, a node that
// was killed during a renewal, or had not seen the device yet, would take the renewed certificate for
// the first, and a run could end without any lockout to detect.
type firstCertificateHub struct {
	ingest.Hub
	dir string // has one file for each device
}

func (h firstCertificateHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if len(c.PeerCertificates) == 0 {
		return h.Hub.Connect(ctx, c, s)
	}
	file, serial := filepath.Join(h.dir, url.QueryEscape(c.DeviceID)+".serial"), c.PeerCertificates[0].SerialNumber.String()
	first, _ := os.ReadFile(file) // empty until a certificate has been accepted
	if len(first) > 0 && string(first) != serial {
		return nil, ingest.ErrUnauthorized
	}
	l, err := h.Hub.Connect(ctx, c, s)
	if err != nil || len(first) > 0 {
		return l, err
	}
	if err := errors.Join(os.MkdirAll(h.dir, 0o700), os.WriteFile(file, []byte(serial), 0o600)); err != nil {
		l.Close(ingest.ReasonBusy, nil)
		return nil, err
	}
	return l, nil
}

// carelessHub admits devices with certificates in a way that breaks a guarantee.
type carelessHub struct {
	ingest.Hub
	fault    Fault
	admitted sync.Map // credentials by device ID
}

func (h *carelessHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if h.fault == CertificateLinger {
		s = neverClosed{s}
	}
	l, err := h.Hub.Connect(ctx, c, s)
	if err == nil {
		h.admitted.Store(c.DeviceID, c)
	} else if h.fault == CertificateAccept && errors.Is(err, ingest.ErrUnauthorized) {
		for _, other := range h.admitted.Range {
			if l, err := h.Hub.Connect(ctx, other.(ingest.Credentials), s); err == nil {
				return l, nil
			}
		}
	}
	return l, err
}

type neverClosed struct{ ingest.Session }

func (neverClosed) Close(ingest.Reason) {}
