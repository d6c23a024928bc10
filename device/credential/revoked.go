package credential

import (
	"bufio"
	"bytes"
	"crypto/sha1" //nolint:gosec // a name for a certificate that tools print, not a signature
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"strings"
)

// maxRevoked bounds a list that is read into memory.
const maxRevoked = 100_000

// Revoked are certificates that prove nothing any more, though their CA is
// trusted. The zero value revokes none.
type Revoked struct{ prints map[string]struct{} }

// ParseRevoked reads a list of fingerprints: SHA-256 or SHA-1 in hex, one a line,
// with or without colons, as openssl x509 -fingerprint prints it. Blank lines and
// what follows a # are skipped.
func ParseRevoked(text []byte) (Revoked, error) {
	r := Revoked{prints: map[string]struct{}{}}
	lines := bufio.NewScanner(bytes.NewReader(bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))))
	for n := 1; lines.Scan(); n++ {
		line, _, _ := strings.Cut(lines.Text(), "#")
		if _, after, ok := strings.Cut(line, "="); ok {
			line = after // openssl puts the kind of the fingerprint in front
		}
		line = strings.ReplaceAll(strings.TrimSpace(line), ":", "")
		if line == "" {
			continue
		}
		b, err := hex.DecodeString(line)
		if err != nil || len(b) != sha1.Size && len(b) != sha256.Size {
			return Revoked{}, fmt.Errorf("line %d is not a certificate fingerprint: %.80q; write the certificate's SHA-256 or SHA-1 hash in hex", n, lines.Text())
		}
		if len(r.prints) == maxRevoked {
			return Revoked{}, fmt.Errorf("the file lists more than %d revoked certificates; move the remaining devices to a new CA instead", maxRevoked)
		}
		r.prints[string(b)] = struct{}{}
	}
	if err := lines.Err(); err != nil {
		return Revoked{}, err
	}
	return r, nil
}

// Has reports whether a certificate of a chain is on the list: a CA in between that
// is revoked takes along what it signed.
func (r Revoked) Has(chain []*x509.Certificate) bool {
	if len(r.prints) == 0 {
		return false
	}
	for _, c := range chain {
		s1, s256 := sha1.Sum(c.Raw), sha256.Sum256(c.Raw) //nolint:gosec // see the import
		if _, ok := r.prints[string(s256[:])]; ok {
			return true
		}
		if _, ok := r.prints[string(s1[:])]; ok {
			return true
		}
	}
	return false
}

// Issuer returns how a CA is listed in device.Origin.Issuers.
func Issuer(ca *x509.Certificate) string {
	return fmt.Sprintf("%X/%X", sha256.Sum256(ca.Raw), sha1.Sum(ca.Raw))
}

// HasIssuer reports whether the list has one of the CAs, which are given as Issuer returns them.
func (r Revoked) HasIssuer(issuers []string) bool {
	for _, issuer := range issuers {
		for thumbprint := range strings.SplitSeq(issuer, "/") {
			b, err := hex.DecodeString(thumbprint)
			if _, ok := r.prints[string(b)]; ok && err == nil {
				return true
			}
		}
	}
	return false
}
