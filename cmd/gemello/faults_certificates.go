package main

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/gemello/gemello/ingest"
)

// The faults that gemello verify --certificates must detect.
const (
	faultCertificateLockout fault = "certificate-lockout" // one device in a hundred cannot connect with its certificate
	faultCertificateAccept  fault = "certificate-accept"  // a client with a refused certificate is admitted as another device
	faultCertificateLinger  fault = "certificate-linger"  // the hub never ends a connection
)

// carelessHub admits devices with certificates in a way that breaks a guarantee.
type carelessHub struct {
	ingest.Hub
	fault    fault
	admitted sync.Map // credentials by device ID
}

func (h *carelessHub) Connect(ctx context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	if h.fault == faultCertificateLinger {
		s = neverClosed{s}
	}
	// The lockout needs no memory, which a kill at the wrong moment would erase.
	if h.fault == faultCertificateLockout && strings.HasSuffix(c.DeviceID, "01") {
		return nil, ingest.ErrUnauthorized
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
