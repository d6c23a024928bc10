package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ErrNames says that the CAs of other nodes do not sign for the names of this one.
var ErrNames = errors.New("the hub's CA is not permitted to sign certificates for one of this node's host names")

// Export returns the CAs of a directory for the other nodes of its hub, as PEM: each
// certificate is followed by its key. It is nil when there are none.
func Export(dir string) ([]byte, error) {
	var exported []byte
	for i := range kinds {
		a, err := loadAuthority(dir, &kinds[i])
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		key, err := encodeKey(a.key)
		if err != nil {
			return nil, err
		}
		exported = append(append(exported, EncodeCertificates(a.cert)...), key...)
	}
	return exported, nil
}

// ErrOutdated means that a directory has the hub's CAs, but cannot store their newest certificates. The
// directory remains usable.
var ErrOutdated = errors.New("cannot store the hub's current CA certificate")

// Import makes the CAs that another node has exported those of a directory, so that clients
// trust both. Those that were there are kept as when a CA is replaced.
//
// A node that had the same CA may have a name that it does not sign for: Open then makes a new
// one, which is for the other nodes to import. One that had not is refused with ErrNames, for
// it would take the trust of all clients away from the others.
func Import(dir string, exported []byte, names []string) error {
	all, err := parseAuthorities(exported)
	if err != nil {
		return fmt.Errorf("cannot import the hub's CAs: %w", err)
	}
	file := filepath.Join(dir, caFile)
	old, err := loadAuthority(dir, &kinds[0])
	known := err == nil && old.sameAs(all[0])
	if !known && !all[0].permits(names) {
		return fmt.Errorf("%w: the CA is limited to the domains %s, their subdomains and the IP ranges %v", ErrNames, strings.Join(all[0].cert.PermittedDNSDomains, ", "), all[0].cert.PermittedIPRanges)
	}
	have, _ := Export(dir) // CAs that cannot be read are replaced below
	if bytes.Equal(have, exported) {
		return nil
	}
	if own, err := parseAuthorities(have); err == nil && slices.EqualFunc(own, all, (*authority).sameAs) {
		if err := replaceCertificates(dir, own, all); err != nil {
			return fmt.Errorf("%w: %w", ErrOutdated, err)
		}
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	// As in openAuthorities, a crash leaves no pair that doesn't match.
	switch {
	case old != nil:
		err = os.Rename(file, old.earlierFile(dir))
	default:
		err = os.Remove(file)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, a := range all {
		if err := a.saveKey(dir); err != nil {
			return err
		}
	}
	return saveCertificates(file, all)
}

// parseAuthorities reads what Export returned.
func parseAuthorities(text []byte) ([]*authority, error) {
	var all []*authority
	for len(all) == 0 || len(text) > 0 {
		certificate, rest := pem.Decode(text)
		if certificate == nil {
			return nil, errors.New("no PEM certificate found")
		}
		cert, err := x509.ParseCertificate(certificate.Bytes)
		if err != nil {
			return nil, err
		}
		key, err := parseKey(rest)
		if err != nil {
			return nil, err
		}
		_, text = pem.Decode(rest)
		a := &authority{kind: &kinds[0], cert: cert, key: key}
		for i := range kinds {
			if len(all) > 0 && kinds[i].name == cert.PublicKeyAlgorithm.String() {
				a.kind = &kinds[i]
			}
		}
		if !a.owns(cert) {
			return nil, errors.New("a CA certificate does not match its private key")
		}
		all = append(all, a)
	}
	return all, nil
}
