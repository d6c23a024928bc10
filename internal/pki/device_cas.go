package pki

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/textfile"
)

// MaxDeviceCAs is how many CAs a hub trusts for devices (azure-iot-wire 11).
const MaxDeviceCAs = 25

// ParseCAs reads the certificates of a PEM file. An empty file trusts nobody.
func ParseCAs(text []byte) ([]*x509.Certificate, error) {
	blocks, err := textfile.Blocks(text)
	if err != nil {
		return nil, fmt.Errorf("the file contains an invalid PEM certificate: %w", err)
	}
	for i := range blocks {
		if !strings.HasSuffix(blocks[i].Type, "CERTIFICATE") {
			return nil, fmt.Errorf("line %d: the file contains a %s; only certificates are allowed", blocks[i].Line, blocks[i].Type)
		}
	}
	if len(blocks) == 0 && len(bytes.TrimSpace(text)) > 0 {
		return nil, errors.New("the file contains text but no PEM certificate")
	}
	if len(blocks) > MaxDeviceCAs {
		return nil, fmt.Errorf("the file contains more than %d CA certificates", MaxDeviceCAs)
	}
	certs, err := textfile.Certificates(text)
	if err != nil {
		return nil, err
	}
	for i, c := range certs {
		if !c.BasicConstraintsValid || !c.IsCA {
			return nil, fmt.Errorf("line %d: the certificate of %q is not a CA certificate", blocks[i].Line, c.Subject.CommonName)
		}
	}
	return certs, nil
}
