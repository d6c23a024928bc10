package api

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
)

// Authority provides the CA certificates that clients of the node must trust.
type Authority interface {
	// CACertificates returns no certificate if the node has no CA file, as with a server
	// certificate from a public CA.
	CACertificates() ([]*x509.Certificate, error)
}

// getCA returns the CA certificates as a PEM file. It encodes the parsed certificates and does
// not send the file itself, because an operator's CA file may also contain a private key.
func (a *Admin) getCA(_ context.Context, c *rest.Call) error {
	certs, err := a.o.Authority.CACertificates()
	if err != nil {
		return err
	}
	if len(certs) == 0 {
		return fmt.Errorf("%w: this node has no CA certificate to download, because tls.cert is set without tls.ca; "+
			"clients need no CA file if a public CA issued the server certificate", device.ErrNoObject)
	}
	var body []byte
	for _, cert := range certs {
		body = append(body, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}
	h := c.W.Header()
	h.Set("Content-Type", "application/x-pem-file")
	h.Set("Content-Disposition", `attachment; filename="ca.pem"`)
	c.Status = http.StatusOK
	if _, err := c.W.Write(body); err != nil {
		return rest.ErrGone
	}
	return nil
}
