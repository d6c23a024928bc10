package certificateapi

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/issuer"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/users"
)

// maxBody holds a chain and a key, also with the text that tools print between PEM blocks.
const maxBody = 256 << 10

// Registry stores the certificates of devices.
type Registry interface {
	ChangeCertificate(ctx context.Context, c device.CertificateChange) (device.Entry, error)
	Certificates(ctx context.Context, q device.CertificateQuery) ([]device.CertificateHolder, error)
	CertificateCounts(ctx context.Context, before ...time.Time) (device.CertificateCounts, error)
}

// Options are the dependencies of the routes. All fields are required.
type Options struct {
	CAs      *castore.Store
	Issuer   *issuer.Issuer
	Registry Registry
	Groups   group.Finder
	// URL returns the address of a path on the HTTPS port, or "" if that port is off.
	URL func(path string) string
	// Revoked is called after a revocation.
	Revoked func()
	Now     func() time.Time
}

type handlers struct{ Options }

// Routes returns the routes of the CA for devices.
func Routes(o Options) []rest.Route {
	h := handlers{o}
	routes := []rest.Route{
		{Method: http.MethodGet, Path: "device-ca", Name: "get_device_ca", Right: users.ReadHub, Group: rest.Closed, Handle: h.show},
		{Method: http.MethodPost, Path: "device-ca", Name: "create_device_ca", Right: users.Administer, Group: rest.Closed, Handle: h.create},
		{Method: http.MethodPost, Path: "device-ca/rotate", Name: "rotate_device_ca", Right: users.Administer, Group: rest.Closed, Handle: h.rotate},
		{Method: http.MethodGet, Path: "device-certificates", Name: "list_certificates", Right: users.ReadHub, Group: rest.Filtered, Handle: h.list},
		{Method: http.MethodPost, Path: "devices/{device}/certificate", Name: "issue_certificate", Right: users.Administer, Group: rest.Closed, Handle: h.issue},
		{Method: http.MethodPut, Path: "devices/{device}/revocation", Name: "revoke_certificates", Right: users.Administer, Group: rest.Closed, Handle: h.revoke},
		{Method: http.MethodDelete, Path: "devices/{device}/revocation", Name: "lift_revocation", Right: users.Administer, Group: rest.Closed, Handle: h.lift},
	}
	for i, r := range routes {
		routes[i].Handle = func(ctx context.Context, c *rest.Call) error { return classified(r.Handle(ctx, c)) }
	}
	return routes
}

// classified gives the feature's errors a row in the API's table of errors.
func classified(err error) error {
	var row error
	switch {
	case errors.Is(err, issuance.ErrRequest):
		row = device.ErrArgument
	case errors.Is(err, castore.ErrConflict), errors.Is(err, issuance.ErrNoCA), errors.Is(err, issuance.ErrRevoked), errors.Is(err, issuance.ErrNotEnabled):
		row = rest.ErrConflict
	default:
		return err
	}
	return fmt.Errorf("%w%.0w", err, row)
}

// decode reads a JSON body, which may be empty. It rejects unknown members, because a misspelled
// "certificate" would make the hub create a CA of its own.
func decode(c *rest.Call, into any) error {
	body, err := c.Body(maxBody)
	if err != nil || len(bytes.TrimSpace(body)) == 0 {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(device.JSONText(body)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return fmt.Errorf("%w: cannot decode the request's JSON: %.200s", device.ErrArgument, err.Error())
	}
	return nil
}

// PEM encodes certificates.
func PEM(chain []*x509.Certificate) string { return string(pki.EncodeCertificates(chain...)) }
