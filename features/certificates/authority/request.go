package authority

import (
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/issuance"
)

var (
	oidCommonName       = asn1.ObjectIdentifier{2, 5, 4, 3}
	oidKeyUsage         = asn1.ObjectIdentifier{2, 5, 29, 15}
	oidBasicConstraints = asn1.ObjectIdentifier{2, 5, 29, 19}
	oidNameConstraints  = asn1.ObjectIdentifier{2, 5, 29, 30}
	oidExtendedKeyUsage = asn1.ObjectIdentifier{2, 5, 29, 37}
	oidClientAuth       = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 2}
)

// Request is a certificate request with a good key and a valid signature.
type Request struct{ csr *x509.CertificateRequest }

// ParseRequest checks a PKCS #10 request in DER or PEM. The error wraps issuance.ErrRequest.
func ParseRequest(b []byte) (Request, error) {
	csr, err := parseRequest(b)
	if err != nil {
		return Request{}, fmt.Errorf("%w: %w", issuance.ErrRequest, err)
	}
	return Request{csr}, nil
}

func parseRequest(b []byte) (*x509.CertificateRequest, error) {
	der, err := RequestDER(b)
	if err != nil {
		return nil, err
	}
	csr, err := x509.ParseCertificateRequest(der)
	switch {
	case err != nil && isOddECKey(err):
		return nil, errors.New("the EC key has explicit curve parameters or a compressed point, which TLS does not allow; " +
			"convert the key with: openssl ec -in KEY -param_enc named_curve -conv_form uncompressed -out NEW.key")
	case err != nil && strings.Contains(err.Error(), "curve"):
		return nil, errors.New("the key's curve is not supported; " + goodKeys)
	case err != nil: // its text describes Go's structures, which helps nobody
		return nil, errors.New("the data is not a PKCS #10 request; create one with: openssl req -new -key KEY")
	}
	if err := checkKey(csr.PublicKey); err != nil { // first, because a huge key makes the next check slow
		return nil, err
	}
	err = csr.CheckSignature()
	if errors.As(err, new(x509.InsecureAlgorithmError)) || errors.Is(err, x509.ErrUnsupportedAlgorithm) {
		return nil, errors.New("the signature's algorithm is weak or not supported; sign the request with SHA-256, and with RSA-PSS use a salt of 32 bytes")
	}
	if err != nil {
		return nil, errors.New("the signature is wrong; sign the request with the key that it contains")
	}
	return csr, nil
}

// isOddECKey reports whether an error of package x509 is about the encoding of an EC key. Only the
// text of such an error says so.
func isOddECKey(err error) bool {
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "ecdsa") || strings.Contains(text, "point")
}

// RequestDER returns the one request of a text, as issuance.DecodeRequest does, and binary data as it is.
func RequestDER(b []byte) ([]byte, error) {
	const sequence = 0x30
	switch {
	case len(b) == 0:
		return nil, errors.New("the request is empty")
	case len(b) > issuance.MaxRequestBytes:
		return nil, fmt.Errorf("the request has %d bytes, but at most %d are allowed", len(b), issuance.MaxRequestBytes)
	case len(b) > 1 && b[0] == sequence && b[1] >= 0x80:
		return b, nil
	}
	der, err := issuance.DecodeRequest(b)
	if errors.Is(err, issuance.ErrNoRequest) && b[0] == sequence {
		return b, nil // the request of an Ed25519 key can be too short for the test above
	}
	return der, err
}

// Key returns the public key to certify.
func (r Request) Key() crypto.PublicKey { return r.csr.PublicKey }

// Extras describes what the request asks for but will not get: names other than the given ones, the
// rights of a CA, and other uses. It does not mention harmless details such as an organization.
func (r Request) Extras(deviceID, registrationID string) (list []string) {
	foreign := func(name string) bool {
		return name != "" && name != deviceID && !strings.EqualFold(name, registrationID)
	}
	if name := r.csr.Subject.CommonName; foreign(name) {
		list = append(list, fmt.Sprintf("the name %.130q", name))
	}
	if slices.ContainsFunc(r.csr.DNSNames, foreign) || len(r.csr.EmailAddresses)+len(r.csr.IPAddresses)+len(r.csr.URIs) > 0 {
		list = append(list, "alternative names")
	}
	var ca, otherUses bool
	for _, e := range r.csr.Extensions {
		switch {
		case e.Id.Equal(oidBasicConstraints):
			constraints := decode[struct {
				IsCA bool `asn1:"optional"`
			}](e.Value)
			ca = ca || constraints.IsCA
		case e.Id.Equal(oidKeyUsage):
			const keyCertSign, cRLSign = 5, 6
			bits := decode[asn1.BitString](e.Value)
			ca = ca || bits.At(keyCertSign) == 1 || bits.At(cRLSign) == 1
		case e.Id.Equal(oidExtendedKeyUsage):
			otherUses = slices.ContainsFunc(decode[[]asn1.ObjectIdentifier](e.Value), func(id asn1.ObjectIdentifier) bool { return !id.Equal(oidClientAuth) })
		}
	}
	if ca {
		list = append(list, "the rights of a CA (CA:TRUE)")
	}
	if otherUses {
		list = append(list, "uses besides client authentication")
	}
	return list
}

// decode returns the value of an extension. A malformed extension asks for nothing.
func decode[T any](der []byte) T {
	var v, zero T
	if _, err := asn1.Unmarshal(der, &v); err != nil {
		return zero
	}
	return v
}
