package est

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

const (
	listener = "https"

	typeCAs    = "application/pkcs7-mime"
	typeIssued = "application/pkcs7-mime; smime-type=certs-only"
)

// caCertificates sends the CAs for devices, and then those of the server (RFC 7030, section 4.1).
func (x *exchange) caCertificates() error {
	devices, err := x.o.Issuer.Authorities(x.r.Context())
	if errors.Is(err, issuance.ErrNoCA) {
		return &statusError{http.StatusNotFound, err.Error()}
	} else if err != nil {
		return err
	}
	server, err := x.o.ServerCAs()
	if err != nil {
		return fmt.Errorf("cannot read the CA of the server: %w", err)
	}
	var all []*x509.Certificate
	for _, ca := range slices.Concat(devices, server) {
		if !slices.ContainsFunc(all, ca.Equal) {
			all = append(all, ca)
		}
	}
	return x.sendCertificates(typeCAs, all)
}

// attributes says that a certificate request needs no attributes (RFC 7030, section 4.5.2).
func (x *exchange) attributes() error {
	x.status = http.StatusNoContent
	x.w.WriteHeader(x.status)
	return nil
}

// enroll registers a device and sends its first certificate (RFC 7030, section 4.2.1). A password
// goes before a client certificate, as a SAS token does in a registration.
func (x *exchange) enroll() error {
	a := &ingest.Applicant{Protocol: "https", Listener: listener, Remote: x.remote}
	id, key := basicCredentials(x.r)
	switch chain := x.peerCertificates(); {
	case key != "":
		a.ID = id
	case len(chain) > 0:
		a.ID, a.PeerCertificates = chain[0].Subject.CommonName, chain
	case x.r.Header.Get("Authorization") != "":
		x.note("no_credential", "simpleenroll accepts only HTTP Basic with the registration ID and the device's key, or a factory certificate")
		return errUnauthorized
	default:
		// This is no refusal to list, because many clients send their password only after a 401.
		return errUnauthorized
	}
	if x.client = "registrations/?"; enrollment.ValidID(a.ID) == nil {
		x.client = "registrations/" + a.ID
	}
	if key != "" && !x.guesses.allow(x.r.RemoteAddr, x.client) {
		x.note("throttled", errGuessing.Error())
		return errGuessing
	}
	csr, err := x.readRequest()
	if err != nil {
		return err
	}
	issued, err := x.o.Enroller.Enroll(x.r.Context(), a, key, csr)
	if key != "" && errors.Is(err, ingest.ErrUnauthorized) {
		x.guesses.wrong(x.r.RemoteAddr, x.client)
	}
	if err != nil {
		return err
	}
	return x.sendCertificates(typeIssued, issued.Chain[:1])
}

// reenroll renews the certificate that the device presents (RFC 7030, section 4.2.2). TLS has only
// proved that the device has the certificate's key. The issuer checks everything else.
func (x *exchange) reenroll() error {
	chain := x.peerCertificates()
	if len(chain) == 0 || !credential.IssuedByHub(chain[0]) || device.ValidID(chain[0].Subject.CommonName) != nil {
		x.note("no_credential", errNotIssued.text)
		return errNotIssued
	}
	x.client = chain[0].Subject.CommonName
	csr, err := x.readRequest()
	if err != nil {
		return err
	}
	issued, err := x.o.Issuer.Issue(x.r.Context(), issuance.Request{
		DeviceID: x.client, CSR: csr, Presented: chain[0], Way: issuance.EST, Listener: listener, Remote: x.remote,
	})
	if errors.Is(err, issuance.ErrCredential) || errors.Is(err, device.ErrNotFound) {
		return errNotRenewable
	} else if err != nil {
		return err
	}
	return x.sendCertificates(typeIssued, issued.Chain[:1])
}

// basicCredentials returns the user name and password of HTTP Basic. It splits them at the last colon,
// because a registration ID may contain colons and a key cannot.
func basicCredentials(r *http.Request) (id, key string) {
	id, key, _ = r.BasicAuth()
	if i := strings.LastIndexByte(key, ':'); i >= 0 {
		return id + ":" + key[:i], key[i+1:]
	}
	return id, key
}

func (x *exchange) peerCertificates() []*x509.Certificate {
	if x.r.TLS == nil {
		return nil
	}
	return x.r.TLS.PeerCertificates
}
