package est

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"fmt"
	"slices"
)

// certsOnly is a CMS SignedData without content or signers, which only carries certificates (RFC 5652,
// section 5.2).
type certsOnly struct {
	Type asn1.ObjectIdentifier
	Data struct {
		Version      int
		Digests      []asn1.RawValue `asn1:"set"`
		Content      struct{ Type asn1.ObjectIdentifier }
		Certificates asn1.RawValue   `asn1:"tag:0"`
		Signers      []asn1.RawValue `asn1:"set"`
	} `asn1:"explicit,tag:0"`
}

// lineLength is that of PEM. Some clients add PEM's first and last line to a response and pass it to OpenSSL.
const lineLength = 64

// EncodeCertificates returns the body of a response with certificates, which keep their order. The
// body is base64, and every line ends with a line feed.
func EncodeCertificates(list []*x509.Certificate) ([]byte, error) {
	m := certsOnly{Type: asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}} // signedData
	m.Data.Version = 1
	m.Data.Content.Type = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1} // data
	m.Data.Certificates = asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true}
	for _, c := range list {
		m.Data.Certificates.Bytes = append(m.Data.Certificates.Bytes, c.Raw...)
	}
	der, err := asn1.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the certificates as PKCS #7: %w", err)
	}
	var body []byte
	for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, der), lineLength) {
		body = append(append(body, line...), '\n')
	}
	return body, nil
}

// DecodeCertificates returns the certificates in a body that EncodeCertificates has written. It is
// for the hub's own test clients.
func DecodeCertificates(body []byte) ([]*x509.Certificate, error) {
	der, err := decodeBase64(body)
	if err != nil {
		return nil, fmt.Errorf("the EST response is not base64: %w", err)
	}
	var m certsOnly
	if _, err := asn1.Unmarshal(der, &m); err != nil {
		return nil, fmt.Errorf("the EST response is not a PKCS #7 list of certificates: %w", err)
	}
	return x509.ParseCertificates(m.Data.Certificates.Bytes)
}
