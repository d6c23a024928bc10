package pki

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/gemello/gemello/internal/wholefile"
)

// replaceCertificates stores new certificates of the same CAs, and keeps a copy of the previous CA file.
// Certificates that the user has appended to the file stay in it.
func replaceCertificates(dir string, previous, next []*authority) error {
	file := filepath.Join(dir, caFile)
	inFile, err := readCAFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		inFile = caCertificates(previous)
	} else if err != nil {
		return err
	}
	if err := wholefile.Write(previous[0].earlierFile(dir), EncodeCertificates(inFile...), 0o644); err != nil {
		return err
	}
	for _, ca := range previous {
		inFile = slices.DeleteFunc(inFile, ca.cert.Equal)
	}
	return wholefile.Write(file, EncodeCertificates(slices.Concat(caCertificates(next), inFile)...), 0o644)
}

// sameAs reports whether two CAs have the same key and subject.
func (a *authority) sameAs(other *authority) bool {
	return a.owns(other.cert) && slices.Equal(a.cert.RawSubject, other.cert.RawSubject)
}
