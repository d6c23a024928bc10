package pki

import (
	"crypto/x509"
	"path/filepath"
	"slices"

	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
)

// replaceCertificates stores new certificates of the same CAs, and keeps a copy of the previous CA file.
// Certificates that the user has appended to the file stay in it.
func replaceCertificates(dir string, previous, next []*authority) error {
	file := filepath.Join(dir, caFile)
	text, err := textfile.Read(file)
	if err != nil {
		return err
	}
	inFile, err := textfile.Certificates(text)
	if err != nil {
		return err
	}
	if err := wholefile.Write(previous[0].earlierFile(dir), EncodeCertificates(inFile...), 0o644); err != nil {
		return err
	}
	var certs []*x509.Certificate
	for i, ca := range next {
		certs = append(certs, ca.cert)
		inFile = slices.DeleteFunc(inFile, previous[i].cert.Equal)
	}
	return wholefile.Write(file, EncodeCertificates(slices.Concat(certs, inFile)...), 0o644)
}

// sameAs reports whether two CAs have the same key and subject.
func (a *authority) sameAs(other *authority) bool {
	return a.owns(other.cert) && slices.Equal(a.cert.RawSubject, other.cert.RawSubject)
}
