package main

import (
	"context"
	"errors"
	"sync"

	"github.com/gemello/gemello/ingest"
)

// The faults that gemello verify --certificates must detect.
const (
	faultCertificateLockout fault = "certificate-lockout" // a node accepts only the first certificate that it sees of a device
	faultCertificateAccept  fault = "certificate-accept"  // a client with a refused certificate is admitted as another device
	faultCertificateLinger  fault = "certificate-linger"  // the hub never ends a connection
)

// carelessHub admits devices with certificates in a way that breaks a guarantee.
type carelessHub struct {
	ingest.Hub
	fault    fault
	first    sync.Map // serial numbers by device ID
	admitted sync.Map // credentials by device ID
}

func (h *carelessHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if h.fault == faultCertificateLinger {
		s = neverClosed{s}
	}
	if h.fault == faultCertificateLockout && len(c.PeerCertificates) > 0 {
		serial := c.PeerCertificates[0].SerialNumber.String()
		if first, _ := h.first.LoadOrStore(c.DeviceID, serial); first != serial {
			return nil, ingest.ErrUnauthorized
		}
	}
	l, err := h.Hub.Connect(ctx, c, s)
	if err == nil {
		h.admitted.Store(c.DeviceID, c)
	} else if h.fault == faultCertificateAccept && errors.Is(err, ingest.ErrUnauthorized) {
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
