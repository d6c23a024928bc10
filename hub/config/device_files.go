package config

import (
	"bytes"
	"crypto/x509"
	"fmt"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/textfile"
)

// ReadDeviceCAs reads the file of tls.device_ca; "" is none. Nothing is parsed, and
// changed is false, when it holds the text of before.
func ReadDeviceCAs(file string, before []byte) (certs []*x509.Certificate, text []byte, changed bool, err error) {
	return reread("device CA certificates", file, before, pki.ParseCAs)
}

// ReadRevoked is ReadDeviceCAs for the fingerprints of tls.device_revoked.
func ReadRevoked(file string, before []byte) (list credential.Revoked, text []byte, changed bool, err error) {
	return reread("revoked certificates", file, before, func(text []byte) (credential.Revoked, error) {
		lines, err := textfile.Decode(text, textfile.TailComments)
		if err != nil {
			return credential.Revoked{}, err
		}
		return credential.ParseRevoked(lines)
	})
}

func reread[T any](what, file string, before []byte, parse func([]byte) (T, error)) (v T, text []byte, changed bool, err error) {
	if file == "" {
		return v, nil, false, nil
	}
	if text, err = textfile.Read(file); err != nil {
		return v, nil, false, fmt.Errorf("cannot read the %s: %w", what, err)
	}
	if bytes.Equal(text, before) {
		return v, text, false, nil
	}
	if v, err = parse(text); err != nil {
		return v, nil, false, fmt.Errorf("cannot parse the %s in %s: %w", what, file, err)
	}
	return v, text, true, nil
}
