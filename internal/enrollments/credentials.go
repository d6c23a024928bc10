package enrollments

import (
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/textfile"
)

// ReadCertificates returns the certificates in a file, which has the format PEM, DER or base64 of
// DER. It returns at least one certificate, and ignores private keys.
func ReadCertificates(file string) ([]*x509.Certificate, error) {
	b, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	if certs, err := x509.ParseCertificates(unwrap(b)); err == nil && len(certs) > 0 {
		return certs, nil
	}
	certs, err := textfile.Certificates(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(certs) == 0 {
		return nil, fmt.Errorf("%s contains no certificate; specify a certificate file in PEM or DER format", file)
	}
	return certs, nil
}

// CertificateWarnings returns the reasons why the first certificate of a file may not be the one
// that the user wants to enroll under this ID.
func (k Kind) CertificateWarnings(id string, certs []*x509.Certificate, now time.Time) (warnings []string) {
	c := certs[0]
	// A device's file usually has its chain as well, and the device's own certificate comes first.
	if k.Group && len(certs) > 1 {
		warnings = append(warnings, fmt.Sprintf("only the first of its %d certificates is used: %s", len(certs), c.Subject))
	}
	if k.Group && c.BasicConstraintsValid && !c.IsCA {
		warnings = append(warnings, fmt.Sprintf("%s is not a CA, so no device can register with it; specify the certificate of the CA that issues the devices' certificates", c.Subject))
	}
	if !k.Group && !strings.EqualFold(c.Subject.CommonName, id) {
		warnings = append(warnings, fmt.Sprintf("the common name %q differs from the registration ID %q, so the device cannot register", c.Subject.CommonName, id))
	}
	if now.After(c.NotAfter) {
		warnings = append(warnings, fmt.Sprintf("the certificate expired on %s, so no device can register with it", c.NotAfter.UTC().Format(time.DateOnly)))
	}
	return warnings
}

// ReadEndorsementKey returns the key that value holds as base64, or that is in the file that value
// names as FILE or @FILE. The file holds base64 or the key's bytes.
func ReadEndorsementKey(value string) ([]byte, error) {
	file, named := strings.CutPrefix(value, "@")
	if _, err := os.Stat(file); err != nil && !named {
		// The shortest key, on the curve P-256, has more bytes than this. Shorter text that happens
		// to be base64, such as keys/ek1, is the name of a missing file.
		const shortest = 64
		if key, err := decodeBase64([]byte(value)); err == nil && len(key) >= shortest {
			return key, nil
		}
		return nil, errors.New("the value is neither a key in base64 nor the name of a file")
	}
	b, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	if b = unwrap(b); len(b) == 0 {
		return nil, fmt.Errorf("%s is empty", file)
	}
	return b, nil
}

// unwrap decodes the content of a file if it is base64, and returns other content as it is.
func unwrap(b []byte) []byte {
	if decoded, err := decodeBase64(b); err == nil {
		return decoded
	}
	return b
}

func decodeBase64(b []byte) ([]byte, error) {
	text, err := textfile.Decode(b, nil)
	if err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(text)), ""))
}
